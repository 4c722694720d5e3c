package dev.cairn.spring;

import dev.cairn.client.Watch;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the watch of a lock's holder open for a few seconds, so that the next attempts of a caller who polls need no
 * call to the cluster. A watch does not show an outage, so after that time an attempt has to read the holder again.
 * Thread-safe. A caller opens at most one watch for each attempt, and each closes by itself.
 */
final class HolderWatches {
    private static final Duration LIFETIME = Duration.ofSeconds(5);

    /** A shorter attempt could end before the event of a release that has preceded it. */
    private static final Duration WAIT_MIN = Duration.ofMillis(300);

    private final Map<String, HolderWatch> byName = new ConcurrentHashMap<>();

    /** Returns whether attempts with this wait use these watches. */
    static boolean suit(Duration wait) {
        return wait.compareTo(WAIT_MIN) >= 0 && wait.compareTo(LIFETIME.dividedBy(2)) < 0;
    }

    /** Returns a watch that has seen no change, and that outlasts the wait. */
    Optional<HolderWatch> find(String name, Duration wait) {
        return Optional.ofNullable(byName.get(name))
                .filter(watch ->
                        suit(wait) && !watch.changed.isDone() && watch.endNanos - System.nanoTime() > wait.toNanos());
    }

    /** Takes over the watch of a holder who has just been read. */
    HolderWatch share(String name, Watch<?> changes) {
        HolderWatch watch = new HolderWatch();
        byName.put(name, watch);
        var unusedClosing = watch.changed
                .completeOnTimeout(false, LIFETIME.toNanos(), TimeUnit.NANOSECONDS)
                .thenRun(() -> {
                    byName.remove(name, watch);
                    changes.close();
                });
        // A failure counts as a change. The attempt then queues, and reports the failure if it lasts.
        var unusedEnding = changes.forEach(events -> watch.changed.complete(true))
                .ended()
                .whenComplete((done, failure) -> watch.changed.complete(true));
        return watch;
    }

    static final class HolderWatch {
        private final long endNanos = System.nanoTime() + LIFETIME.toNanos();
        private final CompletableFuture<Boolean> changed = new CompletableFuture<>();

        /** Returns whether the holder may have gone. */
        boolean awaitChange(Duration wait) throws InterruptedException {
            try {
                return changed.get(wait.toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                return false;
            } catch (ExecutionException e) {
                throw new IllegalStateException("The future of a holder's watch never fails.", e);
            }
        }
    }
}
