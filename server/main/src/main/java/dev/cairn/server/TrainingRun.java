package dev.cairn.server;

import dev.cairn.cluster.peer.PeerPort;
import dev.cairn.config.CommandLine;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.member.api.RequestText;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.telemetry.logging.StartConfigurator;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.net.EventLoops;
import dev.cairn.transport.tls.PeerTls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The program from which {@code bin/etcd} records the class cache. It runs two members that found a cluster, then a
 * member that is founded alone, stops, and is started again like {@link Main} does, so that the cache contains the
 * classes for all of this. Use it only with a temporary data directory.
 */
public final class TrainingRun {
    private static final int PAIR_SECONDS_MAX = 20;

    private TrainingRun() {}

    /** @param arguments the flags of a server that founds a cluster */
    public static void main(String[] arguments) throws Exception {
        StartConfigurator.ownProcess();
        if (CommandLine.read(List.of(arguments), System.getenv()) instanceof Outcome.Start start) {
            boolean tls = start.config().listenPeerUrls().stream().anyMatch(EtcdUrl::tls);
            try {
                foundPair(start.config().dataDir().resolveSibling("pair"), tls ? "https" : "http");
            } catch (Exception e) {
                // A port was taken, or the machine is busy. The cache is still useful without the classes for peer
                // traffic.
            }
            foundAndEnd(start.config());
            // Loads the classes for log lines about slow requests, because the first requests of a member are slow.
            RequestText.of(InternalRaftRequest.getDefaultInstance());
        }
        Main.main(arguments);
    }

    /** Loads the classes for communication between members. */
    private static void foundPair(Path directory, String scheme) throws Exception {
        List<String> urls = List.of(scheme + freeAddress(), scheme + freeAddress());
        EventLoops loops = EventLoops.open();
        List<CompletableFuture<EtcdServer>> members = new ArrayList<>();
        List<PeerPort> ports = new ArrayList<>();
        for (String url : urls) {
            String name = "m" + members.size();
            List<String> arguments = List.of(
                    "--name=" + name,
                    "--data-dir=" + directory.resolve(name),
                    "--peer-auto-tls=" + scheme.equals("https"),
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
                    () -> PeerPortHandlers.of(member.join()),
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
