package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: {@code etcdutl doctor} names operators' mistakes after which all members run, and invents none. */
@Timeout(300)
class DoctorIncidentsTest {
    @TempDir
    Path directory;

    private static String doctor(ProcessCluster cluster) {
        return Etcdutl.ours("doctor", "--endpoints=" + String.join(",", cluster.targets()))
                .out();
    }

    /** The members never have a quorum, so the doctor must also ask them before they serve. */
    @Test
    @Tag("long")
    @Tag("faults")
    void shouldNameACertificateThatWasCopiedToAllMembers() throws IOException {
        Authority authority = new Authority();
        authority.write(directory.resolve("ca"));
        Authority.write(authority.issue("m0", "127.0.0.2"), directory.resolve("cert"), directory.resolve("key"));
        List<String> peers = List.of("https://127.0.0.2:" + Ports.next(), "https://127.0.0.3:" + Ports.next());
        List<String> clients = List.of("https://127.0.0.2:" + Ports.next(), "https://127.0.0.3:" + Ports.next());
        List<Command> members = List.of(start(0, peers, clients), start(1, peers, clients));
        try {
            await().atMost(LIMIT.multipliedBy(2))
                    .untilAsserted(() -> assertThat(doctorWithTls("--endpoints=" + String.join(",", clients)))
                            .contains("[refused-certificate]", "serves no clients yet", "not valid for 127.0.0.3")
                            .doesNotContain("[member-down]", "replace"));
            await("the member whose own certificate is refused")
                    .atMost(LIMIT)
                    .untilAsserted(() -> assertThat(
                                    doctorWithTls("--endpoints=" + clients.get(1), "--insecure-skip-tls-verify"))
                            .contains("[refused-certificate]")
                            .doesNotContain("[member-down]"));
        } finally {
            members.forEach(Command::kill);
        }
    }

    private String doctorWithTls(String... flags) {
        Stream<String> command = Stream.of(
                "doctor",
                "--cacert=" + directory.resolve("ca"),
                "--cert=" + directory.resolve("cert"),
                "--key=" + directory.resolve("key"));
        return Etcdutl.ours(Stream.concat(command, Stream.of(flags)).toArray(String[]::new))
                .out();
    }

    private Command start(int member, List<String> peers, List<String> clients) {
        List<String> command = new ArrayList<>(List.of(
                ours().toString(),
                "--name=m" + member,
                "--data-dir=" + directory.resolve("m" + member),
                "--initial-cluster=m0=" + peers.get(0) + ",m1=" + peers.get(1),
                "--listen-peer-urls=" + peers.get(member),
                "--initial-advertise-peer-urls=" + peers.get(member),
                "--listen-client-urls=" + clients.get(member),
                "--advertise-client-urls=" + clients.get(member)));
        for (String port : List.of("--", "--peer-")) {
            command.add(port + "client-cert-auth");
            command.add(port + "trusted-ca-file=" + directory.resolve("ca"));
            command.add(port + "cert-file=" + directory.resolve("cert"));
            command.add(port + "key-file=" + directory.resolve("key"));
        }
        return Command.start(command);
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldFindNoDifferenceDuringWritesCompactionsAndARestartBesideEtcd() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), real())) {
            StubClient client = cluster.client(2);
            AtomicBoolean done = new AtomicBoolean();
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        for (int i = 1; !done.get(); i++) {
                            long revision = client.put("k" + i % 37, "v".repeat(i % 900));
                            client.delete("k" + i % 11, "");
                            if (i % 20 == 0) {
                                client.compact(revision - i % 3);
                            }
                        }
                    },
                    task -> new Thread(task).start());
            try {
                assertNoDifferenceFor(cluster, 600);
                cluster.member(1).kill();
                assertNoDifferenceFor(cluster, 200);
                cluster.start(1);
                assertNoDifferenceFor(cluster, 600);
            } finally {
                done.set(true);
                load.join();
            }
        }
    }

    private static void assertNoDifferenceFor(ProcessCluster cluster, long revisions) {
        long end = cluster.client(0).revision() + revisions;
        await().atMost(LIMIT).pollInSameThread().until(() -> {
            assertThat(doctor(cluster))
                    .contains("MEMBER")
                    .doesNotContain("[different-data]", "[failing-clients]", "[split-cluster]");
            return cluster.client(0).revision() >= end;
        });
    }
}
