package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Refreshes the application when the keys of a context differ from those that it has imported. The observed keys are only
 * the trigger: a refresh reads all contexts anew, so the keys of one transaction arrive together. Thread-safe.
 */
final class ConfigRefresher implements SmartLifecycle, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigRefresher.class);

    private final EtcdClient client;
    private final ConfigurableEnvironment environment;
    private final Runnable refresh;
    private final ScheduledExecutorService thread = Background.thread("etcd-config");
    private final Map<String, Watch<Page>> watches = new ConcurrentHashMap<>();

    /** The latest keys of each context that have not been compared with the environment yet. */
    private final Map<String, List<KeyValue>> unchecked = new ConcurrentHashMap<>();

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean running;

    ConfigRefresher(EtcdClient client, ConfigurableEnvironment environment, Runnable refresh) {
        this.client = client;
        this.environment = environment;
        this.refresh = refresh;
    }

    @Override
    public synchronized void start() {
        running = true;
        ImportedKeys.of(environment)
                .filter(keys -> keys.settings.watch().enabled())
                .ifPresent(keys -> keys.contexts.forEach(this::observe));
    }

    private synchronized void observe(String context) {
        if (!running) {
            return;
        }
        Watch<Page> watch = client.observe(Query.prefix(context)).forEach(page -> {
            unchecked.put(context, page.keyValues());
            schedule(0);
        });
        watches.put(context, watch);
        var unused = watch.ended().exceptionally(failure -> {
            var ignored = thread.schedule(() -> observe(context), Background.RETRY_SECONDS, TimeUnit.SECONDS);
            return null;
        });
    }

    private void schedule(long seconds) {
        if (scheduled.compareAndSet(false, true)) {
            var unused = thread.schedule(this::check, seconds, TimeUnit.SECONDS);
        }
    }

    private void check() {
        scheduled.set(false);
        Map<String, List<KeyValue>> observed = Map.copyOf(unchecked);
        for (var each : observed.entrySet()) {
            ContextSource before = sourceOf(each.getKey());
            if (running && (before == null || !before.keys.equals(each.getValue()))) {
                if (!refresh(each.getKey(), before)) {
                    schedule(Background.RETRY_SECONDS);
                    return;
                }
                break;
            }
        }
        observed.forEach(unchecked::remove);
    }

    /** Returns false if the keys could not be read. What was read and is wrong would be so again. */
    private boolean refresh(String context, @Nullable ContextSource before) {
        try {
            refresh.run();
            ContextSource after = sourceOf(context);
            return after != null && (before == null || after.readNanos != before.readNanos);
        } catch (SetupException e) {
            LOG.error("The last good configuration stays. {}", e.getMessage());
            return !(e.getCause() instanceof EtcdException);
        } catch (RuntimeException e) {
            LOG.error("The application has failed to take the new configuration.", e);
            return true;
        }
    }

    private @Nullable ContextSource sourceOf(String context) {
        return (ContextSource) environment.getPropertySources().get(ContextSource.nameOf(context));
    }

    @Override
    public synchronized void stop() {
        running = false;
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
