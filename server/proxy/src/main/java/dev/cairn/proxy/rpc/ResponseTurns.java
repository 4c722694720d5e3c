package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.memory.MemoryAccount;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Decides which long responses the proxy receives from members now. Thread-safe.
 *
 * <p>gRPC neither reveals the length of a message in advance nor pauses within one. So a read that finds memory short
 * is abandoned, and waits for its turn with nothing in memory. One read at a time has the turn, and is not abandoned
 * again. The rules compare the load, which is all responses in the proxy, with what the account can hold:
 *
 * <ul>
 *   <li>Above a third, reads without the turn are abandoned. So they cannot keep the waiting ones from their turns.
 *   <li>Up to half, the next turn begins. Above that, the port drops the responses of clients that do not read.
 *   <li>A response of more than half of the limit is refused, unless it belongs to a stream.
 *   <li>A response that cannot be repeated, such as that of a write, is refused only if the others fill the limit.
 * </ul>
 */
public final class ResponseTurns {
    /** The interval of the checks while reads wait, because the account does not report when it has room. */
    static final long CHECK_MILLIS = 10;

    /** A read loses its turn after this many checks without a byte, so that a silent member stops nobody else. */
    static final int SILENT_CHECKS = 500;

    public enum Verdict {
        RECEIVE,
        POSTPONE,
        REFUSE
    }

    private final MemoryAccount account;
    private final Executor timer;
    private final Object lock = new Object();

    /** In the order of arrival. Bounded by the calls of clients. */
    @GuardedBy("lock")
    private final Map<Ticket, Runnable> waiting = new LinkedHashMap<>();

    /**
     * The bytes of all tickets. Unlike the account, it includes responses on their way to the port. It must not include
     * those that wait in the port, which looks only at the account when it decides to drop unread responses.
     */
    @GuardedBy("lock")
    private long ticketBytes;

    @GuardedBy("lock")
    private @Nullable Ticket inTurn;

    @GuardedBy("lock")
    private int silentChecks;

    @GuardedBy("lock")
    private boolean checkScheduled;

    /** @param timer runs a task after {@link #CHECK_MILLIS} */
    public ResponseTurns(MemoryAccount account, Executor timer) {
        this.account = account;
        this.timer = timer;
    }

    public Ticket newTicket() {
        return new Ticket(account.limit() / 2);
    }

    /**
     * The members' limit for requests bounds the messages of a stream. They are not refused for their length, because a
     * watch would request the same message again for ever.
     */
    Ticket newStreamTicket() {
        return new Ticket(Long.MAX_VALUE);
    }

    @GuardedBy("lock")
    private long load() {
        return Math.max(ticketBytes, account.used());
    }

    private void check() {
        synchronized (lock) {
            checkScheduled = false;
            if (++silentChecks >= SILENT_CHECKS) {
                inTurn = null;
            }
            beginTurn();
        }
    }

    @GuardedBy("lock")
    private void beginTurn() {
        if (!waiting.isEmpty() && inTurn == null && load() <= account.capacity() / 2) {
            inTurn = waiting.keySet().iterator().next();
            silentChecks = 0;
            Objects.requireNonNull(waiting.remove(inTurn)).run();
        }
        if (!waiting.isEmpty() && !checkScheduled) {
            checkScheduled = true;
            timer.execute(this::check);
        }
    }

    /** The memory of the newest response of one call. */
    public final class Ticket {
        private final long bytesMax;

        /** Most calls have short responses, and never take the lock. */
        private volatile boolean used;

        private volatile boolean ended;

        @GuardedBy("lock")
        private long bytes;

        /** The part of the bytes that is counted in the account. The port counts a response once it is complete. */
        @GuardedBy("lock")
        private long arrivingBytes;

        private Ticket(long bytesMax) {
            this.bytesMax = bytesMax;
        }

        /** Counts more bytes of the response. Unless the verdict is RECEIVE, the ticket then holds nothing. */
        public Verdict add(long more, boolean repeatable) {
            used = true;
            synchronized (lock) {
                resize(bytes + more, arrivingBytes + more);
                Verdict verdict = verdict(repeatable);
                if (verdict != Verdict.RECEIVE) {
                    resize(0, 0);
                } else if (inTurn == this) {
                    silentChecks = 0;
                }
                return verdict;
            }
        }

        @GuardedBy("lock")
        private Verdict verdict(boolean repeatable) {
            if (ended || bytes > bytesMax) {
                return Verdict.REFUSE;
            }
            if (!repeatable) {
                return load() - bytes > account.limit() ? Verdict.REFUSE : Verdict.RECEIVE;
            }
            return inTurn == this || load() <= account.capacity() / 3 ? Verdict.RECEIVE : Verdict.POSTPONE;
        }

        /** @param repeat runs under the lock when the turn begins, so it must only pass a task to another executor */
        public void awaitTurn(Runnable repeat) {
            used = true;
            synchronized (lock) {
                if (!ended) {
                    waiting.put(this, repeat);
                    endTurn();
                }
            }
        }

        /** The response is complete. */
        public void received() {
            if (used) {
                synchronized (lock) {
                    resize(bytes, 0);
                    endTurn();
                }
            }
        }

        /** The response has left the proxy. */
        void clear() {
            if (used) {
                synchronized (lock) {
                    resize(0, 0);
                }
            }
        }

        /** Ends the ticket after the tasks that the executor has already. Short responses need no task. */
        public void endOn(Executor executor) {
            if (used) {
                executor.execute(this::end);
            }
        }

        /** The call has ended, or the port has taken its response. */
        public void end() {
            ended = true;
            if (used) {
                synchronized (lock) {
                    resize(0, 0);
                    waiting.remove(this);
                    endTurn();
                }
            }
        }

        @GuardedBy("lock")
        private void endTurn() {
            if (inTurn == this) {
                inTurn = null;
            }
            beginTurn();
        }

        @GuardedBy("lock")
        private void resize(long newBytes, long newArrivingBytes) {
            ticketBytes += newBytes - bytes;
            bytes = newBytes;
            if (newArrivingBytes > arrivingBytes) {
                account.take(newArrivingBytes - arrivingBytes);
            } else {
                account.release(arrivingBytes - newArrivingBytes);
            }
            arrivingBytes = newArrivingBytes;
        }
    }
}
