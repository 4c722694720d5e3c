package dev.cairn.embedded;

import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.telemetry.metrics.SeriesView;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins the series of all runs of a member, and announces each to the listeners once. Thread-safe. */
final class MemberMetrics {
    private static final Logger LOG = LoggerFactory.getLogger(MemberMetrics.class);

    /** These describe the JVM, the metrics page and the proxy, not the member. */
    private static final List<String> FOREIGN = List.of("cairn_jvm_", "promhttp_", "etcd_grpc_proxy_");

    private final Object lock = new Object();

    // Guarded by the lock.
    private final Map<List<Object>, Metric> byNameAndLabels = new LinkedHashMap<>();
    private final List<Consumer<? super Metric>> listeners = new ArrayList<>();

    /** Returns the metrics for a run that is about to start. */
    Metrics newRun(BooleanSupplier running) {
        return new Metrics(series -> add(series, running));
    }

    void addListener(Consumer<? super Metric> listener) {
        synchronized (lock) {
            byNameAndLabels.values().forEach(listener);
            listeners.add(listener);
        }
    }

    void removeListener(Consumer<? super Metric> listener) {
        synchronized (lock) {
            listeners.remove(listener);
        }
    }

    private void add(SeriesView series, BooleanSupplier running) {
        for (String prefix : FOREIGN) {
            if (series.name().startsWith(prefix)) {
                return;
            }
        }
        synchronized (lock) {
            Metric created = new Metric(series, running);
            Metric known = byNameAndLabels.putIfAbsent(List.of(series.name(), series.labels()), created);
            if (known != null) {
                known.continueWith(series, running);
                return;
            }
            for (Consumer<? super Metric> listener : List.copyOf(listeners)) {
                try {
                    listener.accept(created);
                } catch (RuntimeException e) {
                    // On one of the member's threads, it would end the member.
                    LOG.warn("metric listener failed for {}", created, e);
                }
            }
        }
    }
}
