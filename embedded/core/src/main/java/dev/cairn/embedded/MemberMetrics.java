package dev.cairn.embedded;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.SeriesView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins the series of all runs of a member, and announces each to the listeners once. Thread-safe. */
final class MemberMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(MemberMetrics.class);

    /** These describe the JVM, the metrics page and the proxy, not the member. */
    private static final List<String> FOREIGN = List.of("cairn_jvm_", "promhttp_", "etcd_grpc_proxy_");

    private final Executor announcer;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<List<Object>, Metric> byNameAndLabels = new LinkedHashMap<>();

    @GuardedBy("lock")
    private final List<Subscription> subscriptions = new ArrayList<>();

    /** @param announcer calls the listeners for series that come into use */
    MemberMetrics(Executor announcer) {
        this.announcer = announcer;
    }

    /** Returns the metrics for a run that is about to start. */
    Metrics newRun(BooleanSupplier running) {
        return new Metrics(series -> add(series, running));
    }

    void addListener(Consumer<? super Metric> listener) {
        Subscription subscription = new Subscription(listener);
        List<Metric> existing;
        synchronized (lock) {
            existing = List.copyOf(byNameAndLabels.values());
            subscriptions.add(subscription);
        }
        try {
            existing.forEach(subscription::tell);
        } catch (RuntimeException e) {
            removeListener(listener);
            throw e;
        }
    }

    void removeListener(Consumer<? super Metric> listener) {
        Optional<Subscription> found;
        synchronized (lock) {
            found = subscriptions.stream()
                    .filter(each -> each.listener.equals(listener))
                    .findFirst();
            found.ifPresent(subscriptions::remove);
        }
        found.ifPresent(Subscription::cancel);
    }

    private void add(SeriesView series, BooleanSupplier running) {
        for (String prefix : FOREIGN) {
            if (series.name().startsWith(prefix)) {
                return;
            }
        }
        Metric created = new Metric(series, running);
        List<Subscription> current;
        synchronized (lock) {
            Metric known = byNameAndLabels.putIfAbsent(List.of(series.name(), series.labels()), created);
            if (known != null) {
                known.continueWith(series, running);
                return;
            }
            current = List.copyOf(subscriptions);
        }
        current.forEach(each -> announcer.execute(() -> {
            try {
                each.tell(created);
            } catch (RuntimeException | Error e) {
                // It would end the member.
                LOG.warn("metric listener failed for {}", created, e);
            }
        }));
    }

    /** Calls its listener one at a time, without the lock that the member's threads need. */
    private static final class Subscription {
        final Consumer<? super Metric> listener;

        @GuardedBy("this")
        private boolean cancelled;

        Subscription(Consumer<? super Metric> listener) {
            this.listener = listener;
        }

        synchronized void tell(Metric metric) {
            if (!cancelled) {
                listener.accept(metric);
            }
        }

        synchronized void cancel() {
            cancelled = true;
        }
    }
}
