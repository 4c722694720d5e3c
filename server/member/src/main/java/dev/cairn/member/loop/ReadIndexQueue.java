package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.QueueView;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of linearizable reads. One ReadIndex round serves all reads that are queued when it starts, and they
 * complete once the apply loop has reached the index of the round. The only member of a cluster needs no round.
 *
 * <p>Any thread may add a read; all other work is done by the Raft loop. A round without a response is repeated every
 * 500 ms, because its messages may be lost. Each repetition has a new context, because earlier releases of etcd and
 * Cairn lead unsafely when they get one context twice.
 *
 * <p>The reads are limited, whether they wait for a round or for the apply loop; more fail with
 * TOO_MANY_REQUESTS. No read is held for longer than the timeout and one tick.
 */
public final class ReadIndexQueue implements ReadGate, QueueView {
    private static final Logger LOG = LoggerFactory.getLogger(ReadIndexQueue.class);
    private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /**
     * @param completion is taken out by the thread that calls it
     * @param readsStore whether it must also wait until the index of its round is applied
     */
    private record Waiting(
            AtomicReference<@Nullable Completion<Long>> completion,
            boolean readsStore,
            long deadlineNanos,
            Executor executor) {
        void complete(long index) {
            Completion<Long> taken = completion.getAndSet(null);
            if (taken != null) {
                taken.complete(index);
            }
        }

        void fail(EtcdError error) {
            Completion<Long> taken = completion.getAndSet(null);
            if (taken != null) {
                taken.fail(error);
            }
        }

        void failIfAbandoned() {
            Completion<Long> pending = completion.get();
            if (pending != null && pending.isAbandoned()) {
                fail(EtcdError.REQUEST_CANCELED);
            }
        }
    }

    private record Granted(long index, List<Waiting> batch) {}

    private final StatusBoard status;
    private final int heldMax;
    private final RequestIds ids;
    private final long timeoutNanos;
    private final Supplier<Executor> readExecutor;
    private final ReadIndexListener listener;
    private final Queue<Waiting> queue = new ConcurrentLinkedQueue<>();
    private final AtomicInteger held = new AtomicInteger();
    private final Runnable wake;

    /** In the order of the rounds. The thread that removes an element completes its reads. */
    private final Queue<Granted> granted = new ConcurrentLinkedQueue<>();

    /**
     * Reads waiting for the current ReadIndex round. Written by the Raft loop only. While it is non-empty, new reads
     * need not wake the loop.
     */
    private volatile List<Waiting> inRound = List.of();

    /** The contexts with which the current round was asked for. The timeout of its reads bounds their number. */
    private final List<ByteString> roundContexts = new ArrayList<>();

    private long roundAskedNanos;
    private volatile boolean stopped;
    private final NanoClock clock;

    /**
     * @param timeoutMillis how long a read may wait
     * @param readExecutor returns the executor that answers the reads of the calling thread, so that the Raft loop does
     *     not have to; called by any thread
     * @param wake wakes the Raft loop
     */
    public ReadIndexQueue(
            LoopLimits limits,
            StatusBoard status,
            RequestIds ids,
            long timeoutMillis,
            Supplier<Executor> readExecutor,
            ReadIndexListener listener,
            Runnable wake,
            NanoClock clock) {
        this.heldMax = limits.readsMax();
        this.clock = clock;
        this.status = status;
        this.ids = ids;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        this.readExecutor = readExecutor;
        this.listener = listener;
        this.wake = wake;
    }

    /**
     * No wake-up is lost: a caller checks for a round after it has added its read, and the Raft loop checks the queue
     * after it has ended a round. So at least one of them sees the other's change.
     */
    private void wakeForRound() {
        if (inRound.isEmpty()) {
            wake.run();
        }
    }

    @Override
    public void await(Completion<Long> completion) {
        if (status.isSoloLeader()) {
            completion.complete(status.appliedIndex());
        } else {
            awaitRound(completion);
        }
    }

    /** Like {@link #await}, but also the only member asks its Raft loop. So this read shows that the loop runs. */
    public void awaitRound(Completion<Long> completion) {
        enqueue(completion, true);
    }

    /**
     * Completes at once if a quorum has confirmed this member as leader within the given time, otherwise after a round.
     * Unlike {@link #await}, it does not wait for the apply loop.
     */
    public void awaitConfirmedWithin(long nanos, Completion<Long> completion) {
        if (status.isSoloLeader() || status.isConfirmedWithin(nanos)) {
            completion.complete(status.appliedIndex());
        } else {
            enqueue(completion, false);
        }
    }

    private void enqueue(Completion<Long> completion, boolean readsStore) {
        if (held.incrementAndGet() > heldMax) {
            held.decrementAndGet();
            completion.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        Waiting waiting = new Waiting(
                new AtomicReference<>(completion), readsStore, clock.nanos() + timeoutNanos, readExecutor.get());
        queue.add(waiting);
        wakeForRound();
        // The flag is read after the read was added, so either this thread or the one that stops fails it.
        if (stopped && queue.remove(waiting)) {
            fail(List.of(waiting), EtcdError.STOPPED);
        }
    }

    /** Returns the context of the ReadIndex request to send now; null when none is due. Raft loop only. */
    @Nullable
    ByteString roundToAsk(long nowNanos) {
        if (inRound.isEmpty()) {
            if (queue.isEmpty()) {
                return null;
            }
            inRound = drain();
            roundContexts.clear();
        } else if (nowNanos - roundAskedNanos < RETRY_NANOS) {
            return null;
        } else {
            LOG.atWarn()
                    .setMessage("waiting for ReadIndex response took too long, retrying")
                    .addKeyValue("retry-timeout", RETRY_NANOS / NANOS_PER_MILLI + "ms")
                    .log();
        }
        roundAskedNanos = nowNanos;
        ByteString context = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, ids.next()));
        roundContexts.add(context);
        return context;
    }

    /** The leader has answered a round: its reads may be answered once this index is applied. Raft loop only. */
    void granted(ByteString context, long index) {
        if (!roundContexts.contains(context)) {
            return;
        }
        List<Waiting> reads = new ArrayList<>(inRound.size());
        List<Waiting> confirmations = new ArrayList<>();
        for (Waiting waiting : inRound) {
            (waiting.readsStore() ? reads : confirmations).add(waiting);
        }
        inRound = List.of();
        if (!reads.isEmpty()) {
            granted.add(new Granted(index, reads));
        }
        answer(new Granted(status.appliedIndex(), confirmations));
    }

    /** All entries up to the index are applied. Raft loop only. */
    void applied(long index) {
        Granted next = granted.peek();
        while (next != null && next.index() <= index) {
            if (granted.remove(next)) {
                answer(next);
            }
            next = granted.peek();
        }
    }

    /** Hands each read to its executor. Consecutive reads with the same executor form one task. */
    private void answer(Granted due) {
        List<Waiting> batch = due.batch();
        for (int from = 0; from < batch.size(); ) {
            Executor executor = batch.get(from).executor();
            int to = from + 1;
            while (to < batch.size() && batch.get(to).executor() == executor) {
                to++;
            }
            List<Waiting> together = batch.subList(from, to);
            try {
                executor.execute(() -> together.forEach(waiting -> waiting.complete(due.index())));
                held.addAndGet(-together.size());
            } catch (RejectedExecutionException e) {
                // The executor is full, or has ended together with the connections that it served.
                fail(together, EtcdError.TOO_MANY_REQUESTS);
            }
            from = to;
        }
    }

    /**
     * Fails the reads of the current round, because responses of the old and the new leader are indistinguishable. Raft
     * loop only.
     */
    void leaderChanged() {
        if (!inRound.isEmpty()) {
            listener.failed();
        }
        fail(inRound, EtcdError.LEADER_CHANGED);
        inRound = List.of();
    }

    /** Fails reads whose deadline has passed. Raft loop only. */
    void expire(long nowNanos) {
        if (stopped) {
            stop();
            return;
        }
        if (!inRound.isEmpty() && inRound.getFirst().deadlineNanos() - nowNanos <= 0) {
            LOG.atWarn()
                    .setMessage("timed out waiting for read index response (local node might have slow network)")
                    .addKeyValue("timeout", timeoutNanos / NANOS_PER_MILLI + "ms")
                    .log();
            listener.retried();
            fail(inRound, EtcdError.TIMEOUT);
            inRound = List.of();
        }
        failOverdue(nowNanos);
    }

    /** Fails abandoned reads, and those outside the current round whose deadline has passed. Any thread. */
    public void failOverdue(long nowNanos) {
        failAbandoned();
        for (Granted waiting : granted) {
            if (waiting.batch().getFirst().deadlineNanos() - nowNanos <= 0 && granted.remove(waiting)) {
                fail(waiting.batch(), EtcdError.TIMEOUT);
            }
        }
        // Queued reads also time out: no round starts while there is no leader or the current round is unanswered.
        Waiting first = queue.peek();
        while (first != null && first.deadlineNanos() - nowNanos <= 0) {
            if (queue.remove(first)) {
                fail(List.of(first), EtcdError.TIMEOUT);
            }
            first = queue.peek();
        }
    }

    /**
     * Releases the requests of cancelled calls, whose memory the transport no longer counts. The reads keep their
     * places, so that a round without a response is still reported when all its clients have given up.
     */
    private void failAbandoned() {
        queue.forEach(Waiting::failIfAbandoned);
        inRound.forEach(Waiting::failIfAbandoned);
        granted.forEach(round -> round.batch().forEach(Waiting::failIfAbandoned));
    }

    /** Fails later reads at once, and pending ones with the next tick. Any thread. */
    public void refuse() {
        stopped = true;
    }

    /** Fails all pending and all later reads. Called after the Raft loop has ended. */
    public void stop() {
        stopped = true;
        fail(inRound, EtcdError.STOPPED);
        inRound = List.of();
        for (Granted next = granted.poll(); next != null; next = granted.poll()) {
            fail(next.batch(), EtcdError.STOPPED);
        }
        fail(drain(), EtcdError.STOPPED);
    }

    private List<Waiting> drain() {
        List<Waiting> batch = new ArrayList<>();
        Waiting next;
        while ((next = queue.poll()) != null) {
            batch.add(next);
        }
        return batch;
    }

    private void fail(List<Waiting> batch, EtcdError error) {
        held.addAndGet(-batch.size());
        batch.forEach(waiting -> waiting.fail(error));
    }

    @Override
    public int size() {
        return Math.min(held.get(), heldMax);
    }

    @Override
    public int sizeMax() {
        return heldMax;
    }

    @Override
    public long bytes() {
        return size();
    }

    @Override
    public long bytesMax() {
        return Long.MAX_VALUE;
    }
}
