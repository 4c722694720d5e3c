package dev.cairn.it.kubernetes;

import static java.util.stream.Collectors.joining;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.awaitility.core.ConditionTimeoutException;
import org.bouncycastle.asn1.x500.X500Name;
import org.jspecify.annotations.Nullable;

/**
 * A kube-apiserver and the cluster that stores its objects, with mutual TLS on all connections. All processes run in a
 * {@link LoopbackNamespace}, so tests reach them through {@link #api} and {@link #etcdctl}. If kube-apiserver is not on
 * the PATH, the test is skipped with a message. Confined to one thread.
 */
public final class ControlPlane implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    /** Free in a new namespace. */
    private static final int API_PORT = 6443;

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int LOG_CHARACTERS_MAX = 10_000;

    private final Path directory;
    private final LoopbackNamespace namespace;
    private final ProcessCluster cluster;
    private @Nullable Process apiServer;

    private ControlPlane(Path directory, LoopbackNamespace namespace, List<Path> servers) {
        this.directory = directory;
        this.namespace = namespace;
        Consumer<ServerProcess> setup =
                member -> member.through(namespace.command().toArray(String[]::new))
                        .withPeerTls(tlsFlags("--peer-"))
                        .withClientTls(tlsFlags("--"));
        this.cluster = ProcessCluster.unstarted(directory, List.of(), setup, servers.toArray(Path[]::new));
    }

    /**
     * Starts a member of each of the given servers and then kube-apiserver, and returns when that is ready.
     *
     * @param flags additional flags for kube-apiserver
     */
    public static ControlPlane start(Path directory, List<Path> servers, String... flags) throws IOException {
        Path program = Programs.installed("kube-apiserver", "conda-forge's kubernetes-server");
        ControlPlane plane = new ControlPlane(directory, LoopbackNamespace.create(), servers);
        try {
            plane.writeCertificates();
            Parallel.forEach(plane.members(), ServerProcess::start);
            plane.startApiServer(program, flags);
            return plane;
        } catch (IOException | RuntimeException | AssertionError e) {
            plane.close();
            throw e;
        }
    }

    /** As with kubeadm, the members and the API server have separate authorities. */
    private void writeCertificates() throws IOException {
        Authority storage = new Authority("etcd-ca");
        storage.write(directory.resolve("etcd-ca.crt"));
        write("member", storage.issue("RSA", Authority.Use.ANY, "member", HOST));
        write("etcd-client", storage.issue("RSA", Authority.Use.CLIENT, "kube-apiserver-etcd-client"));
        Authority kubernetes = new Authority("kubernetes");
        kubernetes.write(directory.resolve("ca.crt"));
        write("apiserver", kubernetes.server("EC", HOST));
        write("admin", kubernetes.client(new X500Name("O=system:masters,CN=admin")));
        write("accounts", kubernetes.issue("RSA", Authority.Use.ANY, "accounts"));
    }

    private void write(String name, Authority.Issued issued) throws IOException {
        Authority.write(issued, directory.resolve(name + ".crt"), directory.resolve(name + ".key"));
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    private List<String> tlsFlags(String port) {
        return List.of(
                port + "cert-file=" + file("member.crt"),
                port + "key-file=" + file("member.key"),
                port + "trusted-ca-file=" + file("etcd-ca.crt"),
                port + "client-cert-auth");
    }

    private void startApiServer(Path program, String... flags) throws IOException {
        List<String> command = namespace.command(
                program.toString(),
                "--etcd-servers="
                        + members().stream().map(ServerProcess::clientUrl).collect(joining(",")),
                "--etcd-cafile=" + file("etcd-ca.crt"),
                "--etcd-certfile=" + file("etcd-client.crt"),
                "--etcd-keyfile=" + file("etcd-client.key"),
                "--bind-address=" + HOST,
                "--advertise-address=" + HOST,
                "--secure-port=" + API_PORT,
                // The reconcilers refuse to publish a loopback address.
                "--endpoint-reconciler-type=none",
                "--tls-cert-file=" + file("apiserver.crt"),
                "--tls-private-key-file=" + file("apiserver.key"),
                "--client-ca-file=" + file("ca.crt"),
                "--authorization-mode=RBAC",
                "--service-account-issuer=https://" + HOST + ":" + API_PORT,
                "--service-account-key-file=" + file("accounts.crt"),
                "--service-account-signing-key-file=" + file("accounts.key"),
                "--service-cluster-ip-range=10.96.0.0/24");
        command.addAll(List.of(flags));
        apiServer = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(new File(file("kube-apiserver.log")))
                .start();
        awaitReady();
    }

    public ApiClient api() {
        return new ApiClient(
                namespace.command(
                        "curl",
                        "--disable",
                        "--cacert",
                        file("ca.crt"),
                        "--cert",
                        file("admin.crt"),
                        "--key",
                        file("admin.key")),
                "https://" + HOST + ":" + API_PORT);
    }

    /** The members, which a test may stop and start. */
    public List<ServerProcess> members() {
        return cluster.members();
    }

    /** Runs etcdctl against a member, with the certificate of the API server. */
    public Command.Result etcdctl(ServerProcess member, String... arguments) {
        List<String> command = namespace.command(
                Programs.real("etcdctl").toString(),
                "--endpoints=" + member.clientUrl(),
                "--dial-timeout=20s",
                "--command-timeout=20s",
                "--cacert=" + file("etcd-ca.crt"),
                "--cert=" + file("etcd-client.crt"),
                "--key=" + file("etcd-client.key"));
        command.addAll(List.of(arguments));
        return Command.run(command, LIMIT);
    }

    /** Adds a read-only replica of Cairn that writes backups, and returns the flag that names them. */
    public String addReplica() throws IOException {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        ServerProcess replica = cluster.member(cluster.prepare(Programs.ours()));
        String settings = etcdutl(
                        "member", "add", "--name=replica", "--initial-advertise-peer-urls=" + replica.peerUrl())
                .success();
        replica.withFlags(
                        "--name=replica",
                        "--initial-cluster=" + settings.split("\"", -1)[1],
                        "--replica",
                        "--read-only",
                        "--backup-dir=" + backups)
                .start();
        replica.await("a full backup", LIMIT, () -> replica.log().contains("took full backup"));
        return "--backups=" + backups;
    }

    /** Runs Cairn's tool against the first member, with the certificate of the API server. */
    public Command.Result etcdutl(String... arguments) {
        List<String> command =
                namespace.command(Programs.ours().resolveSibling("etcdutl").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "--endpoints=" + cluster.member(0).clientUrl(),
                "--cacert=" + file("etcd-ca.crt"),
                "--cert=" + file("etcd-client.crt"),
                "--key=" + file("etcd-client.key")));
        return Command.run(command, LIMIT);
    }

    /** Waits until a running member says that it leads. */
    public ServerProcess awaitLeader() {
        List<ServerProcess> leaders = new ArrayList<>();
        awaitThat(
                "a leader",
                () -> leaders.addAll(members().stream()
                        .filter(member -> member.isRunning() && leads(member))
                        .toList()));
        return leaders.get(0);
    }

    private boolean leads(ServerProcess member) {
        JsonObject status = JsonParser.parseString(etcdctl(member, "endpoint", "status", "--write-out=json")
                        .success())
                .getAsJsonArray()
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("Status");
        return status.has("leader")
                && status.get("leader")
                        .getAsString()
                        .equals(status.getAsJsonObject("header")
                                .get("member_id")
                                .getAsString());
    }

    /** Waits until the API server is ready, which includes its checks of the storage. */
    public void awaitReady() {
        awaitThat("kube-apiserver is ready", () -> api().get("/readyz").status() == 200);
    }

    /** Waits until the condition holds. Fails with the log of the API server, and at once if that has ended. */
    public void awaitThat(String what, Callable<Boolean> condition) {
        Process process = Objects.requireNonNull(apiServer);
        try {
            await(what)
                    .atMost(LIMIT)
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(250))
                    .until(() -> !process.isAlive() || condition.call());
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("Not within " + LIMIT + ": " + what + "\n" + logTail(), e);
        }
        if (!process.isAlive()) {
            throw new AssertionError("kube-apiserver has ended with code " + process.exitValue() + "\n" + logTail());
        }
    }

    private String logTail() {
        try {
            String log = Files.readString(directory.resolve("kube-apiserver.log"));
            return "--- log of kube-apiserver\n" + log.substring(Math.max(0, log.length() - LOG_CHARACTERS_MAX));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        if (apiServer != null) {
            apiServer.destroyForcibly().onExit().join();
        }
        cluster.close();
        namespace.close();
    }
}
