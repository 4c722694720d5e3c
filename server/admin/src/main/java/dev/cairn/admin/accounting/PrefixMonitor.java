package dev.cairn.admin.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.incident.Incident;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.cairnpb.UsageResponse;
import dev.cairn.telemetry.metrics.PrefixMetrics;
import dev.cairn.threads.ThreadOwner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the metrics of quotas and of named prefixes current, and warns of soft limits. Runs once a second on the
 * housekeeping thread.
 *
 * <p>Metrics need no login. So while authentication is on, they show only the quotas of the named prefixes.
 */
public final class PrefixMonitor implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PrefixMonitor.class);
    private static final long SCAN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Scans take at most {@code 1 / SCAN_SHARE} of one core. */
    private static final int SCAN_SHARE = 50;

    private final SharedStore store;
    private final List<ByteString> named;
    private final BooleanSupplier authenticating;
    private final PrefixMetrics metrics;
    private final ExecutorService scans;

    /** The quotas at the previous run. */
    private Map<ByteString, QuotaUsage> known = Map.of();

    private boolean exportedAll;

    private volatile boolean scanning;
    private volatile long nextScanNanos = System.nanoTime();

    public PrefixMonitor(
            SharedStore store,
            List<String> named,
            BooleanSupplier authenticating,
            PrefixMetrics metrics,
            ExecutorService scans) {
        this.store = store;
        this.named = named.stream().map(KeyText::parse).distinct().toList();
        this.authenticating = authenticating;
        this.metrics = metrics;
        this.scans = scans;
    }

    @Override
    public void run() {
        store.sampledWrites().nextInterval();
        store.sampledReads().nextInterval();
        exportQuotas();
        if (!named.isEmpty() && !scanning && System.nanoTime() - nextScanNanos >= 0) {
            scanning = true;
            try {
                scans.execute(this::scan);
            } catch (RejectedExecutionException e) {
                scanning = false;
            }
        }
    }

    private void exportQuotas() {
        boolean exportsAll = !authenticating.getAsBoolean();
        Map<ByteString, QuotaUsage> current = new HashMap<>();
        for (QuotaUsage usage : store.quotas().list()) {
            PrefixQuota quota = usage.getQuota();
            current.put(quota.getPrefix(), usage);
            QuotaUsage before = known.getOrDefault(quota.getPrefix(), QuotaUsage.getDefaultInstance());
            if (usage.equals(before) && exportsAll == exportedAll) {
                continue;
            }
            String prefix = KeyText.of(quota.getPrefix());
            if (exportsAll || named.contains(quota.getPrefix())) {
                export(prefix, usage);
            } else {
                metrics.removeQuota(prefix);
            }
            if (isAboveSoftLimit(usage) && !isAboveSoftLimit(before)) {
                ThreadOwner.report(Incident.SOFT_QUOTA_EXCEEDED, prefix);
                LOG.atWarn()
                        .setMessage("prefix exceeds its soft quota")
                        .addKeyValue("prefix", prefix)
                        .addKeyValue("keys", usage.getKeys())
                        .addKeyValue("soft-keys", quota.getSoftKeys())
                        .addKeyValue("bytes", usage.getBytes())
                        .addKeyValue("soft-bytes", quota.getSoftBytes())
                        .log();
            }
        }
        known.keySet().stream()
                .filter(prefix -> !current.containsKey(prefix))
                .forEach(prefix -> metrics.removeQuota(KeyText.of(prefix)));
        known = current;
        exportedAll = exportsAll;
    }

    private void export(String prefix, QuotaUsage usage) {
        PrefixQuota quota = usage.getQuota();
        metrics.setQuota(prefix, PrefixMetrics.KEYS, usage.getKeys(), quota.getSoftKeys(), quota.getMaxKeys());
        metrics.setQuota(prefix, PrefixMetrics.BYTES, usage.getBytes(), quota.getSoftBytes(), quota.getMaxBytes());
        if (usage.hasHistoryBytes()) {
            metrics.setQuota(prefix, PrefixMetrics.HISTORY, usage.getHistoryBytes(), 0, quota.getMaxHistoryBytes());
        } else {
            metrics.removeQuota(prefix, PrefixMetrics.HISTORY);
        }
    }

    private static boolean isAboveSoftLimit(QuotaUsage usage) {
        PrefixQuota quota = usage.getQuota();
        return (quota.getSoftKeys() > 0 && usage.getKeys() > quota.getSoftKeys())
                || (quota.getSoftBytes() > 0 && usage.getBytes() > quota.getSoftBytes());
    }

    private void scan() {
        long startNanos = System.nanoTime();
        try {
            for (ByteString each : named) {
                UsageResponse usage = UsageReport.total(store, each, scans::isShutdown);
                PrefixUsage group = usage.getTotal();
                double seconds = usage.getWindowMillis() / 1e3;
                String prefix = KeyText.of(each);
                metrics.keys.with(prefix).set(group.getKeys());
                metrics.bytes.with(prefix).set(group.getBytes());
                metrics.historyBytes.with(prefix).set(group.getHistoryBytes());
                metrics.leasedKeys.with(prefix).set(group.getLeasedKeys());
                metrics.writesPerSecond.with(prefix).setSupplier(() -> group.getWrites() / seconds);
                metrics.readsPerSecond.with(prefix).setSupplier(() -> group.getReads() / seconds);
            }
        } catch (KvException | DamagedStoreException | BackendException | IllegalStateException e) {
            if (!scans.isShutdown()) {
                LOG.warn("failed to count the named prefixes; their metrics keep their values", e);
            }
        } finally {
            nextScanNanos = startNanos + Math.max(SCAN_INTERVAL_NANOS, SCAN_SHARE * (System.nanoTime() - startNanos));
            scanning = false;
        }
    }
}
