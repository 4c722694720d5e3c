package dev.cairn.v2;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Group commit for the writes of this member to each path. A write to an idle path starts a {@link WriteBatch} at once.
 * Later writes wait until a batch takes them. When a batch ends, the oldest waiting write starts the next one.
 *
 * <p>Thread-safe: a waiting write belongs to the thread that removes it from its queue. The queues hold only requests
 * that the client port has admitted, each for at most {@link #PATIENCE_NANOS}.
 */
final class WriteQueues {
    /**
     * After this time a waiting write starts a batch beside the running one, whose proposals may have been lost with a
     * leader. Two batches on one path are as safe as those of two members.
     */
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<String, PathQueue> queues = new HashMap<>();

    /** Completes on the thread of the store's callbacks, on which it must also be called. */
    CompletionStage<Reply> submit(WriteRequest write, V3Store v3) {
        if (!WritePipeline.isCandidate(write.request())) {
            // Usually one such write wins and the others are refused. In a queue, their refusals would delay the next.
            new WriteBatch(v3, write, count -> List.of()).run();
            return write.reply();
        }
        String path = WriteRules.pathToRead(write.request());
        CompletableFuture<@Nullable Void> turn = new CompletableFuture<>();
        PathQueue queue;
        boolean idle;
        synchronized (lock) {
            idle = !queues.containsKey(path);
            queue = queues.computeIfAbsent(path, PathQueue::new);
            if (idle) {
                queue.owner = write;
            } else {
                queue.waiting.put(write, turn);
            }
        }
        if (idle) {
            runBatch(queue, write, v3);
            return write.reply();
        }
        v3.awaitAtMost(turn, PATIENCE_NANOS).thenRun(() -> {
            if (claim(queue, write)) {
                runBatch(queue, write, v3);
            }
        });
        return write.reply().whenCompleteAsync((reply, failure) -> {}, v3.callbacks());
    }

    private void runBatch(PathQueue queue, WriteRequest first, V3Store v3) {
        new WriteBatch(v3, first, count -> take(queue, first, count))
                .run()
                .whenComplete((done, failure) -> handOver(queue, first));
    }

    /** Makes a waiting write the owner, unless a batch has taken it. */
    private boolean claim(PathQueue queue, WriteRequest write) {
        synchronized (lock) {
            if (queue.waiting.remove(write) == null) {
                return false;
            }
            queue.owner = write;
            return true;
        }
    }

    /** A former owner takes nothing, because it could take the write that was just woken to start the next batch. */
    private List<WriteRequest> take(PathQueue queue, WriteRequest owner, int countMax) {
        List<WriteRequest> taken = new ArrayList<>();
        List<CompletableFuture<@Nullable Void>> turns = new ArrayList<>();
        synchronized (lock) {
            var waiting = queue.waiting.entrySet().iterator();
            while (queue.owner == owner && taken.size() < countMax && waiting.hasNext()) {
                var next = waiting.next();
                taken.add(next.getKey());
                turns.add(next.getValue());
                waiting.remove();
            }
        }
        // This stops the timers, which would keep the requests in memory after their replies.
        turns.forEach(turn -> turn.complete(null));
        return taken;
    }

    private void handOver(PathQueue queue, WriteRequest owner) {
        CompletableFuture<@Nullable Void> next;
        synchronized (lock) {
            if (queue.owner != owner) {
                return;
            }
            if (queue.waiting.isEmpty()) {
                queues.remove(queue.path);
                return;
            }
            next = queue.waiting.values().iterator().next();
        }
        next.complete(null);
    }

    /** The writes to a path that has a batch. Guarded by the lock. */
    private static final class PathQueue {
        private final String path;

        /** The waiting writes in the order of their arrival, each with the event that wakes it. */
        private final Map<WriteRequest, CompletableFuture<@Nullable Void>> waiting = new LinkedHashMap<>();

        /** The first write of the newest batch. */
        private @Nullable WriteRequest owner;

        PathQueue(String path) {
            this.path = path;
        }
    }
}
