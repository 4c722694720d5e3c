package dev.cairn.member.guard;

import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets {@code force-new-cluster} act again once the running member has seen it turned off in its configuration file.
 * Charmed etcd and OpenShift turn it off without a restart, and on again at the next failure. Confined to the
 * housekeeping thread.
 *
 * <p>A file that is being rewritten may lack the setting for a moment, so two checks in a row must agree, and the file
 * must still describe this member.
 */
public final class ForceRearming implements Runnable {
    /** Two checks take less time than the start of a new peer, after which the next failure may come. */
    public static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final Logger LOG = LoggerFactory.getLogger(ForceRearming.class);

    private final ServerConfig config;
    private final Path log;
    private boolean wasOff;
    private boolean done;

    /** @param config has the setting */
    public ForceRearming(ServerConfig config, Path log) {
        this.config = config;
        this.log = log;
    }

    @Override
    public void run() {
        if (done) {
            return;
        }
        Optional<ServerConfig> off = config.reread()
                .filter(now -> !now.forceNewCluster() && identity(now).equals(identity(config)));
        done = wasOff && off.isPresent();
        wasOff = off.isPresent();
        if (!done) {
            return;
        }
        try {
            new ForceMarker(off.orElseThrow(), log).record();
            LOG.info("force-new-cluster is off in the configuration file now; it acts again if it is turned on");
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to record that force-new-cluster is off")
                    .addKeyValue("error", GoErrors.text(e))
                    .log();
        }
    }

    private static List<Object> identity(ServerConfig member) {
        return List.of(
                member.name(),
                member.dataDir(),
                member.listenPeerUrls(),
                member.listenClientUrls(),
                member.initialAdvertisePeerUrls(),
                member.advertiseClientUrls());
    }
}
