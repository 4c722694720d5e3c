package dev.cairn.member.apply;

import dev.cairn.gotext.GoDuration;
import dev.cairn.member.entry.RequestKind;
import dev.cairn.member.entry.RequestText;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.telemetry.metrics.Histogram;
import dev.cairn.telemetry.metrics.ServerMetrics;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures how long requests take to apply, and logs the slow and the failed ones. Only these are formatted as text.
 * Confined to the apply loop.
 */
public final class ApplyMeter {
    private static final Logger LOG = LoggerFactory.getLogger(ApplyMeter.class);
    private static final String API_VERSION = "v3";

    private final ServerMetrics metrics;
    private final Duration expected;
    private final long expectedNanos;
    private final Map<String, Histogram> succeeded = new HashMap<>();
    private final Map<String, Histogram> failed = new HashMap<>();

    /** @param expected requests that take longer are logged */
    public ApplyMeter(ServerMetrics metrics, Duration expected) {
        this.metrics = metrics;
        this.expected = expected;
        this.expectedNanos = expected.toNanos();
    }

    /**
     * Records a request that has just been applied.
     *
     * @param startNanos when applying it began
     */
    void applied(
            InternalRaftRequest request, long startNanos, @Nullable StoreResponse response, @Nullable EtcdError error) {
        long took = System.nanoTime() - startNanos;
        boolean success = error == null || error == EtcdError.COMPACTED;
        // etcd's metric has no name for this request.
        String kind = request.hasAuthStatus() ? "unknown" : RequestKind.of(request);
        (success ? succeeded : failed)
                .computeIfAbsent(
                        kind, op -> metrics.applyDurationSeconds.with(op, Boolean.toString(success), API_VERSION))
                .observeNanos(took);
        if (took > expectedNanos) {
            metrics.slowApplyTotal.increment();
            var line = LOG.atWarn()
                    .setMessage("apply request took too long")
                    .addKeyValue("took", GoDuration.format(Duration.ofNanos(took)))
                    .addKeyValue("expected-duration", GoDuration.format(expected))
                    .addKeyValue("prefix", "")
                    .addKeyValue("request", () -> RequestText.of(request))
                    .addKeyValue("response", size(response));
            (error == null ? line : line.addKeyValue("error", error.message())).log();
        }
        if (error != null && !success) {
            LOG.atWarn()
                    .setMessage("failed to apply request")
                    .addKeyValue("took", GoDuration.format(Duration.ofNanos(took)))
                    .addKeyValue("request", () -> RequestText.of(request))
                    .addKeyValue("response", size(response))
                    .addKeyValue("error", error.message())
                    .log();
        }
    }

    private static String size(@Nullable StoreResponse response) {
        return response == null ? "" : "size:" + response.estimatedSize();
    }
}
