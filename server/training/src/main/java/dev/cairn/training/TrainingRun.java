package dev.cairn.training;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.member.entry.RequestText;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.server.Main;
import dev.cairn.telemetry.logging.StartConfigurator;
import dev.cairn.transport.eventloop.EventLoops;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * The program from which {@code bin/etcd} records the class cache. After {@link TrainingCluster}, a member is
 * bootstrapped alone, stops, is started again by {@link Main}, and answers typical calls. The cache contains the
 * classes for all of this.
 */
public final class TrainingRun {
    /** Generous, because the run may have the lowest priority on a busy machine. */
    private static final Duration LIMIT = Duration.ofMinutes(10);

    private TrainingRun() {}

    /** @param arguments a temporary directory */
    public static void main(String[] arguments) throws Exception {
        StartConfigurator.ownProcess();
        ProcessTls.claimServerProcess();
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> fail(thread.getName(), failure));
        CompletableFuture.delayedExecutor(LIMIT.toSeconds(), TimeUnit.SECONDS)
                .execute(() -> Runtime.getRuntime().halt(1));
        Path directory = Path.of(arguments[0]);
        EventLoops loops = EventLoops.open();
        try {
            new TrainingCluster(directory, TrainingCertificates.create(directory), loops).run();
        } catch (Exception e) {
            // A port was taken, or the machine is busy. The cache is useful without the rest of this part.
            // bin/etcd passes this line on.
            System.err.println("the training cluster failed: " + e);
        }
        // Loads the classes for log lines about slow requests, because the first requests of a member are slow.
        RequestText.of(InternalRaftRequest.getDefaultInstance());
        restartAndCall(directory.resolve("single"), loops);
        System.exit(0);
    }

    private static void restartAndCall(Path directory, EventLoops loops) throws Exception {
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
        ServerConfig config = configOf(flags);
        TrainingCluster.serve(config, loops).stop();
        new Thread(new FutureTask<>(() -> {
                    Main.main(flags.toArray(String[]::new));
                    return null;
                }))
                .start();
        List<SocketAddress> addresses = Main.awaitServing().clientAddresses();
        for (int i = 0; i < addresses.size(); i++) {
            FirstCalls.call(addresses.get(i), config.listenClientUrls().get(i).tls());
        }
    }

    static ServerConfig configOf(List<String> flags) {
        return ((Outcome.Start) CommandLine.read(flags, Map.of())).config();
    }

    /** Exits at once, because the threads of the members would keep the process running. */
    static void fail(String thread, Throwable failure) {
        System.err.println("the training run failed in thread " + thread);
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
