package dev.cairn.admin.diagnosis;

import com.google.protobuf.ByteString;
import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.SharedResult;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.cairnpb.UsageResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/**
 * Finds the prefixes that take the most space. That requires scans of the store, so all callers share one result, and a
 * new count starts only after ten times the duration of the last. Thread-safe; never blocks.
 */
public final class LargestPrefixes {
    private static final int GROUPS_MAX = 3;
    private static final int LEVELS_MAX = 3;
    private static final int PAUSE_FACTOR = 10;
    private static final Duration PAUSE_MIN = Duration.ofSeconds(2);
    private static final Duration WAIT = Duration.ofSeconds(1);

    private final SharedStore store;
    private final ExecutorService scans;
    private final SharedResult<UsageResponse> counts;
    private volatile UsageResponse last = UsageResponse.getDefaultInstance();

    public LargestPrefixes(SharedStore store, ExecutorService scans) {
        this.store = store;
        this.scans = scans;
        counts = new SharedResult<>(
                () -> CompletableFuture.supplyAsync(this::count, scans),
                nanos -> Math.max(PAUSE_MIN.toNanos(), PAUSE_FACTOR * nanos),
                NanoClock.SYSTEM);
    }

    /**
     * Completes normally within a second. If a new count takes longer, the result is the previous count, or empty if
     * there is none.
     */
    public CompletableFuture<UsageResponse> get() {
        return counts.getOr(WAIT, () -> last);
    }

    /**
     * Counts the prefixes. While one prefix holds nearly everything, as {@code /registry/} does for Kubernetes, the
     * count descends into it.
     */
    private UsageResponse count() {
        try {
            UsageResponse usage = below(ByteString.EMPTY);
            for (int level = 1; level < LEVELS_MAX && hasGroupAbove(usage, 0.8); level++) {
                ByteString largest = usage.getGroups(0).getPrefix();
                if (largest.equals(usage.getTotal().getPrefix())) {
                    break;
                }
                UsageResponse deeper = below(largest);
                if (!hasGroupAbove(deeper, 0.1)) {
                    break;
                }
                usage = deeper;
            }
            last = usage;
        } catch (KvException e) {
            // Compactions have interrupted every attempt. Keep the previous count until the next call.
        }
        return last;
    }

    private UsageResponse below(ByteString prefix) throws KvException {
        UsageRequest request =
                UsageRequest.newBuilder().setPrefix(prefix).setLimit(GROUPS_MAX).build();
        return UsageReport.of(store, request, scans::isShutdown);
    }

    private static boolean hasGroupAbove(UsageResponse usage, double share) {
        return usage.getGroupsCount() > 0 && bytes(usage.getGroups(0)) > share * bytes(usage.getTotal());
    }

    private static long bytes(PrefixUsage group) {
        return group.getBytes() + group.getHistoryBytes();
    }
}
