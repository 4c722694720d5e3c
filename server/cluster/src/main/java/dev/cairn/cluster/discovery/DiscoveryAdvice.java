package dev.cairn.cluster.discovery;

import dev.cairn.cluster.discovery.DiscoveryFailure.Reason;
import dev.cairn.config.DiscoveryUrl;
import dev.cairn.config.ServerConfig;
import org.slf4j.Logger;

/** Logs why v2 discovery found no cluster and what the operator can do, with etcd 3.4's messages. Stateless. */
public final class DiscoveryAdvice {
    private static final String NEW_TOKEN = "do not reuse discovery token; generate a new one to bootstrap a cluster";

    private DiscoveryAdvice() {}

    /** @param failure has a {@link DiscoveryFailure} as its cause if the service has responded */
    public static void write(Logger log, ServerConfig config, DiscoveryUrl discovery, Exception failure) {
        Reason reason = failure.getCause() instanceof DiscoveryFailure failed ? failed.reason() : Reason.OTHER;
        if (reason == Reason.FULL && discovery.wantsProxy()) {
            log.atWarn()
                    .setMessage("discovery cluster is full; falling back to the v2 proxy is not supported")
                    .addKeyValue("fallback-proxy", "proxy")
                    .log();
        }
        switch (reason) {
            case DUPLICATE_ID -> {
                logFailure(log, "member has been registered with discovery service", discovery, failure);
                log.atWarn()
                        .setMessage("but could not find valid cluster configuration")
                        .addKeyValue("data-dir", config.dataDir())
                        .log();
                log.atWarn().log("check data dir if previous bootstrap succeeded");
                log.atWarn().log("or use a new discovery token if previous bootstrap failed");
            }
            case DUPLICATE_NAME -> {
                logFailure(log, "member with duplicated name has already been registered", discovery, failure);
                log.atWarn().log("cURL the discovery token URL for details");
                log.atWarn().log(NEW_TOKEN);
            }
            default -> {
                logFailure(log, "failed to bootstrap; discovery token was already used", discovery, failure);
                log.atWarn().log(NEW_TOKEN);
            }
        }
    }

    private static void logFailure(Logger log, String message, DiscoveryUrl discovery, Exception failure) {
        log.atWarn()
                .setMessage(message)
                .addKeyValue("discovery-token", discovery.url())
                .addKeyValue("error", failure.getMessage())
                .log();
    }
}
