package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.process.DeclaredCores;
import dev.cairn.it.process.Network;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.tls.Authority;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * The three processes, each on a machine of its own, and a connection to each. Only the connections are thread-safe.
 */
final class Members implements AutoCloseable {
    static final int COUNT = 3;

    /** No fault lasts nearly this long, so a call without an answer by then hangs. */
    static final Duration LIMIT = Duration.ofSeconds(90);

    final Network network;
    final Path backups;

    private final List<ServerProcess> processes = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final ChannelCredentials credentials;

    Members(Network network, Path directory, DeclaredCores cores) throws IOException {
        this.network = network;
        backups = Files.createDirectory(directory.resolve("backups"));
        Authority authority = new Authority("soak");
        Path ca = directory.resolve("ca.crt");
        Path certificate = directory.resolve("member.crt");
        Path key = directory.resolve("member.key");
        authority.write(ca);
        Path clientCertificate = directory.resolve("client.crt");
        Path clientKey = directory.resolve("client.key");
        String[] hosts = IntStream.range(0, COUNT).mapToObj(network::host).toArray(String[]::new);
        Authority.write(authority.server("EC", hosts), certificate, key);
        Authority.write(authority.client("soak", hosts), clientCertificate, clientKey);
        credentials = TlsChannelCredentials.newBuilder()
                .trustManager(ca.toFile())
                .keyManager(clientCertificate.toFile(), clientKey.toFile())
                .build();
        List<String> tls = new ArrayList<>();
        tls.addAll(List.of("--peer-client-cert-file=" + clientCertificate, "--peer-client-key-file=" + clientKey));
        for (String port : List.of("--", "--peer-")) {
            tls.addAll(List.of(
                    port + "cert-file=" + certificate,
                    port + "key-file=" + key,
                    port + "trusted-ca-file=" + ca,
                    port + "client-cert-auth"));
        }
        List<String> cluster = new ArrayList<>();
        for (int i = 0; i < COUNT; i++) {
            ServerProcess process = ServerProcess.prepare(Programs.ours(), directory.resolve("m" + i))
                    .withPeerTls(tls)
                    .withVariables(Map.of("CAIRN_PROFILE", "", "CAIRN_JAVA_OPTS", cores.javaOption()))
                    .on(network, i)
                    .reserve();
            processes.add(process);
            cluster.add("m" + i + "=" + process.peerUrl());
        }
        for (int i = 0; i < COUNT; i++) {
            ServerProcess process = processes.get(i);
            process.withFlags(
                    "--name=m" + i,
                    "--initial-cluster=" + String.join(",", cluster),
                    "--listen-client-urls=https://" + process.target(),
                    "--advertise-client-urls=https://" + process.target(),
                    // A member that was away for some seconds needs a snapshot.
                    "--snapshot-count=1000",
                    "--snapshot-catchup-entries=200",
                    "--backup-dir=" + backups,
                    "--backup-interval=15s",
                    "--backup-retention=2",
                    "--backup-archive",
                    "--auto-repair",
                    "--repair-empty-data-dir",
                    "--scrub-interval=5s",
                    "--compact-hash-check-time=5s");
            connect(i);
        }
    }

    void start() {
        processes.stream()
                .map(process -> CompletableFuture.runAsync(process::start, task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    ServerProcess process(int member) {
        return processes.get(member);
    }

    /** The shared connection to a member. */
    ManagedChannel channel(int member) {
        return channels.get(member);
    }

    /** Opens another connection, which is closed with this object. */
    ManagedChannel connect(int member) {
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        processes.get(member).target(), credentials)
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        channels.add(channel);
        return channel;
    }

    /** Whether a member has the unfinished copy of a defragmentation. Any thread. */
    boolean isCopying() {
        return processes.stream()
                .anyMatch(process -> Files.exists(process.dataDirectory().resolve("member/lmdb/defragment.tmp")));
    }

    void checkRunning() {
        processes.forEach(process -> assertThat(process.isRunning())
                .as(() -> "a member has ended\n" + process.logTail())
                .isTrue());
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
        processes.forEach(ServerProcess::close);
    }
}
