package dev.cairn.server;

import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.http.HealthHandlers;

/** Counts health checks and their reads. Thread-safe. */
record HealthMeter(Metrics metrics) implements HealthHandlers.HealthCounter {
    @Override
    public void health(boolean healthy) {
        (healthy ? metrics.server.healthSuccess : metrics.server.healthFailures).increment();
    }

    @Override
    public void check(String page, String name, boolean passed) {
        metrics.server.healthcheck.with(name, page).set(passed);
        metrics.server
                .healthchecksTotal
                .with(name, passed ? "success" : "error", page)
                .increment();
    }

    /**
     * Records a range request that the member itself has made.
     *
     * @param read whether the store was read
     */
    void rangeDone(boolean success, long nanos, boolean read) {
        metrics.server
                .requestDurationSeconds
                .with(Boolean.toString(success), "Range")
                .observeNanos(nanos);
        if (read) {
            metrics.server.rangeDurationSeconds.with(Boolean.toString(success)).observeNanos(nanos);
        }
    }
}
