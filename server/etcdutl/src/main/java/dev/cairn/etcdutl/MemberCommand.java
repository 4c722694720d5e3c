package dev.cairn.etcdutl;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.etcdutl.kubernetes.StuckPods;
import dev.cairn.etcdutl.member.ClusterEndpoints;
import dev.cairn.etcdutl.member.KeptMembers;
import dev.cairn.etcdutl.member.LocalFiles;
import dev.cairn.etcdutl.member.MemberReplacement;
import dev.cairn.etcdutl.member.MemberRestore;
import dev.cairn.etcdutl.member.MemberSelector;
import dev.cairn.etcdutl.member.MemberSettings;
import dev.cairn.etcdutl.member.MemberTrim;
import dev.cairn.etcdutl.member.MembershipSteps;
import dev.cairn.etcdutl.member.RunningServer;
import dev.cairn.etcdutl.member.StopVerdict;
import dev.cairn.proto.cairnpb.Diagnosis;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code etcdutl member}: the steps of the runbooks. */
@Command(
        name = "member",
        description = {
            "Removes, replaces or restores members of Cairn or etcd, in steps that can be repeated.",
            "The member is the one that the server's ETCD_ variables or --config-file describe."
        },
        mixinStandardHelpOptions = true,
        subcommands = {MemberSeedCommand.class, CommandLine.HelpCommand.class})
final class MemberCommand implements Runnable {
    @CommandLine.Spec
    private CommandLine.Model.CommandSpec spec = CommandLine.Model.CommandSpec.create();

    @Command(
            name = "replace",
            description = {
                "Replaces a stopped member: removes it, sets its data aside, and adds it again as a learner.",
                "Then start it with Cairn and with its present settings. It promotes itself, unless it is a replica."
            },
            mixinStandardHelpOptions = true)
    void replace(@Mixin MemberSettings settings, @Mixin RunningCluster cluster) throws Exception {
        MemberReplacement.run(settings, cluster.steps(err()), Main.of(spec).timeout(), out());
    }

    @Command(
            name = "remove",
            description = "Removes the member from its cluster, as soon as that does not cost the quorum.",
            mixinStandardHelpOptions = true)
    void remove(
            @Mixin Selection member,
            @Mixin RunningCluster cluster,
            @Option(names = "--force", description = "Also removes a member that may still serve.") boolean force)
            throws Exception {
        // An argument that names no member may be mistyped, so it is an error.
        cluster.steps(err()).remove(member.selector(), /* mustExist= */ member.other != null, force, out());
    }

    @Command(
            name = "trim",
            description = {
                "Declares a list as the intended members: only those may join by themselves from then on.",
                "Removes every other member, one at a time, even if it still serves.",
                "Removes a voter only while all listed members serve."
            },
            mixinStandardHelpOptions = true)
    void trim(
            @Option(
                            names = "--keep",
                            required = true,
                            paramLabel = "MEMBERS",
                            description = "The intended members, as comma-separated name=URL pairs.")
                    String keep,
            @Option(names = "--if-running", description = "Also succeeds if no cluster serves at the endpoints.")
                    boolean ifRunning,
            @Mixin RunningCluster cluster)
            throws Exception {
        new MemberTrim(KeptMembers.parse(keep), cluster.endpoints, cluster.patience.limit(), out(), err())
                .run(ifRunning);
    }

    @Command(
            name = "restart-stuck",
            description = {
                "In a pod of Kubernetes: deletes the outdated pods of a StatefulSet in which no pod is ready.",
                "Kubernetes would wait for one new pod, which cannot become ready without the others."
            },
            mixinStandardHelpOptions = true)
    void restartStuck(
            @Option(
                            names = "--statefulset",
                            required = true,
                            paramLabel = "NAME",
                            description = "Name of the StatefulSet.")
                    String name,
            @Option(
                            names = "--members",
                            required = true,
                            paramLabel = "MEMBERS",
                            description = "Its pods, as comma-separated name=URL pairs.")
                    String members)
            throws Exception {
        StuckPods.restart(name, KeptMembers.parse(members), out());
    }

    @Command(
            name = "set-aside",
            description = "Moves a stopped member's data to DATA_DIR/old-N, and a separate WAL to WAL_DIR.old-N.",
            mixinStandardHelpOptions = true)
    void setAside(@Mixin MemberSettings settings) throws Exception {
        try (LocalFiles files = new LocalFiles(settings, Main.of(spec).timeout())) {
            files.setAside(out());
        }
    }

    @Command(
            name = "add",
            description =
                    "Adds the member as a learner. Standard output has only the settings that it must start with.",
            mixinStandardHelpOptions = true)
    void add(@Mixin MemberSettings settings, @Mixin RunningCluster cluster) throws Exception {
        String members = cluster.steps(err()).add(settings.name(), settings.peerUrls(), err());
        // The output may be appended to a file whose last line has no end.
        out().println();
        out().println(settings.line("initial-cluster", members));
        out().println(settings.line("initial-cluster-state", "existing"));
        if (System.out.checkError()) {
            throw new IOException("cannot write the settings to standard output; it is safe to repeat the command");
        }
    }

    @Command(
            name = "promote",
            description = "Makes the learner a voter, as soon as it has started and caught up.",
            mixinStandardHelpOptions = true)
    void promote(@Mixin Selection member, @Mixin RunningCluster cluster) throws Exception {
        cluster.steps(err()).promote(member.selector(), out());
    }

    @Command(
            name = "wait",
            description = "Waits until every voter serves linearizable requests.",
            mixinStandardHelpOptions = true)
    void await(@Mixin RunningCluster cluster) throws Exception {
        cluster.steps(err()).awaitVoters(out());
    }

    @Command(
            name = "ok-to-stop",
            description = {
                "Says whether the cluster keeps its quorum without the member. The exit status is 0 if it does, 2 if it",
                "does not, 3 if it has no quorum to keep, and 1 if that is unknown."
            },
            mixinStandardHelpOptions = true)
    int okToStop(
            @Mixin Selection member,
            @Mixin ClusterOptions cluster,
            @Option(
                            names = "--pid",
                            paramLabel = "PID",
                            description = "Process of a server on this machine. Asks its peers with its settings.")
                    Optional<Long> pid)
            throws Exception {
        StopVerdict verdict;
        if (pid.isPresent()) {
            RunningServer server = RunningServer.of(pid.get());
            verdict = server.okToStop(
                    member.other == null ? MemberSelector.of(server.config().name()) : member.selector());
        } else {
            verdict = new MembershipSteps(cluster, Duration.ZERO, err()).okToStop(member.selector());
        }
        out().println(verdict.text());
        return verdict.exit();
    }

    @Command(
            name = "restore",
            description = {
                "Checks a snapshot, restores it for a stopped member, and sets the old data aside.",
                "Run it with the same arguments for every member, before any of them starts."
            },
            mixinStandardHelpOptions = true)
    void restore(@Mixin MemberRestore restore, @Mixin MemberSettings settings) throws Exception {
        LaterBackups backups = new LaterBackups(settings.backups().map(OwnBackups::new), out(), err());
        restore.run(settings, backups, Main.of(spec).timeout(), out(), err());
    }

    @Override
    public void run() {
        spec.commandLine().usage(out());
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    private PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** The member of the settings, unless an argument names another. */
    static final class Selection {
        @Parameters(arity = "0..1", paramLabel = "MEMBER", description = "Name, ID or peer URL of another member.")
        private @Nullable String other;

        @Mixin
        private MemberSettings settings = new MemberSettings();

        MemberSelector selector() throws ConfigException {
            if (other != null && other.isBlank()) {
                throw new ConfigException("the argument that names the member is empty");
            }
            return other == null ? settings.selector() : MemberSelector.of(other);
        }
    }

    /** The option of the steps that wait for other members. */
    static final class Patience {
        // Kubernetes waits up to five minutes before it starts a pod again.
        @Option(names = "--wait", paramLabel = "DURATION", description = "How long to keep trying (default: 10m).")
        private Duration limit = Duration.ofMinutes(10);

        Duration limit() {
            return limit;
        }
    }

    /** The options of the steps that call a cluster until they succeed. */
    static final class RunningCluster {
        @Mixin
        private ClusterOptions endpoints = new ClusterOptions();

        @Mixin
        private Patience patience = new Patience();

        MembershipSteps steps(PrintWriter err) throws ConfigException {
            return new MembershipSteps(endpoints, patience.limit(), err);
        }
    }

    /** The options that lead to a cluster. */
    static final class ClusterOptions implements ClusterEndpoints {
        @Mixin
        private ClusterConnection connection = new ClusterConnection(Duration.ofSeconds(7));

        @Override
        public List<String> all() {
            return connection.endpoints();
        }

        @Override
        public <S extends AbstractStub<S>, R> R call(
                String endpoint, Function<Channel, S> service, Function<S, R> request) throws IOException {
            try {
                ManagedChannel channel = connection.open(endpoint);
                try {
                    return connection.call(channel, service, request);
                } finally {
                    channel.shutdownNow();
                }
            } catch (ConfigException | CommandException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public EtcdUrl url(String endpoint) throws ConfigException {
            return connection.url(endpoint);
        }

        @Override
        public Diagnosis diagnose(String endpoint) throws IOException, UnknownNameException {
            try {
                return connection.diagnose(endpoint);
            } catch (ConfigException e) {
                throw new IOException(e.getMessage(), e);
            }
        }

        @Override
        public String reason(Status status) {
            return ClusterConnection.reason(status);
        }
    }
}
