package dev.cairn.telemetry.metrics;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/**
 * Exports the figures of Micrometer's binders for memory, buffers, threads, processor and files under the names of etcd
 * and Cairn. A figure that the platform lacks is omitted.
 */
final class JvmMetrics {
    private static final double MILLIS_PER_SECOND = TimeUnit.SECONDS.toMillis(1);
    private static final double NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final Registry registry;

    private JvmMetrics(Registry registry) {
        this.registry = registry;
    }

    /** Loads Micrometer and the management beans, which takes a few tenths of a second. */
    static void addTo(Registry registry) {
        JvmMetrics metrics = new JvmMetrics(registry);
        metrics.addMemory();
        metrics.addProcess();
        metrics.addCollections();
    }

    private void addMemory() {
        new JvmMemoryMetrics().bindTo(meters);
        gauge("cairn_jvm_heap_used_bytes", "Used heap.", sum("jvm.memory.used", "area", "heap"));
        gauge("cairn_jvm_heap_committed_bytes", "Committed heap.", sum("jvm.memory.committed", "area", "heap"));
        // The limits of the pools do not add up to that of the heap.
        gauge("cairn_jvm_heap_max_bytes", "Maximum heap size.", Runtime.getRuntime()::maxMemory);
        gauge(
                "cairn_jvm_nonheap_used_bytes",
                "Used non-heap memory, for code and classes.",
                sum("jvm.memory.used", "area", "nonheap"));
        byPool("cairn_jvm_buffer_used_bytes", "Memory used by off-heap buffers.", "jvm.buffer.memory.used");
        byPool("cairn_jvm_buffers", "Off-heap buffers.", "jvm.buffer.count");
    }

    private void addProcess() {
        new JvmThreadMetrics().bindTo(meters);
        gauge("cairn_jvm_threads", "Live JVM threads.", sum("jvm.threads.live"));

        new ProcessorMetrics().bindTo(meters);
        DoubleSupplier cpuNanos = sum("process.cpu.time");
        registry.callback(
                "process_cpu_seconds_total",
                "CPU seconds used.",
                "counter",
                () -> cpuNanos.getAsDouble() / NANOS_PER_SECOND);

        new FileDescriptorMetrics().bindTo(meters);
        gauge("process_open_fds", "Open file descriptors.", sum("process.files.open"));
        gauge("os_fd_used", "File descriptors in use.", sum("process.files.open"));
        gauge("process_max_fds", "Maximum number of open file descriptors.", sum("process.files.max"));
        gauge("os_fd_limit", "Maximum number of open file descriptors.", sum("process.files.max"));
    }

    /** Not from Micrometer, whose binder misses the collections before the first scrape. */
    private void addCollections() {
        Family<Gauge> counts = registry.countersOf("cairn_jvm_gc_collections_total", "Garbage collections.", "gc");
        Family<Gauge> seconds = registry.countersOf(
                "cairn_jvm_gc_collection_seconds_total", "Time spent in garbage collections.", "gc");
        for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
            counts.with(gc.getName()).setSupplier(gc::getCollectionCount);
            seconds.with(gc.getName()).setSupplier(() -> gc.getCollectionTime() / MILLIS_PER_SECOND);
        }
    }

    private void gauge(String name, String help, DoubleSupplier source) {
        registry.callback(name, help, "gauge", source);
    }

    private void byPool(String name, String help, String meterName) {
        Family<Gauge> family = registry.gauges(name, help, "pool");
        for (Meter meter : meters.find(meterName).meters()) {
            family.with(String.valueOf(meter.getId().getTag("id"))).setSupplier(() -> value(meter));
        }
    }

    private DoubleSupplier sum(String meterName, String... tags) {
        Collection<Meter> found = meters.find(meterName).tags(tags).meters();
        return () -> found.isEmpty()
                ? Double.NaN
                : found.stream().mapToDouble(JvmMetrics::value).sum();
    }

    private static double value(Meter meter) {
        return meter.measure().iterator().next().getValue();
    }
}
