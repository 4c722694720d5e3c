package dev.cairn.supervisor;

import dev.cairn.supervisor.protocol.Refusal;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why a repair or a join waits. A new reason is logged at once, and an unchanged one once a minute. One thread
 * reports.
 */
final class RefusalLog {
    private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
    private static final long REPEAT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private volatile String latest = "asking the peers";
    private long loggedNanos;

    /** The latest reason, as a sentence. Any thread. */
    String latest() {
        return latest;
    }

    void report(Refusal refusal, String damage, long nowNanos) {
        if (isDue(refusal, nowNanos)) {
            LOG.atWarn()
                    .setMessage("repair: waiting")
                    .addKeyValue("reason", refusal.text())
                    .addKeyValue("damage", damage)
                    .addKeyValue("see", "docs/concepts/recovery.md#when-a-repair-waits")
                    .log();
        }
    }

    void reportJoin(Refusal refusal, long nowNanos) {
        if (isDue(refusal, nowNanos)) {
            LOG.atWarn()
                    .setMessage("join: waiting")
                    .addKeyValue("reason", refusal.text())
                    .addKeyValue("see", "docs/operate/auto-join.md#when-a-member-waits")
                    .log();
        }
    }

    private boolean isDue(Refusal refusal, long nowNanos) {
        boolean due = !refusal.text().equals(latest) || nowNanos - loggedNanos >= REPEAT_NANOS;
        latest = refusal.text();
        loggedNanos = due ? nowNanos : loggedNanos;
        return due;
    }
}
