package dev.cairn.etcdutl;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.remote.BackupSource;
import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.InitialCluster;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.dns.SystemNames;
import dev.cairn.etcdutl.member.EmptyDirectory;
import dev.cairn.etcdutl.member.ListedPeers;
import dev.cairn.etcdutl.print.NoticeText;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.storage.directory.Link;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code etcdutl member seed}: gives an empty cluster its data from a backup, and does nothing at all other times. It
 * runs before each start of each server. Only the first listed member restores, as a cluster of one, and the others
 * join it. They cannot found a cluster meanwhile, because that needs an answer from this member's server.
 */
@Command(
        name = "seed",
        description = {
            "Restores a backup for the first member of ETCD_INITIAL_CLUSTER if all its members are empty, and otherwise",
            "does nothing. Run it with the server's ETCD_ variables before each start of a server with --auto-join."
        },
        mixinStandardHelpOptions = true)
final class MemberSeedCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "SOURCE", description = "A --backup-url or --backup-dir, or a snapshot file or object.")
    private String source = "";

    @Option(names = "--backup-key-file", description = BackupPlace.KEY_FILE_HELP)
    private Optional<Path> keyFile = Optional.empty();

    @Mixin
    private PointOptions point = new PointOptions();

    @Mixin
    private MemberCommand.Patience patience = new MemberCommand.Patience();

    /** The source is not looked at unless it is needed, because it may be gone years later. */
    @Override
    public Integer call() throws Exception {
        ServerConfig config = serverConfig();
        EmptyDirectory directory = new EmptyDirectory(config);
        directory.finishInterrupted();
        if (directory.hasData()) {
            out().println("Nothing to restore: " + config.dataDir() + " has data.");
            return 0;
        }
        List<String> names = List.copyOf(config.initialClusterMembers().keySet());
        if (names.indexOf(config.name()) > 0) {
            out().println("Nothing to restore: this member joins " + names.get(0) + ", which is listed first.");
            return 0;
        }
        try (ListedPeers peers = new ListedPeers(config)) {
            boolean restored =
                    peers.awaitEmpty(patience.limit(), err()) && restore(new Seeding(config, directory, peers));
            if (!restored) {
                out().println("Nothing to restore: a peer runs a cluster.");
            }
        }
        return 0;
    }

    private static ServerConfig serverConfig() throws ConfigException {
        Outcome outcome = CommandLine.read(List.of(), System.getenv());
        if (!(outcome instanceof Outcome.Start start)) {
            throw new ConfigException(NoticeText.reason((Outcome.Exit) outcome));
        }
        if (!start.config().autoJoin()) {
            throw new ConfigException("member seed needs the variables of a server with ETCD_AUTO_JOIN=true");
        }
        return start.config();
    }

    private record Seeding(ServerConfig config, EmptyDirectory directory, ListedPeers peers) {}

    /** Returns false if a peer has begun to run a cluster meanwhile. */
    private boolean restore(Seeding seeding) throws Exception {
        BackupPlace place = new BackupPlace(source, keyFile.orElse(null));
        boolean isPointInTime = place.isPointInTime(point);
        OwnBackups own = seeding.config().backups().map(OwnBackups::new).orElse(null);
        OwnBackups continued = own != null && isPointInTime && own.isAt(place) ? own : null;
        // An earlier restore may have gone beyond both the source and the date. Only its backups show that.
        long lowest = own == null || continued != null ? 0 : own.firstRevision();
        RestoredCluster cluster = newCluster(seeding.config());
        ProgressLine progress = new ProgressLine(err());
        if (!isPointInTime) {
            RaisedSnapshot snapshot = new RaisedSnapshot(place.snapshot(/* skipHashCheck= */ false, progress), lowest);
            boolean filled = fill(seeding, snapshot, cluster, progress);
            if (filled) {
                report(place.text(), cluster, snapshot.startRevision());
            }
            return filled;
        }
        BackupSource backups = place.backups();
        long first = Math.max(lowest, PointSource.firstRevision(backups));
        PointSource state = new PointSource(
                backups,
                point.target(),
                point.branch(),
                /* skipHashCheck= */ false,
                revision -> first,
                (origin, at) -> continued != null && BackupDirectory.isFounding(origin)
                        ? new Link(Link.Kind.RESTORED, origin, Instant.now(), at)
                        : null,
                progress);
        if (!fill(seeding, state, cluster, progress)) {
            return false;
        }
        state.printWarnings(err());
        report(
                "revision " + state.plan().revision() + " of " + state.plan().time() + " from " + place.text(),
                cluster,
                first);
        if (continued != null) {
            abandon(continued, state.found().branch());
        }
        return true;
    }

    /** A random token gives the cluster and the member IDs that no earlier one has had. */
    private static RestoredCluster newCluster(ServerConfig config) throws Exception {
        List<EtcdUrl> urls = config.initialAdvertisePeerUrls();
        return RestoredCluster.of(
                config.name(),
                InitialCluster.text(Map.of(config.name(), urls)),
                "seeded-" + UUID.randomUUID(),
                String.join(",", EtcdUrl.texts(urls)),
                new SystemNames());
    }

    /** Asks the peers again at the end, because a restore can take long, and a volume may have been mounted late. */
    private boolean fill(
            Seeding seeding, RestoredDirectory.Source content, RestoredCluster cluster, ProgressLine progress)
            throws Exception {
        Duration limit = patience.limit();
        try (progress) {
            return seeding.directory()
                    .fill(
                            content,
                            cluster,
                            () -> seeding.peers().confirmEmpty(limit, err()),
                            Main.of(spec).timeout(),
                            progress);
        }
    }

    /**
     * The new cluster has taken the place of the restored branch's, and of no other. The restore is complete, so a
     * failure here only leaves the choice to the operator.
     */
    private void abandon(OwnBackups backups, Branch restored) {
        String id = BackupDirectory.hex(restored.id());
        try {
            backups.abandon(restored);
            out().println("Marked branch " + id + " as abandoned. You can still restore from it with --branch=" + id
                    + ".");
        } catch (IOException e) {
            err().println("Warning: cannot mark branch " + id + " as abandoned (" + Main.reason(e)
                    + "); run 'etcdutl backup choose' when the cluster serves.");
        }
    }

    private void report(String what, RestoredCluster cluster, long firstRevision) {
        out().println("Restored " + what + " as cluster "
                + Long.toHexString(cluster.identity().clusterId()) + ", at revision " + firstRevision + ".");
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }
}
