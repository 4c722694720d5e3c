package dev.cairn.member.apply;

import dev.cairn.telemetry.logging.HumanBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the quota at start. */
public final class QuotaNotice {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaNotice.class);

    /** The largest quota that etcd recommends. */
    private static final long ADVISED_BYTES_MAX = 8L << 30;

    /** etcd's name for the component that enforces the quota. */
    private static final String NAME = "v3-applier";

    private QuotaNotice() {}

    /** @param isDefault whether the operator has set no limit */
    public static void write(BackendQuota quota, boolean isDefault) {
        long bytes = quota.limitBytes();
        if (bytes < 0) {
            LOG.atInfo()
                    .setMessage("disabled backend quota")
                    .addKeyValue("quota-name", NAME)
                    .addKeyValue("quota-size-bytes", bytes)
                    .log();
            return;
        }
        if (bytes > ADVISED_BYTES_MAX) {
            LOG.atWarn()
                    .setMessage("quota exceeds the maximum value")
                    .addKeyValue("quota-name", NAME)
                    .addKeyValue("quota-size-bytes", bytes)
                    .addKeyValue("quota-size", HumanBytes.text(bytes))
                    .addKeyValue("quota-maximum-size-bytes", ADVISED_BYTES_MAX)
                    .addKeyValue("quota-maximum-size", HumanBytes.text(ADVISED_BYTES_MAX))
                    .log();
        }
        LOG.atInfo()
                .setMessage(isDefault ? "enabled backend quota with default value" : "enabled backend quota")
                .addKeyValue("quota-name", NAME)
                .addKeyValue("quota-size-bytes", bytes)
                .addKeyValue("quota-size", HumanBytes.text(bytes))
                .log();
    }
}
