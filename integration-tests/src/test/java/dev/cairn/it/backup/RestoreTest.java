package dev.cairn.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.cluster.QuickElection;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: our {@code etcdutl snapshot restore} creates the same data as the official one, usable by etcd and by our
 * server. Method: both tools restore the same snapshot with the same flags, both servers are started on both results,
 * with the same ports, and all responses are compared.
 */
@Timeout(300)
class RestoreTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String AS_ROOT = "--user=root:secret";

    @TempDir
    Path directory;

    /** A snapshot of each server. */
    private static Path ourSnapshot;

    private static Path realSnapshot;

    private enum Tool {
        REAL,
        OURS;

        Command.Result run(List<String> arguments) {
            String[] all = arguments.toArray(String[]::new);
            return this == OURS ? Etcdutl.ours(all) : Etcdutl.real(all);
        }
    }

    @BeforeAll
    static void saveSnapshots(@TempDir Path shared) {
        ourSnapshot = snapshot(Programs.ours(), shared.resolve("ours"));
        realSnapshot = snapshot(Programs.real("etcd"), shared.resolve("real"));
    }

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }

    /**
     * Contains keys, deletions, leases, an alarm of another member, users and a compaction; authentication is enabled.
     */
    private static Path snapshot(Path program, Path place) {
        Path file = place.resolve("snapshot.db");
        try (ServerProcess server = ServerProcess.start(program, place, QuickElection.and("--bcrypt-cost=4"))) {
            String lease = ctl(server, "lease", "grant", "5000").split(" ")[1];
            for (int i = 0; i < 50; i++) {
                ctl(server, "put", "key-" + i % 17, "value-" + "x".repeat(i * 100));
            }
            ctl(server, "put", "leased", "value", "--lease=" + lease);
            ctl(server, "del", "key-3", "key-6");
            ctl(server, "compact", "30");
            ctl(server, "put", "after", "compaction");
            ctl(server, "role", "add", "reader");
            ctl(server, "role", "grant-permission", "reader", "read", "key-", "--prefix=true");
            ctl(server, "user", "add", "somebody:secret");
            ctl(server, "user", "grant-role", "somebody", "reader");
            ctl(server, "user", "add", "root:secret");
            ctl(server, "user", "grant-role", "root", "root");
            ctl(server, "auth", "enable");
            ctl(server, AS_ROOT, "snapshot", "save", file.toString());
            return file;
        }
    }

    private List<String> flags(ServerProcess server, Path file, String... more) {
        List<String> flags = new ArrayList<>(List.of(
                "snapshot",
                "restore",
                file.toString(),
                "--data-dir=" + server.dataDirectory(),
                "--name=default",
                "--initial-cluster=default=" + server.peerUrl(),
                "--initial-cluster-token=restored",
                // This is the default of etcd's tool only. A later flag overrides it.
                "--bump-revision=0",
                "--initial-advertise-peer-urls=" + server.peerUrl()));
        flags.addAll(List.of(more));
        return flags;
    }

    /** The responses to all relevant read commands. */
    private static List<String> responses(ServerProcess server, List<String> more) {
        List<String> questions = new ArrayList<>(List.of(
                "get --from-key a -w fields",
                "lease list",
                "user list",
                "user get somebody",
                "role get reader",
                "alarm list",
                "auth status",
                "member list -w json",
                "endpoint hashkv -w json"));
        questions.addAll(more);
        List<String> responses = new ArrayList<>();
        for (String question : questions) {
            List<String> arguments = new ArrayList<>(List.of(AS_ROOT));
            arguments.addAll(List.of(question.split(" ")));
            Command.Result result = server.ctl(arguments.toArray(String[]::new));
            // The term is removed, since each start causes an election.
            responses.add(question + ": "
                    + result.out().replaceAll("\"(raft_term|RaftTerm)\" ?: ?\\d+", "")
                    + result.err().replaceAll("(?m)^\\{.*\\R", ""));
        }
        return responses;
    }

    /** The responses for both tools and both servers, with the same ports. */
    private List<List<String>> responsesOfAll(Path file, List<String> questions, String... flags) {
        List<List<String>> all = new ArrayList<>();
        ServerProcess server = ServerProcess.prepare(
                        Programs.real("etcd"), directory.resolve("restored"), QuickElection.and())
                .reserve();
        try (server) {
            for (Tool tool : Tool.values()) {
                for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
                    tool.run(flags(server, file, flags)).success();
                    server.withProgram(program).start();
                    all.add(responses(server, questions));
                    ctl(server, AS_ROOT, "put", "goes", "on");
                    server.kill();
                    server.withoutData();
                }
            }
        }
        return all;
    }

    private static void assertAllEqual(List<List<String>> responses) {
        for (List<String> each : responses) {
            assertThat(each).isEqualTo(responses.get(0));
        }
    }

    @Test
    void shouldRestoreWhatTheOfficialToolRestores() {
        for (Path file : List.of(ourSnapshot, realSnapshot)) {
            List<List<String>> all = responsesOfAll(file, List.of("get --from-key a --rev=45"));
            assertAllEqual(all);
            assertThat(all.get(0).toString()).contains("after", "somebody", "\"hash\":");
        }
    }

    @Test
    void shouldBumpRevisionsAsTheOfficialToolDoes() {
        Path file = realSnapshot;
        List<List<String>> all = responsesOfAll(
                file,
                // A client that continues at its old revision is notified that it has been compacted.
                List.of("get --from-key a --rev=45", "get after --rev=900", "endpoint hashkv --rev=1000"),
                "--bump-revision=1000",
                "--mark-compacted");
        assertAllEqual(all);
        assertThat(all.get(0).toString()).contains("required revision has been compacted");
        assertThat(all.get(0).get(8)).matches("(?s).*\"compact_revision\":10\\d\\d.*");
    }

    @Test
    void shouldRestoreAClusterOfThree() {
        Path file = ourSnapshot;
        List<ServerProcess> members = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            members.add(ServerProcess.prepare(
                            i == 1 ? Programs.real("etcd") : Programs.ours(),
                            directory.resolve("member" + i),
                            "--name=m" + i)
                    .reserve());
        }
        String cluster = "m0=" + members.get(0).peerUrl() + ",m1="
                + members.get(1).peerUrl() + ",m2=" + members.get(2).peerUrl();
        try {
            for (int i = 0; i < 3; i++) {
                ServerProcess member = members.get(i);
                Tool.OURS
                        .run(flags(member, file, "--name=m" + i, "--initial-cluster=" + cluster))
                        .success();
            }
            // A member is ready only after the members have elected a leader.
            Parallel.forEach(members, ServerProcess::start);
            assertThat(ctl(members.get(0), AS_ROOT, "member", "list")).contains("m0", "m1", "m2");
            assertThat(ctl(members.get(1), AS_ROOT, "put", "key", "of all")).contains("OK");
            List<String> hashes = new ArrayList<>();
            for (ServerProcess member : members) {
                assertThat(ctl(member, AS_ROOT, "get", "key")).contains("of all");
                hashes.add(ctl(member, AS_ROOT, "endpoint", "hashkv", "-w", "json")
                        .replaceAll("(?s).*(\"hash\":\\d+,\"compact_revision\":\\d+).*", "$1"));
            }
            assertThat(hashes).containsOnly(hashes.get(0));
        } finally {
            members.forEach(ServerProcess::close);
        }
    }

    /** The log is in another directory, and the data directory exists and is empty, as with mounted volumes. */
    @Test
    void shouldRestoreIntoAnEmptyDirectoryWithTheLogElsewhere() throws Exception {
        Path file = realSnapshot;
        Path log = directory.resolve("logs").resolve("log");
        int number = 0;
        for (Path program : List.of(Programs.real("etcd"), Programs.ours())) {
            number++;
            ServerProcess server = ServerProcess.prepare(
                            program, directory.resolve("restored-" + number), QuickElection.and("--wal-dir=" + log))
                    .reserve();
            try (server) {
                Files.createDirectories(server.dataDirectory());
                Tool.OURS.run(flags(server, file, "--wal-dir=" + log)).success();
                assertThat(server.dataDirectory().resolve("member/wal")).doesNotExist();
                server.start();
                assertThat(ctl(server, AS_ROOT, "get", "after")).contains("compaction");
                server.kill();
                assertThat(Tool.OURS.run(flags(server, file)).err()).contains("not empty");
            }
            Files.move(log, directory.resolve("logs").resolve("done-" + number));
        }
    }

    private static String lastError(Command.Result result) {
        return result.err()
                .lines()
                .filter(line -> line.startsWith("Error: "))
                .findFirst()
                .orElse("");
    }

    @Test
    void shouldFailWithTheErrorsOfTheOfficialTool() throws Exception {
        Path file = realSnapshot;
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        String damaged = Files.write(directory.resolve("damaged"), bytes).toString();
        String withoutHash = Files.write(
                        directory.resolve("without-hash"), java.util.Arrays.copyOf(bytes, bytes.length - 32))
                .toString();
        String full = Files.createDirectories(directory.resolve("full")).toString();
        Files.writeString(Path.of(full, "file"), "content", StandardCharsets.UTF_8);
        String intact = file.toString();
        for (List<String> arguments : List.of(
                List.<String>of(),
                List.of(intact, intact),
                List.of(directory.resolve("none").toString()),
                List.of(damaged),
                List.of(withoutHash),
                List.of(intact, "--data-dir=" + full),
                List.of(intact, "--data-dir=" + full + "/file"),
                List.of(intact, "--wal-dir=" + full),
                List.of(intact, "--bump-revision=5"),
                List.of(intact, "--mark-compacted"),
                List.of(intact, "--name=other"),
                List.of(intact, "--initial-cluster=default"),
                List.of(intact, "--initial-cluster="),
                List.of(intact, "--initial-cluster=default=http://127.0.0.4:1"),
                List.of(intact, "--initial-cluster=default=http://localhost:2380,b=http://localhost:2380"),
                List.of(intact, "--initial-advertise-peer-urls=ftp://localhost:1"),
                List.of(intact, "--initial-advertise-peer-urls="))) {
            List<Command.Result> results = new ArrayList<>();
            for (Tool tool : Tool.values()) {
                Path target = directory.resolve(tool == Tool.REAL ? "by-real" : "by-ours");
                List<String> command = new ArrayList<>(List.of("snapshot", "restore"));
                if (arguments.stream().noneMatch(each -> each.startsWith("--data-dir"))) {
                    command.add("--data-dir=" + target);
                }
                command.addAll(arguments);
                results.add(tool.run(command));
            }
            assertThat(results.get(1).exit())
                    .as("%s", arguments)
                    .isEqualTo(results.get(0).exit());
            assertThat(lastError(results.get(1))).as("%s", arguments).isEqualTo(lastError(results.get(0)));
            assertThat(results.get(0).exit()).isNotZero();
            // Nothing remains that could be mistaken for a member.
            assertThat(directory.resolve("by-ours")).as("%s", arguments).doesNotExist();
            Command.run(List.of("rm", "-rf", directory.resolve("by-real").toString()), LIMIT);
        }
    }
}
