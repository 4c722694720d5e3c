package dev.cairn.server;

import dev.cairn.cluster.peer.PeerPort;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.api.RequestText;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.telemetry.logging.StartConfigurator;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import dev.cairn.transport.tls.TrainingCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * The program from which {@code bin/etcd} records the class cache. It runs two members that found a cluster, without
 * and with mutual TLS. Then a member is founded alone, stops, is started again by {@link Main}, and answers typical
 * calls. The cache contains the classes for all of this.
 */
public final class TrainingRun {
    /** Generous, because the run may have the lowest priority on a busy machine. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    private static final int PAIR_SECONDS_MAX = 20;

    private TrainingRun() {}

    /** @param arguments a temporary directory */
    public static void main(String[] arguments) throws Exception {
        StartConfigurator.ownProcess();
        // The threads of the members would keep the process running after a failure.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        CompletableFuture.delayedExecutor(LIMIT.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> Runtime.getRuntime().halt(1));
        Path directory = Path.of(arguments[0]);
        for (String scheme : List.of("http", "https")) {
            try {
                foundPair(directory.resolve(scheme), scheme, scheme.equals("https") ? mutualTls(directory) : List.of());
            } catch (Exception e) {
                // A port was taken, or the machine is busy. The cache is useful without the classes for peer traffic.
            }
        }
        // Loads the classes for log lines about slow requests, because the first requests of a member are slow.
        RequestText.of(InternalRaftRequest.getDefaultInstance());
        restartAndCall(directory.resolve("single"));
        System.exit(0);
    }

    private static void restartAndCall(Path directory) throws Exception {
        String peerUrl = "http://127.0.0.1:0";
        String clientUrls = "http://127.0.0.1:0,https://127.0.0.1:0";
        List<String> flags = List.of(
                "--name=training",
                "--data-dir=" + directory,
                "--snapshot-count=2",
                "--auto-tls",
                "--listen-client-urls=" + clientUrls,
                "--advertise-client-urls=" + clientUrls,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=training=" + peerUrl);
        ServerConfig config = ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
        foundAndEnd(config);
        new Thread(new FutureTask<>(() -> {
                    Main.main(flags.toArray(String[]::new));
                    return null;
                }))
                .start();
        List<SocketAddress> addresses = Main.SERVING.join().clientAddresses();
        for (int i = 0; i < addresses.size(); i++) {
            ClassCacheWarmup.call(
                    addresses.get(i), config.listenClientUrls().get(i).tls());
        }
    }

    private static List<String> mutualTls(Path directory) throws Exception {
        TrainingCertificates files = TrainingCertificates.create(directory);
        return List.of(
                "--peer-client-cert-auth",
                "--peer-trusted-ca-file=" + files.authority(),
                "--peer-cert-file=" + files.certificate(),
                "--peer-key-file=" + files.key());
    }

    /** Loads the classes for communication between members. */
    private static void foundPair(Path directory, String scheme, List<String> tlsFlags) throws Exception {
        List<String> urls = List.of(scheme + freeAddress(), scheme + freeAddress());
        EventLoops loops = EventLoops.open();
        List<CompletableFuture<EtcdServer>> members = new ArrayList<>();
        List<PeerPort> ports = new ArrayList<>();
        for (String url : urls) {
            String name = "m" + members.size();
            List<String> arguments = new ArrayList<>(tlsFlags);
            Collections.addAll(
                    arguments,
                    "--name=" + name,
                    "--data-dir=" + directory.resolve(name),
                    "--listen-peer-urls=" + url,
                    "--initial-advertise-peer-urls=" + url,
                    "--initial-cluster=m0=" + urls.get(0) + ",m1=" + urls.get(1));
            ServerConfig config = ((Outcome.Start) CommandLine.read(arguments, Map.of())).config();
            PeerTls tls = PeerTls.of(config);
            CompletableFuture<EtcdServer> member = new CompletableFuture<>();
            PeerPort port = PeerPort.bind(
                    config,
                    loops,
                    tls.listeners(),
                    () -> member.join().peerContent(),
                    () -> member.join().newRaftHandler());
            ports.add(port);
            members.add(member);
            // Both members start in parallel, because each waits for the other.
            Thread founder = new Thread(() -> {
                try {
                    member.complete(open(config, loops, tls));
                    port.serve();
                } catch (Exception e) {
                    member.completeExceptionally(e);
                }
            });
            founder.start();
        }
        for (CompletableFuture<EtcdServer> member : members) {
            member.join().published().get(PAIR_SECONDS_MAX, TimeUnit.SECONDS);
        }
        for (int i = 0; i < members.size(); i++) {
            ports.get(i).stop(Duration.ZERO);
            members.get(i).join().close();
        }
        loops.close();
    }

    /** The port may be taken before it is used, which is acceptable here because the cache can do without this part. */
    private static String freeAddress() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return "://127.0.0.1:" + socket.getLocalPort();
        }
    }

    private static EtcdServer open(ServerConfig config, EventLoops loops, PeerTls tls) throws Exception {
        return new EtcdServer(
                config,
                new Metrics(),
                tls,
                MemberHost.ofProcess(
                        config, loops, (thread, failure) -> Runtime.getRuntime().halt(1)));
    }

    private static void foundAndEnd(ServerConfig config) throws Exception {
        EventLoops loops = EventLoops.open();
        EtcdServer server = open(config, loops, PeerTls.of(config));
        server.published().join();
        server.close();
        loops.close();
    }
}
