package dev.cairn.telemetry.metrics;

import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import java.util.Set;
import java.util.TreeSet;

/** Metrics that etcd does not have: LMDB, the audit, stalls, and the fill level of each bounded queue. Thread-safe. */
public final class CairnMetrics {
    public final Gauge lmdbPageSizeBytes;
    public final Gauge lmdbPages;
    public final Gauge lmdbPagesFree;
    public final Gauge lmdbMapSizeBytes;
    public final Gauge lmdbReaders;
    public final Gauge lmdbReadersMax;
    public final Gauge compressionSavedBytes;
    public final Counter slowReadersDropped;
    public final Gauge replica;
    public final Gauge replicaLagSeconds;
    public final Gauge matchingPeers;
    public final Gauge differingPeers;
    public final Gauge auditSequence;
    public final Counter auditDropped;
    public final Counter auditRefusalsCounted;
    public final Gauge auditFailing;
    public final Family<Gauge> findings;
    public final Gauge findingsAgeSeconds;
    public final Family<Gauge> queueEntries;
    public final Family<Gauge> queueEntriesMax;
    public final Family<Gauge> queueBytes;
    public final Family<Gauge> queueBytesMax;
    private final Family<Gauge> memoryUsedBytes;
    private final Family<Gauge> memoryCapacityBytes;

    private final Family<Gauge> loopStalled;
    private final Family<Counter> loopStalls;

    CairnMetrics(Registry registry) {
        loopStalled = registry.gauges("cairn_loop_stalled", "Whether a loop makes no progress.", "loop");
        loopStalls = registry.counters("cairn_loop_stalls_total", "Times that a loop made no progress.", "loop");
        findings = registry.gauges(
                "cairn_findings", "Findings of the doctor about the whole cluster.", "kind", "severity", "runbook");
        findingsAgeSeconds = registry.gauge(
                "cairn_findings_age_seconds", "Age of the findings. A scrape has them renewed for the next one.");
        replica = registry.gauge("cairn_replica", "Whether this member is a learner that serves clients.");
        replicaLagSeconds = registry.gauge("cairn_replica_lag_seconds", "Upper bound of the lag of a replica.");
        matchingPeers = registry.gauge("cairn_history_matching_peers", "Peers that have proved to hold the same data.");
        differingPeers =
                registry.gauge("cairn_history_differing_peers", "Peers whose data differs, also stopped ones.");
        lmdbPageSizeBytes = registry.gauge("cairn_lmdb_page_size_bytes", "Page size of the database.");
        lmdbPages = registry.gauge("cairn_lmdb_pages", "Pages of the database file.");
        lmdbPagesFree =
                registry.gauge("cairn_lmdb_pages_free", "Free pages of the database file, reused by later commits.");
        lmdbMapSizeBytes =
                registry.gauge("cairn_lmdb_map_size_bytes", "Size of the memory map, which limits the database file.");
        lmdbReaders = registry.gauge("cairn_lmdb_readers", "Open read transactions.");
        lmdbReadersMax = registry.gauge("cairn_lmdb_readers_max", "Maximum number of concurrent read transactions.");
        compressionSavedBytes = registry.gauge(
                "cairn_compression_saved_bytes", "Bytes by which compression shortens the stored values.");
        slowReadersDropped = registry.counter(
                "cairn_slow_readers_dropped_total",
                "Long responses that were dropped because they delayed a compaction that the quota needed.");
        auditSequence = registry.gauge("cairn_audit_sequence", "Number of the last line of the audit.");
        auditDropped = registry.counter("cairn_audit_dropped_total", "Calls that the audit had no room for.");
        auditRefusalsCounted = registry.counter(
                "cairn_audit_refusals_counted_total",
                "Refused calls that the audit has counted without a line for each.");
        auditFailing = registry.gauge("cairn_audit_failing", "Whether the audit cannot be written.");
        memoryUsedBytes =
                registry.gauges("cairn_memory_used_bytes", "Heap that an account of the memory plan holds.", "account");
        memoryCapacityBytes = registry.gauges(
                "cairn_memory_capacity_bytes",
                "Heap that an account can hold beside what the others hold now.",
                "account");
        queueEntries = registry.gauges("cairn_queue_entries", "Pending entries of a bounded queue.", "queue");
        queueEntriesMax = registry.gauges(
                "cairn_queue_entries_max", "Maximum number of pending entries of a bounded queue.", "queue");
        queueBytes = registry.gauges("cairn_queue_bytes", "Pending bytes of a bounded queue.", "queue");
        queueBytesMax = registry.gauges(
                "cairn_queue_bytes_max", "Maximum number of pending bytes of a bounded queue.", "queue");
    }

    /** Adds the series of each account that the plan has. */
    public void showAccounts(MemoryPlan plan) {
        for (MemoryUse use : MemoryUse.values()) {
            if (plan.has(use)) {
                memoryUsedBytes.with(use.label()).setSupplier(plan.account(use)::used);
                memoryCapacityBytes.with(use.label()).setSupplier(plan.account(use)::capacity);
            }
        }
    }

    /** Records that the stall of a loop has begun or ended. */
    public void loopStalled(String loop, boolean stalled) {
        loopStalled.with(loop).set(stalled ? 1 : 0);
        loopStalls.with(loop).add(stalled ? 1 : 0);
    }

    /** The names of the queues that are more than 80 % full. */
    public Set<String> nearlyFullQueues() {
        Set<String> names = new TreeSet<>();
        addNearlyFull(queueEntries, queueEntriesMax, names);
        addNearlyFull(queueBytes, queueBytesMax, names);
        // Beyond its limit, watchers read from the store.
        names.remove("watch-events");
        return names;
    }

    private static void addNearlyFull(Family<Gauge> used, Family<Gauge> limits, Set<String> names) {
        limits.series().forEach((labels, limit) -> {
            Gauge now = used.series().get(labels);
            if (now != null && limit.value() > 0 && now.value() > 0.8 * limit.value()) {
                names.add(labels.substring(labels.indexOf('"') + 1, labels.length() - 1));
            }
        });
    }
}
