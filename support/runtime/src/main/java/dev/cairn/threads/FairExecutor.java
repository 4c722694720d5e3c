package dev.cairn.threads;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs the tasks of several clients in turn, so that one with many tasks delays the others by one task at most. For
 * tasks of about equal cost. Thread-safe.
 */
public final class FairExecutor {
    /** While this many tasks wait, only clients that have none waiting may add one. */
    static final int OVERLOAD_TASKS = 1024;

    private final Executor pool;

    /** The clients with waiting tasks, the next one first. */
    @GuardedBy("this")
    private final Map<@Nullable Object, Queue<Runnable>> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private int count;

    /** @param pool gets one task for each task here, so its queue bounds their number; it must not run them at once */
    public FairExecutor(Executor pool) {
        this.pool = pool;
    }

    /** Returns the executor of a client. It rejects tasks with an exception when too many wait. */
    public Executor of(@Nullable Object client) {
        return task -> add(client, task);
    }

    private synchronized void add(@Nullable Object client, Runnable task) {
        if (count >= OVERLOAD_TASKS && waiting.containsKey(client)) {
            throw new RejectedExecutionException("too many tasks wait");
        }
        pool.execute(() -> next().run());
        waiting.computeIfAbsent(client, none -> new ArrayDeque<>()).add(task);
        count++;
    }

    private synchronized Runnable next() {
        Iterator<Map.Entry<@Nullable Object, Queue<Runnable>>> clients =
                waiting.entrySet().iterator();
        Map.Entry<@Nullable Object, Queue<Runnable>> first = clients.next();
        Object client = first.getKey();
        Queue<Runnable> tasks = first.getValue();
        clients.remove();
        Runnable task = tasks.remove();
        if (!tasks.isEmpty()) {
            waiting.put(client, tasks);
        }
        count--;
        return task;
    }
}
