package dev.cairn.server;

import dev.cairn.backup.directory.DataDirectory;
import dev.cairn.cluster.bootstrap.EmptiedDirectoryException;
import dev.cairn.cluster.peer.PeerLinks;
import dev.cairn.cluster.peer.PeerRepairs;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.files.FileFailures;
import dev.cairn.member.api.StartException;
import dev.cairn.member.corruption.Damage;
import dev.cairn.member.identity.RefusedDirectoryException;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.Repair;
import dev.cairn.member.repair.RepairFiles;
import dev.cairn.member.repair.RepairRecord;
import dev.cairn.member.repair.RepairRecord.Step;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code --auto-repair} for the host of a member. The host calls {@link #resume} before each start, {@link #maintain}
 * while the member serves, and {@link #begin} when it fails. If a repair has begun, the host stops the member and
 * starts over. Nothing here ends the process.
 *
 * <p>{@link #begin} is thread-safe; the other methods are for the thread that starts the member.
 */
public final class AutoRepair {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRepair.class);
    private static final long POLL_MILLIS = 10;
    private static final Duration THREADS_LIMIT = Duration.ofSeconds(10);

    private final ServerConfig config;
    private final Supplier<EventLoops> network;
    private final UnaryOperator<Metrics> renewal;
    private final RepairFiles files;
    private final Object lock = new Object();

    // Guarded by the lock.
    private Metrics metrics;
    private @Nullable Cluster cluster;
    private boolean begun;

    /** Whether the next start is the first under a new ID. */
    private boolean joining;

    /**
     * @param network opens the event loops on which a repair asks its peers
     * @param metrics those of the first start
     * @param renewal returns new metrics that follow the given ones
     */
    public AutoRepair(
            ServerConfig config, Supplier<EventLoops> network, Metrics metrics, UnaryOperator<Metrics> renewal) {
        this.config = config;
        this.network = network;
        this.metrics = metrics;
        this.renewal = renewal;
        files = new RepairFiles(config.memberDir(), config.walDir());
    }

    /** For a member in its own process. The counters of repairs go on from one start to the next. */
    static AutoRepair ofProcess(ServerConfig config) {
        return new AutoRepair(config, EventLoops::open, new Metrics(), before -> {
            Metrics next = new Metrics();
            next.repair.continueFrom(before.repair);
            return next;
        });
    }

    /** The metrics for the next start. After a repair they are new ones. */
    public Metrics metrics() {
        synchronized (lock) {
            return metrics;
        }
    }

    /** Sets the cluster of the member that has started, so that it knows its peers before it has ever served. */
    public void started(Cluster running) {
        synchronized (lock) {
            cluster = running;
            if (joining) {
                metrics.repair.joined.increment();
            }
        }
    }

    /**
     * Begins a repair if that is enabled and would mend this failure.
     *
     * @return whether a repair has begun, now or by an earlier failure of the same start
     */
    public boolean begin(Throwable failure) {
        if (failure instanceof EmptiedDirectoryException emptied) {
            return begin(String.valueOf(emptied.getMessage()), emptied.members());
        }
        if (failure instanceof RefusedDirectoryException) {
            return begin("the peers know this member by another data directory; this one is new or restored", null);
        }
        return begin(Damage.in(failure).orElse(null), null);
    }

    /**
     * Like {@link #begin}, for a member that was told of its removal before it could serve. Its directory may be older
     * than a repair, or it may have founded the cluster again. If an operator has removed it, the peers will say so.
     */
    public boolean beginAfterRemoval() {
        return begin("the cluster has removed the member ID of this data directory", null);
    }

    /** @param reason null for a failure that no repair mends */
    private boolean begin(@Nullable String reason, @Nullable List<Member> reported) {
        synchronized (lock) {
            if (begun || reason == null || !isEnabled()) {
                return begun;
            }
            List<Member> seen = reported != null
                    ? reported
                    : cluster == null ? List.of() : cluster.view().members();
            try {
                begun = repair((url, request, reply) -> reply.accept(null), metrics)
                        .report(reason, seen);
                if (!begun) {
                    LOG.warn("repair: impossible; this member knows no other member");
                }
            } catch (IOException e) {
                LOG.atError()
                        .setMessage("repair: cannot begin")
                        .addKeyValue("error", FileFailures.text(e))
                        .log();
            }
            return begun;
        }
    }

    /** With {@code --force-new-cluster}, the operator has chosen these files as the only copy. */
    private boolean isEnabled() {
        return config.autoRepair() && !config.forceNewCluster();
    }

    /**
     * Continues a repair that has begun, in this process or an earlier one, until the member can start. Waits without a
     * time limit for a quorum of the others. The member must be stopped.
     *
     * @return false if an operator has removed the member from its cluster
     */
    public boolean resume() throws IOException, StartException, InterruptedException {
        boolean begunHere;
        synchronized (lock) {
            begunHere = begun;
            begun = false;
            cluster = null;
        }
        Step step = files.load().step();
        joining = step == Step.JOINING;
        if (step != Step.ASKING && step != Step.SETTING_ASIDE) {
            return true;
        }
        // If this process still holds the lock, the member could not close its files, and waiting would not end.
        DataDirectory directory = begunHere
                ? DataDirectory.openNow(config.dataDir(), config.memberDir(), config.walDir())
                : DataDirectory.open(config.dataDir(), config.memberDir(), config.walDir());
        try (directory) {
            RepairRecord record = files.load();
            if (record.step() == Step.ASKING && !isEnabled()) {
                LOG.atWarn()
                        .setMessage("repair: cancelled by the flags; starting with the files that are there")
                        .addKeyValue("damage", record.reason())
                        .log();
                files.save(record.at(Step.NONE));
                return true;
            }
            joining = ask(renewMetrics());
            return joining;
        } finally {
            renewMetrics();
        }
    }

    /** A member registers its series once, and before the first scrape. */
    private Metrics renewMetrics() {
        synchronized (lock) {
            metrics = renewal.apply(metrics);
            return metrics;
        }
    }

    private boolean ask(Metrics waiting) throws IOException, InterruptedException {
        waiting.repair.active.set(true);
        EventLoops loops = network.get();
        try (loops;
                PeerLinks links =
                        new PeerLinks(config, loops, PeerTls.of(config), PeerRoutes.DIRECT, waiting, () -> {})) {
            Repair repair = repair(PeerRepairs.transport(links.client()), waiting);
            RepairPages pages = RepairPages.serve(config, loops, waiting, repair::waitingFor);
            try (pages) {
                while (repair.isAsking()) {
                    if (repair.doWork(System.nanoTime()) == 0) {
                        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                    }
                }
            }
            if (repair.refusal() != null) {
                LOG.atWarn()
                        .setMessage("repair: refused; this member does not belong to the cluster")
                        .addKeyValue("reason", repair.refusal())
                        .log();
                return false;
            }
            files.makeRoom();
            return true;
        } finally {
            loops.threads().awaitEnd(THREADS_LIMIT);
        }
    }

    private Repair repair(Repair.Transport transport, Metrics counted) throws IOException {
        return new Repair(
                config.name(),
                EtcdUrl.texts(config.initialAdvertisePeerUrls()),
                config.replica(),
                configuredPeers(),
                files,
                transport,
                counted.repair);
    }

    private List<String> configuredPeers() {
        try {
            return config.initialClusterMembers().entrySet().stream()
                    .filter(member -> !member.getKey().equals(config.name()))
                    .flatMap(member -> EtcdUrl.texts(member.getValue()).stream())
                    .toList();
        } catch (ConfigException e) {
            // A member that has a log starts with any value of the flag.
            return List.of();
        }
    }

    /**
     * Records the current members, which a damaged store could not tell, and keeps the old files from filling the disk.
     * To be called every few seconds. After a failure the next call tries again.
     */
    public void maintain() {
        synchronized (lock) {
            if (begun || cluster == null || !config.autoRepair()) {
                return;
            }
            RepairRecord current = new RepairRecord(
                    Step.NONE, "", cluster.identity(), cluster.view().members());
            try {
                files.makeRoom();
                if (!current.equals(files.load())) {
                    files.save(current);
                }
            } catch (IOException e) {
                LOG.atWarn()
                        .setMessage("repair: failed to update the files for a later repair")
                        .addKeyValue("error", FileFailures.text(e))
                        .log();
            }
        }
    }
}
