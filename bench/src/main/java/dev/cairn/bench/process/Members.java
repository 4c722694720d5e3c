package dev.cairn.bench.process;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.StatusResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * The servers of one run: a single member, or three members of one cluster. They use new directories, which are deleted
 * on close.
 */
public final class Members implements Channels, AutoCloseable {
    private static final int LARGEST_ANSWER_BYTES = 512 << 20;
    private static final int STATUS_LIMIT_SECONDS = 2;
    private static final long ADD_PAUSE_MILLIS = 500;
    private static final long POLL_MILLIS = 50;
    private static final ByteString PROBED_KEY = ByteString.copyFromUtf8("health");

    private final Setting setting;
    private final Certificates certificates;
    private final Path directory;
    private final List<Server> all = new ArrayList<>();
    private final List<CpuLimit> limits = new ArrayList<>();
    private final @Nullable SslContext tls;
    private String initialCluster = "";
    private double startMillis;

    private Members(Setting setting, Path fixtures, Path directory) throws IOException {
        this.setting = setting;
        certificates = new Certificates(setting, fixtures);
        this.directory = directory;
        tls = certificates.clientContext();
    }

    /**
     * Returns when all members serve.
     *
     * @param scratch the parent of the members' directories
     */
    public static Members start(Setting setting, Path binary, Programs programs, Path scratch) throws IOException {
        Members members = new Members(setting, programs.fixtures(), Files.createTempDirectory(scratch, "members-"));
        try {
            members.start(binary, programs);
        } catch (IOException | RuntimeException e) {
            members.close();
            throw e;
        }
        return members;
    }

    private void start(Path binary, Programs programs) throws IOException {
        List<Ports> ports = Ports.free(setting);
        StringBuilder cluster = new StringBuilder();
        for (int i = 0; i < ports.size(); i++) {
            cluster.append(i == 0 ? "" : ",")
                    .append("m")
                    .append(i)
                    .append('=')
                    .append(ports.get(i).peerUrl());
        }
        initialCluster = cluster.toString();
        List<String> further = certificates.serverFlags();
        for (int i = 0; i < ports.size(); i++) {
            String name = "m" + i;
            all.add(new Server(setting, binary, directory.resolve(name), name, ports.get(i), initialCluster, further));
            if (setting == Setting.DEPLOYED) {
                all.get(i)
                        .runUnder(List.of(
                                programs.delay().toString(),
                                "-sync=" + Setting.SYNC_MILLIS + "ms",
                                "-trip=" + Setting.TRIP_MILLIS + "ms",
                                "-from=" + URI.create(ports.get(i).peerUrl()).getAuthority(),
                                "-to=" + ports.get(i).peerListener()));
            }
        }
        for (Server server : all) {
            if (setting.isKubernetes()) {
                server.logQuietly(collectorLog(), () -> serves(server));
            }
            if (setting == Setting.KUBERNETES_LIMITED_CPU) {
                String name = "cairn-bench-" + directory.getFileName() + "-" + limits.size();
                CpuLimit limit = CpuLimit.create(CpuLimit.CGROUPS, name, Setting.MILLICORES);
                limits.add(limit);
                server.runUnder(limit.commandPrefix());
            }
        }
        launchAll();
        if (all.size() > 1) {
            awaitAgreement();
        }
    }

    private void launchAll() throws IOException {
        for (Server server : all) {
            server.launch();
        }
        for (Server server : all) {
            startMillis = Math.max(startMillis, server.awaitReady());
        }
    }

    /** Stops all members at once with SIGTERM, starts them again, and returns when they serve. */
    public void restartTogether() throws IOException {
        all.forEach(Server::terminate);
        for (Server server : all) {
            server.awaitEnd();
        }
        launchAll();
    }

    /** For clients of the JSON gateway. No two factories share a connection or a TLS session. */
    public SSLSocketFactory newSocketFactory() throws IOException {
        return certificates.newSocketFactory();
    }

    /** Adds a replica and returns when it serves. It is not one of {@link #all}; the caller must close it. */
    public Server addReplica(Path binary) throws IOException {
        Server replica = addLearner(binary, "--replica");
        replica.start();
        return replica;
    }

    /** Adds a learner, and does not start it. It is not one of {@link #all}; the caller must {@link #dismiss} it. */
    public Server addLearner(Path binary) throws IOException {
        Server learner = addLearner(binary, "--initial-cluster-state=existing");
        learner.logQuietly(collectorLog(), () -> serves(learner));
        return learner;
    }

    private Server addLearner(Path binary, String flag) throws IOException {
        Ports ports = Ports.free(setting).getFirst();
        MemberAddRequest add = MemberAddRequest.newBuilder()
                .addPeerURLs(ports.peerUrl())
                .setIsLearner(true)
                .build();
        ManagedChannel channel = open(first());
        try {
            Waiting.until("the cluster to accept a learner", ADD_PAUSE_MILLIS, () -> {
                try {
                    return ClusterGrpc.newBlockingStub(channel).memberAdd(add).hasMember();
                } catch (StatusRuntimeException notConnectedLongEnough) {
                    return false;
                }
            });
        } finally {
            channel.shutdownNow();
        }
        List<String> further = new ArrayList<>(certificates.serverFlags());
        further.add(flag);
        String cluster = initialCluster + ",learner=" + ports.peerUrl();
        return new Server(setting, binary, directory.resolve("learner"), "learner", ports, cluster, further);
    }

    /** A cluster of one with the same certificates, which is not started. The caller must {@link #dismiss} it. */
    public Server separate(Path binary) {
        Ports ports = Ports.free(setting).getFirst();
        String cluster = "other=" + ports.peerUrl();
        Server server = new Server(setting, binary, file("other"), "other", ports, cluster, certificates.serverFlags());
        server.logQuietly(collectorLog(), () -> serves(server));
        return server;
    }

    /** A path beside the data directories. */
    public Path file(String name) {
        return directory.resolve(name);
    }

    /** Starts a learner, and returns when it reads at the revision that the cluster had before. */
    public void startAndCatchUp(Server learner) throws IOException {
        ManagedChannel channel = open(first());
        try {
            KVGrpc.KVBlockingStub cluster = KVGrpc.newBlockingStub(channel);
            PutRequest put = PutRequest.newBuilder().setKey(PROBED_KEY).build();
            // A new member of etcd serves only after an entry has followed its snapshot.
            startUntil(learner, cluster.put(put).getHeader().getRevision(), () -> cluster.put(put));
        } finally {
            channel.shutdownNow();
        }
    }

    /** Starts a server, and returns when it reads. */
    public void startUntilServing(Server server) throws IOException {
        startUntil(server, 1, () -> {});
    }

    /** Polls on one connection, because a handshake for each attempt would slow the server down. */
    private void startUntil(Server server, long revision, Runnable meanwhile) throws IOException {
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(PROBED_KEY)
                .setSerializable(true)
                .build();
        ManagedChannel channel = open(server);
        server.launch();
        try {
            server.awaitAnswer(POLL_MILLIS, () -> {
                meanwhile.run();
                channel.resetConnectBackoff();
                try {
                    var stub = KVGrpc.newBlockingStub(channel).withDeadlineAfter(POLL_MILLIS, TimeUnit.MILLISECONDS);
                    return stub.range(read).getHeader().getRevision() >= revision;
                } catch (StatusRuntimeException notYet) {
                    return false;
                }
            });
        } finally {
            channel.shutdownNow();
        }
    }

    /** Kills a server that is not one of {@link #all}, deletes its data, and removes all learners. */
    public void dismiss(Server server) throws IOException {
        server.discard();
        server.deleteData();
        ManagedChannel channel = open(first());
        try {
            ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(channel);
            cluster.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
                    .filter(Member::getIsLearner)
                    .forEach(learner -> cluster.memberRemove(MemberRemoveRequest.newBuilder()
                            .setID(learner.getID())
                            .build()));
        } finally {
            channel.shutdownNow();
        }
    }

    /** Whether the server answers a linearizable read. */
    private boolean serves(Server server) {
        ManagedChannel channel = open(server);
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(STATUS_LIMIT_SECONDS, TimeUnit.SECONDS)
                    .range(RangeRequest.newBuilder().setKey(PROBED_KEY).build())
                    .hasHeader();
        } catch (StatusRuntimeException notYet) {
            return false;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Only the members of the Kubernetes settings write it. */
    public CollectorLog collectorLog() {
        return new CollectorLog(directory);
    }

    public List<Server> all() {
        return List.copyOf(all);
    }

    /** The only member, or one of three. */
    public Server first() {
        return all.getFirst();
    }

    /** The time from the start of the process until it serves; with three members, the longest one. */
    public double startMillis() {
        return startMillis;
    }

    /** The arguments with which etcd's tools connect to the members. */
    public List<String> reach() {
        String scheme = tls == null ? "" : "https://";
        List<String> arguments = new ArrayList<>();
        arguments.add("--endpoints="
                + all.stream().map(server -> scheme + server.target()).collect(Collectors.joining(",")));
        arguments.addAll(certificates.clientFlags());
        return arguments;
    }

    @Override
    public ManagedChannel open(int number) {
        return open(all.get(number % all.size()));
    }

    /** Opens a channel to this server; the caller must shut it down. */
    public ManagedChannel open(Server server) {
        return builder(server).build();
    }

    /** Connections whose streams buffer at most this many unread bytes. */
    public Channels withWindow(int bytes) {
        return number ->
                builder(all.get(number % all.size())).flowControlWindow(bytes).build();
    }

    private NettyChannelBuilder builder(Server server) {
        NettyChannelBuilder builder =
                NettyChannelBuilder.forTarget(server.target()).maxInboundMessageSize(LARGEST_ANSWER_BYTES);
        return tls == null ? builder.usePlaintext() : builder.sslContext(tls);
    }

    /** Total of all members, like the other amounts below. */
    public double cpuSeconds() throws IOException {
        return sum(Usage::cpuSeconds);
    }

    /** Bytes written by all processes to the disk that the members share; NaN if it is not a disk. */
    public double bytesWritten() throws IOException {
        return Disk.of(directory).bytesWritten();
    }

    public double residentMebibytes() throws IOException {
        return sum(Usage::residentMebibytes);
    }

    public double anonymousMebibytes() throws IOException {
        return sum(Usage::anonymousMebibytes);
    }

    private interface Amount {
        double of(Usage usage) throws IOException;
    }

    private double sum(Amount amount) throws IOException {
        double sum = 0;
        for (Server server : all) {
            sum += amount.of(server.usage());
        }
        return sum;
    }

    /** The leader; all members must agree on it. */
    public Server leader() throws IOException {
        for (Server server : all) {
            StatusResponse status = status(server);
            if (status.getHeader().getMemberId() == status.getLeader()) {
                return server;
            }
        }
        throw new IOException("no leader");
    }

    /**
     * Returns when all members report the same leader and have applied the highest index that any of them has written.
     */
    public void awaitAgreement() throws IOException {
        Waiting.until("all members to agree on leader and applied index", this::agree);
    }

    private boolean agree() {
        long leader = 0;
        long applied = Long.MAX_VALUE;
        long written = 0;
        for (Server server : all) {
            try {
                StatusResponse status = status(server);
                if (status.getLeader() == 0 || leader != 0 && status.getLeader() != leader) {
                    return false;
                }
                leader = status.getLeader();
                applied = Math.min(applied, status.getRaftAppliedIndex());
                written = Math.max(written, status.getRaftIndex());
            } catch (StatusRuntimeException notYet) {
                return false;
            }
        }
        return applied >= written;
    }

    /** @throws StatusRuntimeException if the server does not answer */
    public StatusResponse status(Server server) {
        ManagedChannel channel = open(server);
        try {
            return MaintenanceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(STATUS_LIMIT_SECONDS, TimeUnit.SECONDS)
                    .status(StatusRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    @Override
    public void close() throws IOException {
        // The data is of no further use, and the last members of a cluster take seconds to stop gracefully.
        for (Server server : all) {
            server.discard();
        }
        for (CpuLimit limit : limits) {
            limit.close();
        }
        Directories.remove(directory);
    }
}
