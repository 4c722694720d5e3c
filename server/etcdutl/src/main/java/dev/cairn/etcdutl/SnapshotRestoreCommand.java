package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.InitialCluster;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.member.restore.RevisionBump;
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
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl snapshot restore}: creates a data directory from a snapshot. */
@Command(
        name = "restore",
        description = {
            "Restores a snapshot to the data directory of a member of a new cluster, for Cairn or etcd.",
            "Restore the same snapshot for every member, each with its own name and URLs.",
            "The new cluster begins far above the restored revision, and without its history, so that clients read",
            "again. --bump-revision=0 keeps both, as etcd does.",
            "If FILE is the --backup-dir or the --backup-url of a server, it restores a point in time, by default the",
            "latest. For several members, 'etcdutl backup export' is simpler."
        },
        mixinStandardHelpOptions = true)
final class SnapshotRestoreCommand implements Callable<Integer> {

    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Parameters(
            paramLabel = "FILE",
            arity = "0..*",
            description = "A snapshot, the database of a stopped etcd, a backup directory, or s3://BUCKET/PATH.")
    private List<String> files = List.of();

    @Option(names = "--data-dir", description = "Path to the output data directory (default: NAME.etcd).")
    private Optional<Path> dataDir = Optional.empty();

    @Option(names = "--wal-dir", description = "Path to the output WAL directory (default: in the data directory).")
    private Optional<Path> walDir = Optional.empty();

    @Option(names = "--name", description = "Human-readable name for this member.", defaultValue = "default")
    private String name = "";

    @Option(
            names = "--initial-cluster",
            description = "Members of the new cluster, as comma-separated name=URL pairs.",
            defaultValue = InitialCluster.DEFAULT)
    private String initialCluster = "";

    @Option(
            names = "--initial-cluster-token",
            description = "Initial cluster token. Distinguishes clusters with the same members.",
            defaultValue = "etcd-cluster")
    private String initialClusterToken = "";

    @Option(
            names = "--initial-advertise-peer-urls",
            description = "Peer URLs of this member to advertise to the rest of the cluster.",
            defaultValue = InitialCluster.DEFAULT_PEER_URL)
    private String peerUrls = "";

    @Option(
            names = "--skip-hash-check",
            description = "Ignore the snapshot's integrity hash. Required for a database copied from a data directory.")
    private boolean skipHashCheck;

    @Option(
            names = "--bump-revision",
            converter = CobraSyntax.Unsigned.class,
            description = "How much to increase the latest revision after restore, in place of the default rule.")
    private long bumpRevision;

    @Option(
            names = "--mark-compacted",
            description =
                    "Mark the latest revision after restore as compacted. Required with --bump-revision, else refused.")
    private boolean markCompacted;

    @Option(
            names = "--first-revision",
            paramLabel = "N",
            description = {
                "The revision at which the new cluster begins, the same for all members.",
                "By default it follows from the restored data and the date."
            })
    private Optional<Long> firstRevision = Optional.empty();

    @Option(
            names = "--initial-memory-map-size",
            converter = CobraSyntax.Unsigned.class,
            description = "Accepted for compatibility with etcd; has no effect.")
    private Optional<Long> memoryMapSize = Optional.empty();

    @Option(names = "--backup-key-file", description = BackupPlace.KEY_FILE_HELP)
    private Optional<Path> keyFile = Optional.empty();

    @Mixin
    private PointOptions point = new PointOptions();

    @Override
    public Integer call() throws Exception {
        if (files.size() != 1) {
            throw new CommandException(
                    "snapshot restore requires exactly one argument", CommandException.BAD_ARGUMENTS);
        }
        BackupPlace place = new BackupPlace(files.getFirst(), keyFile.orElse(null));

        if (markCompacted != bumpRevision > 0) {
            throw new CommandException(
                    "--mark-compacted required if --revision-bump > 0", CommandException.BAD_ARGUMENTS);
        }
        if (firstRevision.isPresent() && isBumpGiven()) {
            throw new CommandException(
                    "--first-revision replaces --bump-revision and --mark-compacted", CommandException.BAD_ARGUMENTS);
        }
        if (firstRevision.orElse(0L) > RevisionBump.FIRST_MAX) {
            throw new CommandException(
                    "--first-revision must be at most " + RevisionBump.FIRST_MAX, CommandException.BAD_ARGUMENTS);
        }
        if (memoryMapSize.isPresent()) {
            spec.commandLine().getErr().println("--initial-memory-map-size has no effect");
        }
        RestoredCluster cluster = cluster(initialClusterToken);
        Path target = dataDir.filter(path -> !path.toString().isEmpty())
                .map(GoSyntax::cleaned)
                .orElseGet(() -> Path.of(name + ".etcd"));
        RestoredDirectory directory = RestoredDirectory.at(
                target, walDir.filter(path -> !path.toString().isEmpty()));
        logStep("restoring snapshot", place.text(), target, directory);
        try (ProgressLine progress = new ProgressLine(spec.commandLine().getErr())) {
            if (place.isPointInTime(point)) {
                restorePoint(place.backups(), directory, cluster, progress);
            } else if (isBumpGiven()) {
                directory.write(place.snapshot(skipHashCheck, progress), cluster, bumpRevision, progress);
            } else {
                restoreRaised(place.snapshot(skipHashCheck, progress), directory, cluster, progress);
            }
        }
        logStep("restored snapshot", place.text(), target, directory);
        return 0;
    }

    private RestoredCluster cluster(String token) throws Exception {
        return RestoredCluster.of(name, initialCluster, token, peerUrls, new SystemNames());
    }

    private void restoreRaised(
            RestoredDirectory.Source snapshot,
            RestoredDirectory directory,
            RestoredCluster cluster,
            WorkProgress progress)
            throws Exception {
        RaisedSnapshot raised = cluster.members().size() > 1 && firstRevision.isEmpty()
                ? RaisedSnapshot.provisional(snapshot)
                : new RaisedSnapshot(
                        snapshot,
                        newest -> firstRevision.isPresent()
                                ? firstRevision.get()
                                : RevisionBump.ofUndated(newest, Instant.now()));
        directory.write(raised, cluster, 0, progress);
        log().atInfo()
                .setMessage("raised the revision, and marked it as compacted")
                .addKeyValue("first-revision", raised.startRevision())
                .log();
    }

    private void restorePoint(
            BackupSource backups, RestoredDirectory directory, RestoredCluster asked, WorkProgress progress)
            throws Exception {
        Target target = point.target();
        Instant now = Instant.now();
        boolean several = asked.members().size() > 1;
        RestoredCluster cluster = asked;
        LongUnaryOperator start = revision -> revision + bumpRevision;
        if (!isBumpGiven()) {
            long first = firstRevision.isPresent() ? firstRevision.get() : firstRevision(backups, several);
            start = revision -> first;
            directory.bindClusterIdToData();
            if (several) {
                // The token determines the member IDs, on which all members must agree.
                cluster = cluster(initialClusterToken + '/' + first);
            }
        }
        // With other flags than the original's, this may well be a cluster for another purpose.
        String id = BackupDirectory.hex(asked.identity().clusterId());
        PointSource source = new PointSource(
                        backups,
                        target,
                        point.branch(),
                        skipHashCheck,
                        start,
                        (origin, first) -> BackupDirectory.isBootstrapDirectory(origin) && origin.startsWith(id)
                                ? new BackupLink(BackupLink.Kind.RESTORED, origin, now, first)
                                : null,
                        progress)
                .countingLosses(point.users());
        boolean provisional = several && !isBumpGiven() && firstRevision.isEmpty();
        if (provisional) {
            source.makeProvisional();
        }
        directory.write(source, cluster, bumpRevision, progress);
        PointInTime plan = source.plan();
        log().atInfo()
                .setMessage("restored to point in time")
                .addKeyValue("revision", plan.revision())
                .addKeyValue("bumped-by", source.startRevision() - plan.revision())
                .addKeyValue("first-revision", source.startRevision())
                .addKeyValue("full-backup", source.found().fullBackup())
                .addKeyValue("full-backup-revision", plan.full().revision())
                .log();
        PrintWriter err = spec.commandLine().getErr();
        source.printWarnings(err);
        if (bumpRevision > 0 || firstRevision.isPresent()) {
            warnOfReuse(backups, source.startRevision(), err);
        }
        if (provisional) {
            err.println("Restore all members before you start one. If one shows another first-revision than "
                    + source.startRevision() + ", restore all from one file of 'etcdutl backup export' instead.");
        }
    }

    static void warnOfReuse(BackupSource backups, long first, PrintWriter err) {
        try {
            long known = backups.known().highestRevision();
            if (first <= known) {
                err.println("The cluster begins at revision " + first + ", but clients may have seen " + known
                        + ". Unless other members already run, restore again without choosing the revision.");
            }
        } catch (IOException e) {
            err.println("Cannot compare revision " + first + " with those of other backups.");
        }
    }

    /** Clients remember revisions of the old cluster, and of every cluster that was restored from it. */
    private static long firstRevision(BackupSource backups, boolean several) throws IOException {
        return several ? RevisionBump.ofSeveral(backups.known().highestRevision()) : PointSource.firstRevision(backups);
    }

    private boolean isBumpGiven() {
        CommandLine.ParseResult given = spec.commandLine().getParseResult();
        return given.hasMatchedOption("--bump-revision") || given.hasMatchedOption("--mark-compacted");
    }

    /** Not a constant: the parser also creates this command for {@code snapshot status}, which needs no log. */
    private static Logger log() {
        return LoggerFactory.getLogger(SnapshotRestoreCommand.class);
    }

    /** Logs with the messages that scripts search for. */
    private static void logStep(String message, String file, Path target, RestoredDirectory directory) {
        log().atInfo()
                .setMessage(message)
                .addKeyValue("path", file)
                .addKeyValue("wal-dir", directory.wal())
                .addKeyValue("data-dir", target)
                .addKeyValue("snap-dir", directory.snap())
                .log();
    }
}
