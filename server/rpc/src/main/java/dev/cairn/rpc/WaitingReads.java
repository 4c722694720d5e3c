package dev.cairn.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.api.EtcdErrors;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.EtcdError;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Reads whose responses found no memory because of other responses. They wait without a thread and without any part of
 * their response, and are repeated one at a time, the oldest first among those that may fit. Thread-safe.
 *
 * <p>While reads wait, exactly one round is scheduled or runs, and only that round uses {@link #waiting}. Rounds poll,
 * because room also appears when other accounts shrink, which nobody reports.
 *
 * <p>Each waiting read is an open call, so the transport bounds their number.
 */
final class WaitingReads {
    /** A read is refused when none of those before it has been answered for this time. */
    static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long POLL_MILLIS = 10;

    /** Builds a response and answers the call. After an exception, it holds nothing and may run again. */
    interface Attempt {
        void run() throws KvException;
    }

    private static final class Read {
        final StreamObserver<?> call;
        final Executor executor;
        final Attempt attempt;
        long neededBytes;
        long sinceNanos;

        Read(StreamObserver<?> call, Executor executor, Attempt attempt, long neededBytes, long sinceNanos) {
            this.call = call;
            this.executor = executor;
            this.attempt = attempt;
            this.neededBytes = neededBytes;
            this.sinceNanos = sinceNanos;
        }
    }

    private final MemoryAccount account;
    private final Executor afterPause;
    private final NanoClock clock;
    private final List<Read> waiting = new ArrayList<>();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final List<Read> arrived = new ArrayList<>();

    @GuardedBy("lock")
    private boolean polling;

    WaitingReads(MemoryAccount account) {
        this(
                account,
                CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS, Runnable::run),
                NanoClock.SYSTEM);
    }

    /** @param afterPause runs the next round a little later */
    WaitingReads(MemoryAccount account, Executor afterPause, NanoClock clock) {
        this.account = account;
        this.afterPause = afterPause;
        this.clock = clock;
    }

    /** Repeats a failed read on the executor if waiting for memory can help. Otherwise ends its call with the error. */
    void retryOrRefuse(StreamObserver<?> call, KvException failure, Executor executor, Attempt attempt) {
        if (isFinal(failure)) {
            Calls.refuse(call, EtcdErrors.of(failure));
            return;
        }
        synchronized (lock) {
            arrived.add(new Read(call, executor, attempt, failure.neededBytes(), clock.nanos()));
            if (polling) {
                return;
            }
            polling = true;
        }
        afterPause.execute(this::round);
    }

    private boolean isFinal(KvException failure) {
        return failure.neededBytes() > account.capacityAtRest();
    }

    private void round() {
        synchronized (lock) {
            waiting.addAll(arrived);
            arrived.clear();
            polling = !waiting.isEmpty();
            if (!polling) {
                return;
            }
        }
        waiting.removeIf(this::endIfOver);
        long room = account.room();
        waiting.stream()
                .filter(read -> read.neededBytes <= room)
                .findFirst()
                .ifPresentOrElse(this::submit, () -> afterPause.execute(this::round));
    }

    private boolean endIfOver(Read read) {
        boolean late = clock.nanos() - read.sinceNanos >= TIMEOUT_NANOS;
        if (late) {
            Calls.refuse(read.call, EtcdError.RESPONSE_TOO_LARGE);
        }
        return late || Calls.isCancelled(read.call);
    }

    private void submit(Read read) {
        try {
            read.executor.execute(() -> repeat(read));
        } catch (RejectedExecutionException e) {
            waiting.remove(read);
            afterPause.execute(this::round);
            Calls.refuse(read.call, EtcdError.TOO_MANY_REQUESTS);
        }
    }

    private void repeat(Read read) {
        int position = waiting.indexOf(read);
        waiting.remove(position);
        try {
            Calls.run(read.call, () -> attempt(read, position));
        } finally {
            round();
        }
    }

    private void attempt(Read read, int position) {
        try {
            read.attempt.run();
            long now = clock.nanos();
            waiting.subList(position, waiting.size()).forEach(later -> later.sinceNanos = now);
        } catch (KvException e) {
            if (isFinal(e)) {
                Calls.refuse(read.call, EtcdErrors.of(e));
            } else {
                read.neededBytes = Math.max(read.neededBytes, e.neededBytes());
                waiting.add(position, read);
            }
        }
    }
}
