package dev.cairn.clientcore.engine;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the renewals of one user share the linearizable reads that confirm the leader's term. Confined to the client
 * thread.
 */
public final class TermConfirmations {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The term in a response, and the time at which its request was sent. */
    public record Answer(long term, long sentNanos) {}

    /** The read that has not begun yet. A renewal that joined an earlier read would count from that read. */
    private @Nullable SharedRead next;

    private long earliestNanos;

    /** @param newRead creates the read, if no other renewal has asked for the next one before */
    public AsyncOperation<Answer> nextRead(ClientThread thread, Supplier<AsyncOperation<Answer>> newRead) {
        if (next == null) {
            next = new SharedRead(thread, newRead);
        }
        SharedRead shared = next;
        return new AsyncOperation<>() {
            @Override
            protected void begin() {
                shared.waiting.add(this);
            }

            @Override
            protected void cleanUp() {
                shared.leave(this);
            }
        };
    }

    /** One read for several renewals. Reads overlap, because one that went to a dead leader must not delay the next. */
    private final class SharedRead {
        private final Set<AsyncOperation<Answer>> waiting = new LinkedHashSet<>();
        private @Nullable AsyncOperation<Answer> read;

        SharedRead(ClientThread thread, Supplier<AsyncOperation<Answer>> newRead) {
            thread.newTimer(() -> begin(thread.now(), newRead)).setAt(earliestNanos);
        }

        private void begin(long nowNanos, Supplier<AsyncOperation<Answer>> newRead) {
            next = null;
            earliestNanos = nowNanos + PAUSE_NANOS;
            if (!waiting.isEmpty()) {
                read = newRead.get();
                read.start(
                        answer -> List.copyOf(waiting).forEach(each -> each.succeed(answer)),
                        failure -> List.copyOf(waiting).forEach(each -> each.fail(failure)));
            }
        }

        void leave(AsyncOperation<Answer> waiter) {
            waiting.remove(waiter);
            if (waiting.isEmpty() && read != null) {
                read.cancel();
            }
        }
    }
}
