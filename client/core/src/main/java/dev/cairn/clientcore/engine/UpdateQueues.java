package dev.cairn.clientcore.engine;

import dev.cairn.client.KeyValue;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Lets the updates of one key take turns, which would otherwise make each other fail. A queue exists only while it has
 * callers. Each user has its own, because a turn passes the value on. Thread-safe.
 */
public final class UpdateQueues {
    private final Map<Name, Queue> queues = new ConcurrentHashMap<>();

    private record Name(Login login, String key) {}

    /**
     * The key as a request has found or left it.
     *
     * @param sentNanos the key was in that state at some moment after this one
     */
    public record Seen(Optional<KeyValue> key, long sentNanos) {}

    /** Each caller closes it once. */
    public final class Queue implements AutoCloseable {
        public final ReentrantLock turn = new ReentrantLock(true);

        /** Guarded by the turn. */
        public @Nullable Seen seen;

        private final Name name;

        /** Changed only within the map's operations on the name. */
        private int callers;

        private Queue(Name name) {
            this.name = name;
        }

        @Override
        public void close() {
            queues.computeIfPresent(name, (_, _) -> --callers == 0 ? null : this);
        }
    }

    public Queue enter(Login login, String key) {
        return queues.compute(new Name(login, key), (name, present) -> {
            Queue queue = present == null ? new Queue(name) : present;
            queue.callers++;
            return queue;
        });
    }
}
