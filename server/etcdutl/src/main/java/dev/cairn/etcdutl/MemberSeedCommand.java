package dev.cairn.etcdutl;

import dev.cairn.config.CommandLine;
import dev.cairn.config.ConfigException;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.etcdutl.member.EmptyDirectory;
import dev.cairn.etcdutl.member.ListedPeers;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
 * join it. They cannot bootstrap a cluster meanwhile, because that needs an answer from this member's server.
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
        Duration lockLimit = Main.of(spec).timeout();
        directory.finishInterrupted(lockLimit);
        if (directory.hasData()) {
            out().println("Nothing to restore: " + config.dataDir() + " has data.");
            return 0;
        }
        List<String> names = List.copyOf(config.initialClusterMembers().keySet());
        if (names.indexOf(config.name()) > 0) {
            out().println("Nothing to restore: this member joins " + names.getFirst() + ", which is listed first.");
            return 0;
        }
        Duration limit = patience.limit();
        try (ListedPeers peers = new ListedPeers(config)) {
            BackupPlace place = new BackupPlace(source, keyFile.orElse(null));
            Seeding.Destination destination = (content, cluster, onDecided, progress) -> directory.fill(
                    content, cluster, () -> peers.confirmEmpty(limit, err()), onDecided, lockLimit, progress);
            if (!peers.awaitEmpty(limit, err())
                    || !new Seeding(config, destination, out(), err()).restore(place, point)) {
                out().println("Nothing to restore: a peer runs a cluster.");
            }
        }
        return 0;
    }

    private static ServerConfig serverConfig() throws ConfigException {
        Outcome outcome = CommandLine.read(List.of(), System.getenv());
        if (!(outcome instanceof Outcome.Start start)) {
            throw new ConfigException(((Outcome.Exit) outcome).reason());
        }
        if (!start.config().autoJoin()) {
            throw new ConfigException("member seed needs the variables of a server with ETCD_AUTO_JOIN=true");
        }
        return start.config();
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }
}
