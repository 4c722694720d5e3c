package dev.cairn.member.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.lease.LeaseLimits;
import dev.cairn.lease.Renewal;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The keep-alive streams of a member's clients, without their transport. The work of a renewal begins when it arrives,
 * here or at the leader. Only the responses are in order, as in etcd. Thread-safe; never blocks.
 *
 * <p>A stream may always have one renewal unanswered. Further ones are read within the limits of the stream and of the
 * member. A stream that is not read for these limits {@linkplain HeldRenewals holds its renewals}. So does each renewal
 * until its response is sent, because many clients send the next one only then.
 */
public final class KeepAliveStreams {
    /** The Go client counts a TTL from the response, so a result that has waited longer would promise too much. */
    private static final long RESULT_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The transport of one stream. Only {@link #request} can be called while another method runs. */
    public interface Client {
        /** Asks for the next renewal. */
        void request();

        /** @param ttlSeconds 0 if there is no such lease */
        void respond(long lease, long ttlSeconds);

        /** Ends the stream, after the responses to all earlier renewals. */
        void fail(EtcdError error);

        /** Ends the stream after the client has, and after the last response. */
        void complete();

        boolean hasLeft();
    }

    /** Renews a lease on this member; see {@link LeaseRenewals#renew}. */
    public interface Renewer {
        void renew(long lease, Completion<Renewal> then);
    }

    private final Renewer local;
    private final LeaderLessor leader;
    private final HeldRenewals held;
    private final LeaseLimits limits;
    private final NanoClock clock;

    /** The unanswered renewals of all streams that are not the first of theirs. */
    private final AtomicInteger ahead = new AtomicInteger();

    public KeepAliveStreams(
            Renewer local, LeaderLessor leader, HeldRenewals held, LeaseLimits limits, NanoClock clock) {
        this.local = local;
        this.leader = leader;
        this.held = held;
        this.limits = limits;
        this.clock = clock;
    }

    /** Opens a stream, and asks for its first renewal. */
    public KeepAliveStream open(Client client) {
        client.request();
        return new KeepAliveStream(client);
    }

    /** A renewal whose response is not sent yet. Guarded by the lock of its stream. */
    private static final class Turn {
        final long lease;
        final HeldRenewals.Hold hold;
        boolean repeated;
        boolean ended;
        long endedNanos;
        long ttlSeconds;

        @Nullable
        EtcdError error;

        Turn(long lease, HeldRenewals.Hold hold) {
            this.hold = hold;
            this.lease = lease;
        }
    }

    /** One stream. */
    public final class KeepAliveStream {
        private final Client client;
        private final Object lock = new Object();

        @GuardedBy("lock")
        private final Queue<Turn> turns = new ArrayDeque<>();

        /** Whether a renewal has arrived whose permission is being checked. */
        @GuardedBy("lock")
        private boolean checking;

        /** Not null while the next renewal has not been asked for because of the limits. */
        @GuardedBy("lock")
        private HeldRenewals.@Nullable Hold pause;

        /** Pauses in quick succession are one backlog, in which a renewal may have waited unread from the first on. */
        @GuardedBy("lock")
        private long backlogSinceNanos;

        @GuardedBy("lock")
        private long backlogEndsNanos = clock.nanos();

        /** Whether a thread sends responses. It also sends those that become due meanwhile. */
        @GuardedBy("lock")
        private boolean sending;

        @GuardedBy("lock")
        private boolean clientEnded;

        /** The client gets nothing more. Renewals in progress still count towards the limit until they end. */
        @GuardedBy("lock")
        private boolean closed;

        private KeepAliveStream(Client client) {
            this.client = client;
        }

        /** A renewal has arrived. Returns the completion for the check of its permission. */
        public <T> Completion<T> receive(long lease) {
            synchronized (lock) {
                checking = true;
            }
            Turn turn = new Turn(lease, held.hold());
            return Completion.of(permitted -> admit(turn), refusal -> refuse(turn, refusal));
        }

        /** The client sends no more renewals. */
        public void halfClose() {
            synchronized (lock) {
                clientEnded = true;
            }
            send();
        }

        private void admit(Turn turn) {
            enqueue(turn);
            begin(turn);
            boolean reads;
            synchronized (lock) {
                reads = hasRoom() && !closed;
                if (!reads && !closed) {
                    long now = clock.nanos();
                    backlogSinceNanos = now - backlogEndsNanos < 0 ? backlogSinceNanos : now;
                    pause = held.holdSince(backlogSinceNanos);
                }
            }
            if (reads) {
                client.request();
            }
        }

        private void refuse(Turn turn, EtcdError refusal) {
            if (refusal == EtcdError.TOO_MANY_REQUESTS) {
                held.refused();
            }
            enqueue(turn);
            end(turn, 0, refusal);
        }

        private void enqueue(Turn turn) {
            synchronized (lock) {
                checking = false;
                if (!turns.isEmpty()) {
                    ahead.incrementAndGet();
                }
                turns.add(turn);
            }
        }

        @GuardedBy("lock")
        private boolean hasRoom() {
            return turns.isEmpty()
                    || (turns.size() < limits.streamRenewalsMax() && ahead.get() < limits.aheadRenewalsMax());
        }

        private void begin(Turn turn) {
            Completion<Long> outcome = Completion.of(ttlSeconds -> end(turn, ttlSeconds, null), error -> {
                held.refused();
                end(turn, 0, error);
            });
            local.renew(turn.lease, outcome.after(renewal -> {
                if (renewal.state() == Renewal.State.NOT_PRIMARY) {
                    leader.renew(turn.lease, outcome);
                } else {
                    outcome.complete(renewal.ttlSeconds());
                }
            }));
        }

        private void end(Turn turn, long ttlSeconds, @Nullable EtcdError error) {
            synchronized (lock) {
                turn.ended = true;
                turn.endedNanos = clock.nanos();
                turn.ttlSeconds = ttlSeconds;
                turn.error = error;
            }
            send();
        }

        private void send() {
            synchronized (lock) {
                if (sending) {
                    return;
                }
                sending = true;
            }
            for (Runnable step = nextStep(); step != null; step = nextStep()) {
                step.run();
            }
        }

        /** Returns what to do without the lock. Null ends the sending. */
        private @Nullable Runnable nextStep() {
            synchronized (lock) {
                closed |= client.hasLeft();
                if (pause != null && (closed || hasRoom())) {
                    pause.release();
                    pause = null;
                    backlogEndsNanos = clock.nanos() + held.checkNanos();
                    if (!closed) {
                        return client::request;
                    }
                }
                Turn first = turns.peek();
                if (first != null && first.ended) {
                    return !closed && isStale(first) ? repeatStale() : takeFirst();
                }
                if (first == null && clientEnded && !checking && !closed) {
                    closed = true;
                    return client::complete;
                }
                sending = false;
                return null;
            }
        }

        @GuardedBy("lock")
        private Runnable takeFirst() {
            Turn first = turns.remove();
            first.hold.release();
            if (!turns.isEmpty()) {
                ahead.decrementAndGet();
            }
            if (closed) {
                return () -> {};
            }
            EtcdError error = first.error;
            closed = error != null;
            return error != null ? () -> client.fail(error) : () -> client.respond(first.lease, first.ttlSeconds);
        }

        /** A renewal is repeated once at most, or a slow member would spend its time on repetitions. */
        private boolean isStale(Turn turn) {
            return turn.ended
                    && !turn.repeated
                    && turn.ttlSeconds > 0
                    && clock.nanos() - turn.endedNanos >= RESULT_AGE_NANOS;
        }

        @GuardedBy("lock")
        private Runnable repeatStale() {
            List<Turn> stale = turns.stream().filter(this::isStale).toList();
            for (Turn turn : stale) {
                turn.ended = false;
                turn.repeated = true;
            }
            return () -> stale.forEach(this::begin);
        }
    }
}
