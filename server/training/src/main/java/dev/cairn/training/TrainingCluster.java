package dev.cairn.training;

import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.server.ListeningMember;
import dev.cairn.server.MemberHost;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * The part of {@link TrainingRun} that is like production: three members with mutual TLS get Kubernetes' load, and one
 * of them restarts and catches up. The class cache records which methods were compiled meanwhile. Used by one thread.
 */
final class TrainingCluster {
    /** For each of three clients. Enough that the methods on the path of an update are compiled. */
    private static final int UPDATES = 300;

    private static final int START_SECONDS_MAX = 60;

    private final Path directory;
    private final TrainingCertificates files;
    private final EventLoops loops;
    private final List<String> peerUrls = List.of(freeUrl(), freeUrl(), freeUrl());

    TrainingCluster(Path directory, TrainingCertificates files, EventLoops loops) throws IOException {
        this.directory = directory;
        this.files = files;
        this.loops = loops;
    }

    /** After a failure, members may run until the process exits. */
    void run() throws Exception {
        List<ListeningMember> members = new ArrayList<>();
        // In parallel, because initial members wait for each other.
        for (Future<ListeningMember> initialMember : List.of(start(0), start(1), start(2))) {
            members.add(initialMember.get());
        }
        load(members.get(0), "/bootstrapped");
        members.get(2).stop();
        load(members.get(1), "/stopped");
        members.set(2, start(2).get());
        load(members.get(2), "/restarted");
        members.forEach(member -> member.server().transferLeadership());
        for (ListeningMember member : members) {
            member.disconnect();
            member.server().close();
        }
    }

    private Future<ListeningMember> start(int index) {
        List<String> flags = new ArrayList<>(List.of(
                "--name=m" + index,
                "--data-dir=" + directory.resolve("m" + index),
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0",
                "--listen-peer-urls=" + peerUrls.get(index),
                "--initial-advertise-peer-urls=" + peerUrls.get(index),
                "--initial-cluster=m0=%s,m1=%s,m2=%s".formatted(peerUrls.toArray()),
                // On a busy machine, an election would fail the calls of the load.
                "--election-timeout=5000",
                // The disk may be that of a member that serves.
                "--unsafe-no-fsync"));
        for (String prefix : List.of("--", "--peer-")) {
            flags.add(prefix + "client-cert-auth");
            flags.add(prefix + "trusted-ca-file=" + files.authority());
            flags.add(prefix + "cert-file=" + files.certificate());
            flags.add(prefix + "key-file=" + files.key());
        }
        FutureTask<ListeningMember> started = new FutureTask<>(() -> serve(TrainingRun.configOf(flags), loops));
        new Thread(started).start();
        return started;
    }

    /** Starts a member, and returns when it serves clients. */
    static ListeningMember serve(ServerConfig config, EventLoops loops) throws Exception {
        MemberHost host = MemberHost.ofProcess(config, loops, TrainingRun::fail);
        ListeningMember member = ListeningMember.start(config, new Metrics(), host);
        member.servePeers();
        member.server().published().get(START_SECONDS_MAX, TimeUnit.SECONDS);
        member.serveClients();
        return member;
    }

    private void load(ListeningMember member, String prefix) throws Exception {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        member.clientAddresses().get(0))
                .sslContext(DialTls.builder()
                        .identity(TlsPath.of("cert", files.certificate()), TlsPath.of("key", files.key()))
                        .authorities(TlsPath.of("cacert", files.authority()))
                        .build()
                        .forRpc())
                .overrideAuthority("127.0.0.1")
                .build();
        try {
            TrainingLoad.send(channel, prefix, UPDATES);
        } finally {
            channel.shutdownNow();
        }
    }

    /** The port may be taken before it is used. The cache then lacks this part of the run. */
    private static String freeUrl() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "https://127.0.0.1:" + socket.getLocalPort();
        }
    }
}
