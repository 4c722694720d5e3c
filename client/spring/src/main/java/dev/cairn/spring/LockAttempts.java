package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Runs attempts with a time limit so that a caller who polls for a lock writes nothing while one holder keeps it. Each
 * standby of Spring's leader initiator polls twice a second, and entering and leaving a queue takes two revisions.
 *
 * <p>The first attempt queues, so callers who get the lock in time get it in order. After a failure, attempts that wait
 * no longer than the failed one first watch the holder, and queue once it has gone. They do not wait for an empty
 * queue, or callers of {@code lock} could starve them. No attempt leaves a key behind when it fails.
 *
 * <p>Thread-safe. What it remembers decides only when an attempt queues, and never who holds a lock.
 */
final class LockAttempts {
    /** At most this many names are remembered. An attempt for a forgotten name queues at once. */
    private static final int NAMES_MAX = 4096;

    /** The client extends the shortest attempt to this time too. */
    private static final Duration READ_LIMIT_MIN = Duration.ofMillis(300);

    private final EtcdClient client;
    private final HolderWatches holders = new HolderWatches();

    /** The longest failed wait for each name since its last success, oldest failure first. It is its own monitor. */
    private final Map<String, Duration> failedWaits = new LinkedHashMap<>();

    LockAttempts(EtcdClient client) {
        this.client = client;
    }

    /** Tries to take the lock, with the same outcomes as {@link EtcdClient#tryLock}. */
    Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException {
        Optional<Lock> acquired = hasFailed(name, wait) ? tryAfterHolder(name, wait) : client.tryLock(name, wait);
        remember(name, wait, acquired.isPresent());
        return acquired;
    }

    private Optional<Lock> tryAfterHolder(String name, Duration wait) throws InterruptedException {
        long startNanos = System.nanoTime();
        boolean changed;
        Optional<HolderWatches.HolderWatch> recent = holders.find(name, wait);
        if (recent.isPresent()) {
            changed = recent.get().awaitChange(wait);
        } else {
            Page head = readHead(name, wait);
            if (head.first().isEmpty()) {
                return client.tryLock(name, remaining(wait, startNanos));
            }
            Duration rest = remaining(wait, startNanos);
            changed = HolderWatches.suit(wait)
                    ? holders.share(name, watchHolder(head)).awaitChange(rest)
                    : !wait.isZero() && awaitChange(head, rest);
        }
        if (!changed) {
            return Optional.empty();
        }
        try {
            return client.tryLock(name, remaining(wait, startNanos));
        } catch (EtcdException e) {
            // The holder may have left too little time to queue. As in the client, a wait behind others just fails.
            if (e.reason() == EtcdException.Reason.UNAVAILABLE && System.nanoTime() - startNanos >= wait.toNanos()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Reads the holder's key. */
    private Page readHead(String name, Duration wait) throws InterruptedException {
        EtcdClient limited = wait.isZero() ? client : client.withTimeout(longer(wait, READ_LIMIT_MIN));
        try {
            return limited.get(Query.prefix(name + "/").oldest().keysOnly());
        } catch (EtcdException e) {
            if (e.reason() == EtcdException.Reason.UNAVAILABLE && Thread.interrupted()) {
                throw new InterruptedException("The thread was interrupted before it acquired the lock " + name + ".");
            }
            throw e;
        }
    }

    private Watch<?> watchHolder(Page head) {
        return client.watch(KeyRange.key(head.first().orElseThrow().key()), head.revision());
    }

    /** Returns whether the holder may have gone. */
    private boolean awaitChange(Page head, Duration wait) throws InterruptedException {
        try (Watch<?> changes = watchHolder(head)) {
            return changes.poll(wait).isPresent();
        } catch (EtcdException e) {
            if (e.reason() == EtcdException.Reason.COMPACTED) {
                return true;
            }
            throw e;
        }
    }

    /** A wait never shrinks to zero, which would allow the client its whole timeout. */
    private static Duration remaining(Duration wait, long startNanos) {
        return wait.isZero() ? wait : longer(wait.minusNanos(System.nanoTime() - startNanos), Duration.ofNanos(1));
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    private boolean hasFailed(String name, Duration wait) {
        synchronized (failedWaits) {
            Duration failed = failedWaits.get(name);
            return failed != null && wait.compareTo(failed) <= 0;
        }
    }

    private void remember(String name, Duration wait, boolean acquired) {
        synchronized (failedWaits) {
            Duration before = failedWaits.remove(name);
            if (!acquired) {
                failedWaits.put(name, before == null ? wait : longer(before, wait));
            }
            if (failedWaits.size() > NAMES_MAX) {
                failedWaits.remove(failedWaits.keySet().iterator().next());
            }
        }
    }
}
