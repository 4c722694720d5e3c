package dev.cairn.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.EtcdErrors;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.ResponseShare;
import dev.cairn.proto.EtcdError;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads whose responses found no memory because of other responses. They wait without a thread and without any part of
 * their response, and are repeated one at a time. Thread-safe.
 *
 * <p>Connections take turns: an answer moves the other reads of its connection to the end of the queue. A read that may
 * fit passes those that do not, but only for {@link #PASSING_NANOS}, or short reads could starve a long one.
 *
 * <p>While reads wait, exactly one round is scheduled or runs, and only that round uses {@link #waiting}. Rounds poll,
 * because room also appears when other accounts shrink, which nobody reports.
 *
 * <p>Each waiting read is an open call, so the transport bounds their number. The transport has another queue for
 * responses that are built but cannot be sent yet ({@code ResponsePermits}). That one grants a known size, while a read
 * here knows only how far its last attempt came.
 */
public final class WaitingReads {
    /** A read that does not fit is refused when none of those before it has been answered for this time. */
    static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The first read is no longer passed when it has been the first for this time. */
    static final long PASSING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long POLL_MILLIS = 10;

    /** Builds a response and answers the call. After an exception, it holds nothing and may run again. */
    interface Attempt {
        void run() throws KvException;
    }

    private static final class Read {
        final Completion<?> call;

        /** Runs an attempt on the current thread, so that an unexpected exception ends only its call. */
        final Executor guard;

        final @Nullable Object connection;
        final Attempt attempt;
        long neededBytes;
        long sinceNanos;

        Read(Completion<?> call, Executor guard, @Nullable Object connection, Attempt attempt) {
            this.call = call;
            this.guard = guard;
            this.connection = connection;
            this.attempt = attempt;
        }
    }

    private final MemoryAccount account;
    private final Executor readers;
    private final Executor afterPause;
    private final NanoClock clock;
    private final List<Read> waiting = new ArrayList<>();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final List<Read> arrived = new ArrayList<>();

    @GuardedBy("lock")
    private boolean polling;

    /** @param readers repeats the reads */
    public WaitingReads(MemoryAccount account, Executor readers) {
        this(
                account,
                readers,
                CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS, Runnable::run),
                NanoClock.SYSTEM);
    }

    /** @param afterPause runs the next round a little later */
    public WaitingReads(MemoryAccount account, Executor readers, Executor afterPause, NanoClock clock) {
        this.account = account;
        this.readers = readers;
        this.afterPause = afterPause;
        this.clock = clock;
    }

    public MemoryAccount account() {
        return account;
    }

    /**
     * Takes the bytes when they fit, for a read that runs in several steps. The receiver must close the share.
     *
     * @param connection equal for all calls of one connection
     */
    public void reserve(long bytes, @Nullable Object connection, Completion<ResponseShare> reserved) {
        Attempt attempt = () -> {
            ResponseShare share = ResponseShare.of(account);
            share.take(bytes);
            reserved.complete(share);
        };
        runOrEnqueue(new Read(reserved, Runnable::run, connection, attempt));
    }

    /** Runs the attempt now, and again later if other responses hold the memory that it needs. */
    void run(StreamObserver<?> call, @Nullable Object connection, Attempt attempt) {
        runOrEnqueue(readOf(call, connection, attempt));
    }

    /** Repeats a failed read if waiting for memory can help. Otherwise ends its call with the error. */
    void retryOrRefuse(StreamObserver<?> call, @Nullable Object connection, KvException failure, Attempt attempt) {
        enqueue(readOf(call, connection, attempt), failure);
    }

    private static Read readOf(StreamObserver<?> call, @Nullable Object connection, Attempt attempt) {
        Completion<?> refusals = Calls.continuing(call, answered -> {});
        return new Read(refusals, work -> Calls.run(call, work), connection, attempt);
    }

    private void runOrEnqueue(Read read) {
        try {
            read.attempt.run();
        } catch (KvException e) {
            enqueue(read, e);
        }
    }

    private void enqueue(Read read, KvException failure) {
        if (isFinal(failure)) {
            read.call.fail(EtcdErrors.of(failure));
            return;
        }
        read.neededBytes = failure.neededBytes();
        read.sinceNanos = clock.nanos();
        synchronized (lock) {
            arrived.add(read);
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
        long room = account.room();
        waiting.removeIf(read -> endIfOver(read, room));
        boolean mayPass = !waiting.isEmpty() && clock.nanos() - waiting.get(0).sinceNanos < PASSING_NANOS;
        waiting.stream()
                .limit(mayPass ? waiting.size() : 1)
                .filter(read -> read.neededBytes <= room)
                .findFirst()
                .ifPresentOrElse(this::submit, () -> afterPause.execute(this::round));
    }

    private boolean endIfOver(Read read, long room) {
        boolean late = read.neededBytes > room && clock.nanos() - read.sinceNanos >= TIMEOUT_NANOS;
        if (late) {
            read.call.fail(EtcdError.RESPONSE_TOO_LARGE);
        }
        return late || read.call.isAbandoned();
    }

    private void submit(Read read) {
        try {
            readers.execute(() -> repeat(read));
        } catch (RejectedExecutionException e) {
            waiting.remove(read);
            afterPause.execute(this::round);
            read.call.fail(EtcdError.TOO_MANY_REQUESTS);
        }
    }

    private void repeat(Read read) {
        int position = waiting.indexOf(read);
        waiting.remove(position);
        try {
            read.guard.execute(() -> attempt(read, position));
        } finally {
            round();
        }
    }

    private void attempt(Read read, int position) {
        try {
            read.attempt.run();
            long now = clock.nanos();
            waiting.subList(position, waiting.size()).forEach(later -> later.sinceNanos = now);
            // The sort is stable.
            waiting.sort(Comparator.comparing(other -> Objects.equals(other.connection, read.connection)));
        } catch (KvException e) {
            if (isFinal(e)) {
                read.call.fail(EtcdErrors.of(e));
            } else {
                read.neededBytes = Math.max(read.neededBytes, e.neededBytes());
                waiting.add(position, read);
            }
        }
    }
}
