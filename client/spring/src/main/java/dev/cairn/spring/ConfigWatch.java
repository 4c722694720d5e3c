package dev.cairn.spring;

import dev.cairn.client.Page;
import dev.cairn.client.Watch;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.springframework.context.SmartLifecycle;

/**
 * Tells the {@link ConfigRefresher} when to look at the keys: after each change, and every few seconds. A watch keeps
 * trying in silence if it loses its cluster or its permission, so only a read shows that the configuration is current.
 * Thread-safe.
 */
final class ConfigWatch implements SmartLifecycle, AutoCloseable {
    private static final long CHECK_SECONDS = 5;

    private final ConfigRefresher refresher;
    private final Supplier<Set<String>> spring;
    private final ScheduledExecutorService thread = Background.thread("etcd-config");
    private final Map<ConfigContext, Watch<Page>> watches = new ConcurrentHashMap<>();
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean running;

    ConfigWatch(ConfigRefresher refresher, Supplier<Set<String>> spring) {
        this.refresher = refresher;
        this.spring = spring;
        var _ = thread.scheduleWithFixedDelay(() -> follow(false), CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public synchronized void start() {
        running = refresher.imported.settings.watch().enabled();
        refresher.imported.setWatched(running);
        refresher.imported.contexts.forEach(this::observe);
    }

    private synchronized void observe(ConfigContext context) {
        if (!running) {
            return;
        }
        Watch<Page> watch = refresher.client.observe(context.query()).forEach(_ -> changed());
        watches.put(context, watch);
        var _ = watch.ended().exceptionally(_ -> {
            var _ = thread.schedule(() -> observe(context), Background.RETRY_SECONDS, TimeUnit.SECONDS);
            return null;
        });
    }

    private void changed() {
        if (scheduled.compareAndSet(false, true)) {
            thread.execute(() -> {
                scheduled.set(false);
                follow(true);
            });
        }
    }

    private void follow(boolean comparesValues) {
        if (running) {
            refresher.follow(comparesValues, spring);
        }
    }

    @Override
    public synchronized void stop() {
        running = false;
        refresher.imported.setWatched(false);
        watches.values().forEach(Watch::close);
        watches.clear();
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
