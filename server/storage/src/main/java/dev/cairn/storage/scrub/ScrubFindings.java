package dev.cairn.storage.scrub;

import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopReason;
import dev.cairn.telemetry.metrics.ScrubMetrics;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps and reports the results of the passes. The scrub's thread writes them, and any thread reads them.
 *
 * <p>StopReason that a pass finds has not hurt anybody yet, and the member may be needed for a quorum. So it is logged
 * and shown in the metrics, and never ends the member.
 */
final class ScrubFindings {
    private static final Logger LOG = LoggerFactory.getLogger(ScrubFindings.class);

    /** The result of an urgent pass holds at least this long, because a repair that waits asks every second. */
    private static final long VERIFIED_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final ScrubMetrics metrics;

    private volatile @Nullable String damage;
    private volatile long verifiedUntilNanos;

    ScrubFindings(ScrubMetrics metrics, long nowNanos) {
        this.metrics = metrics;
        verifiedUntilNanos = nowNanos;
    }

    /** The wrong checksum that the last pass has found; null if there is none. */
    @Nullable
    String damage() {
        return damage;
    }

    /** Whether the last urgent pass still vouches for the store. */
    boolean isVerified(long nowNanos) {
        return nowNanos - verifiedUntilNanos < 0;
    }

    void completed(boolean urgent, long startedNanos, long nowNanos) {
        long tookNanos = nowNanos - startedNanos;
        if (urgent) {
            // Urgent passes take at most a tenth of the time, however long a repair waits.
            verifiedUntilNanos = nowNanos + VERIFIED_NANOS + 9 * tookNanos;
        }
        damage = null;
        metrics.damaged.set(0);
        metrics.failing.set(0);
        metrics.passes.increment();
        LOG.atInfo()
                .setMessage("scrub found no damage")
                .addKeyValue("took", Duration.ofNanos(tookNanos))
                .log();
    }

    void failed(Exception failure) {
        StopReason reason = StopReason.of(failure);
        if (reason instanceof StopReason.BadFiles) {
            damage = reason instanceof StopReason.Checksum(String text) ? text : null;
            metrics.damaged.set(1);
        } else {
            metrics.failing.set(1);
        }
        LOG.atError()
                .setMessage(
                        reason instanceof StopReason.BadFiles ? "scrub found damage" : "scrub failed to read the files")
                .addKeyValue(
                        "error", reason instanceof StopReason.BadFiles found ? found.damage() : GoErrors.text(failure))
                .addKeyValue("runbook", Runbook.DAMAGED_MEMBER.link())
                .log();
    }
}
