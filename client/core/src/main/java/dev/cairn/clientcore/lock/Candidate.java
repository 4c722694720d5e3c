package dev.cairn.clientcore.lock;

import dev.cairn.client.Candidacy;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Leadership;
import dev.cairn.clientcore.engine.BackgroundActivity;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Campaigns, runs the callbacks of its term one after the other, and campaigns again. The methods of {@link Candidacy}
 * are for any thread; the state is confined to the client thread.
 */
public final class Candidate extends BackgroundActivity implements Candidacy {
    /** The pause before the next campaign keeps a callback that throws, or a full store, from causing a busy loop. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final ClientContext caller;
    private final String election;
    private final String value;
    private final Consumer<? super Leadership> onElected;
    private final Runnable onDeposed;
    private final ClientThread.Timer pause;

    /** This timer ends the lead of a closed candidate whose callbacks do not return. */
    private final ClientThread.Timer patience;

    private @Nullable LockAcquisition contender;

    /** The current term, from the election until {@code onDeposed} has returned. */
    private volatile @Nullable Term term;

    private volatile boolean closed;

    public Candidate(
            ClientContext caller,
            String election,
            String value,
            Consumer<? super Leadership> onElected,
            Runnable onDeposed) {
        super(caller.connection());
        this.caller = caller;
        this.election = Objects.requireNonNull(election, "election");
        this.value = Objects.requireNonNull(value, "value");
        this.onElected = Objects.requireNonNull(onElected, "onElected");
        this.onDeposed = Objects.requireNonNull(onDeposed, "onDeposed");
        this.pause = connection.thread.newTimer(this::start);
        this.patience = connection.thread.newTimer(this::abort);
    }

    @Override
    public void start() {
        contender = new LockAcquisition(caller, election, value, ClientTime.FOREVER);
        contender.start(won -> new Term(won.orElseThrow()).begin(), this::failed);
    }

    private void failed(EtcdException failure) {
        if (failure.reason() == Reason.NO_SPACE) {
            pause.set(PAUSE_NANOS);
        } else if (isFinal(caller, failure)) {
            abortWith("candidacy for " + election + " has ended", failure);
        } else {
            retryLater(pause, "the campaign for " + election + " has failed", failure);
        }
    }

    @Override
    public void abort() {
        closed = true;
        pause.cancel();
        patience.cancel();
        if (contender != null) {
            contender.cancel();
            contender.leave();
        }
        Term current = term;
        if (current == null) {
            announceEnd();
        } else {
            current.end();
        }
        connection.forget(this);
    }

    @Override
    public Optional<Leadership> leadership() {
        Term current = term;
        return current != null && !closed && current.lock.isHeld() ? Optional.of(current.lock) : Optional.empty();
    }

    @Override
    public void close() {
        closed = true;
        Term current = term;
        connection.thread.execute(this::withdraw);
        if (current != null && current.thread != Thread.currentThread()) {
            try {
                current.resigned.await(ClientTime.nanosOf(caller.timeout()), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                // The resignation goes on in the background.
                Thread.currentThread().interrupt();
            }
        }
    }

    /** A leader keeps its lock until its work has stopped, so that its successor does not work beside it. */
    private void withdraw() {
        Term current = term;
        if (current == null) {
            abort();
        } else if (!patience.isSet()) {
            patience.set(ClientTime.nanosOf(caller.timeout()));
            current.end();
        }
    }

    /** One term as the leader. It has a callback thread to itself, which keeps its two callbacks in order. */
    private final class Term {
        private final HeldLock lock;
        private final Semaphore over = new Semaphore(0);
        private final CountDownLatch resigned = new CountDownLatch(1);
        private volatile @Nullable Thread thread;

        /** The task that runs {@code onElected}. Cancelling it interrupts that callback, and no later one. */
        private final FutureTask<?> leading = new FutureTask<>(this::lead, true);

        // These fields are confined to the term's thread.
        private boolean announced;
        private boolean threw;

        Term(HeldLock lock) {
            this.lock = lock;
        }

        void begin() {
            lock.lease().atEnd(this::end);
            term = this;
            try {
                connection.callbacks.runNow(this::serve);
            } catch (OutOfMemoryError e) {
                term = null;
                throw e;
            }
        }

        void end() {
            over.release();
            // Work that has closed the leadership itself knows of its end.
            if (closed || !lock.lease().isReleasedBy(thread)) {
                // An interrupt closes the channel that its thread uses, which may block.
                connection.callbacks.runNow(() -> leading.cancel(true));
            }
        }

        private void lead() {
            try {
                if (!closed) {
                    announced = true;
                    onElected.accept(lock);
                }
            } catch (Throwable e) {
                threw = !closed && lock.isHeld();
                if (threw) {
                    over.release();
                    connection.warn("onElected has failed; resigning from " + election, e);
                }
            }
        }

        private void serve() {
            thread = Thread.currentThread();
            try {
                leading.run();
                over.acquireUninterruptibly();
            } finally {
                depose();
            }
        }

        private void depose() {
            Thread.interrupted();
            try {
                if (announced) {
                    onDeposed.run();
                }
            } catch (Throwable e) {
                connection.warn("onDeposed has failed for " + election, e);
            } finally {
                resign();
            }
        }

        private void resign() {
            try {
                if (lock.isHeld()) {
                    lock.close();
                }
            } finally {
                term = null;
                resigned.countDown();
                long delayNanos = threw ? PAUSE_NANOS : 0;
                connection.thread.execute(() -> {
                    lock.lease().abort();
                    if (closed) {
                        abort();
                    } else {
                        pause.set(delayNanos);
                    }
                });
            }
        }
    }
}
