package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.directory.RaisedSnapshot;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The restore of {@code member seed}: chooses the IDs and the first revision of a new cluster of one member, and
 * settles what becomes of the old cluster's backups. Used once, by the main thread.
 */
final class Seeding {
    /** Gives the content to the member. */
    @FunctionalInterface
    interface Destination {
        /** Returns false if the content is no longer wanted. Otherwise runs the task before a server can see it. */
        boolean fill(
                RestoredDirectory.Source content, RestoredCluster cluster, Runnable onDecided, WorkProgress progress)
                throws IOException, StartException, InterruptedException;
    }

    private final Destination destination;
    private final RestoredCluster cluster;
    private final Optional<OwnBackups> own;
    private final PrintWriter out;
    private final PrintWriter err;

    Seeding(ServerConfig config, Destination destination, PrintWriter out, PrintWriter err)
            throws ConfigException, StartException, InterruptedException {
        this.destination = destination;
        this.own = config.backups().map(OwnBackups::new);
        this.out = out;
        this.err = err;
        List<EtcdUrl> urls = config.initialAdvertisePeerUrls();
        // A random token gives the cluster and the member IDs that no earlier one has had.
        this.cluster = RestoredCluster.of(
                config.name(),
                InitialCluster.text(Map.of(config.name(), urls)),
                "seeded-" + UUID.randomUUID(),
                String.join(",", EtcdUrl.texts(urls)),
                new SystemNames());
    }

    /** Returns whether the destination has taken the content. */
    boolean restore(BackupPlace place, PointOptions point)
            throws IOException, ConfigException, CommandException, StartException, InterruptedException {
        return place.isPointInTime(point) ? restorePoint(place, point) : restoreSnapshot(place);
    }

    private boolean restoreSnapshot(BackupPlace place)
            throws IOException, ConfigException, StartException, InterruptedException {
        RaisedSnapshot snapshot;
        try (ProgressLine progress = new ProgressLine(err)) {
            long lowest = aboveOwnBackups();
            snapshot = new RaisedSnapshot(
                    place.snapshot(/* skipHashCheck= */ false, progress),
                    newest -> Math.max(lowest, RevisionBump.ofUndated(newest, Instant.now())));
            if (!destination.fill(snapshot, cluster, () -> {}, progress)) {
                return false;
            }
        }
        report(place.text(), snapshot.startRevision());
        return true;
    }

    private boolean restorePoint(BackupPlace place, PointOptions point)
            throws IOException, ConfigException, CommandException, StartException, InterruptedException {
        boolean continues = own.isPresent() && own.get().isAt(place);
        BackupSource backups = place.backups();
        long first = Math.max(above(backups), continues ? 0 : aboveOwnBackups());
        PointSource state;
        try (ProgressLine progress = new ProgressLine(err)) {
            state = new PointSource(
                    backups,
                    point.target(),
                    point.branch(),
                    /* skipHashCheck= */ false,
                    revision -> first,
                    (origin, at) -> continues && BackupDirectory.isBootstrapDirectory(origin)
                            ? new BackupLink(BackupLink.Kind.RESTORED, origin, Instant.now(), at)
                            : null,
                    progress);
            state.countingLosses(point.users()).checkBranchWith(this::refuseIfSuperseded);
            Runnable abandon = () -> {
                if (continues) {
                    OwnBackups.abandon(
                            own.orElseThrow()::openAll, state.found().branch().id(), out, err);
                }
            };
            if (!destination.fill(state, cluster, abandon, progress)) {
                return false;
            }
        }
        state.printWarnings(err);
        PointInTime plan = state.plan();
        report("revision " + plan.revision() + " of " + plan.time() + " from " + place.text(), first);
        return true;
    }

    /**
     * The command stays configured after its restore. If the restored cluster is lost too, the same arguments would
     * discard all that it has written, although its backups have that.
     */
    private void refuseIfSuperseded(Branch wanted, Path scratch) throws IOException {
        List<Branch> live = own.isPresent() ? own.get().liveBranches(scratch.resolve("own")) : List.of();
        if (!live.isEmpty() && live.stream().noneMatch(branch -> branch.contains(wanted.id()))) {
            throw new IOException("this member's own backups continue with branch "
                    + BackupDirectory.hex(live.getLast().id()) + ", whose data a restore of branch "
                    + BackupDirectory.hex(wanted.id()) + " would discard. To keep that data, restore from the own"
                    + " backups, without --to-time, --to-revision and --branch. To discard it, run 'etcdutl backup"
                    + " choose' there, or give the member a new place for its backups");
        }
    }

    /** An earlier restore may have gone beyond both the source and the date. Only its backups show that. */
    private long aboveOwnBackups() throws IOException {
        Optional<BackupSource> backups = own.isPresent() ? own.get().open() : Optional.empty();
        return backups.isPresent() ? above(backups.get()) : 0;
    }

    private static long above(BackupSource backups) throws IOException {
        try {
            return PointSource.firstRevision(backups);
        } catch (IOException e) {
            // The message of a failed listing recommends --first-revision, which this command does not have.
            throw e.getCause() instanceof IOException cause
                    ? new IOException("cannot list the backups: " + GoErrors.text(cause), e)
                    : e;
        }
    }

    private void report(String what, long firstRevision) {
        out.println("Restored " + what + " as cluster "
                + Long.toHexString(cluster.identity().clusterId()) + ", at revision " + firstRevision + ".");
    }
}
