package dev.cairn.it.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.quorum.DirectoryInspection;
import dev.cairn.storage.quorum.QuorumRecovery;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: {@code etcdutl recover} survives its own crash, and uses no damaged file. Method: copies of the data directory
 * of one member.
 */
@Timeout(600)
class RecoverFilesTest {
    private static final Duration LIMIT = Duration.ofSeconds(120);
    private static final String VALUE = "a value that is easy to find";
    private static final String SEGMENT = "0000000000000000-0000000000000000.wal";
    private static final String PEER_URL = "--initial-advertise-peer-urls=";

    private static final int KILLED = 128 + 9;

    private static ServerProcess original;

    @TempDir
    Path directory;

    @BeforeAll
    static void write(@TempDir Path shared) {
        original = ServerProcess.start(Programs.ours(), shared);
        try {
            original.ctl("put", "k", VALUE).success();
        } finally {
            original.terminate(LIMIT);
        }
    }

    /** The process ends before each step of the exchange in turn, without cleaning up. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFinishAnInterruptedExchange(boolean separateLog) throws Exception {
        int step = 0;
        for (boolean interrupted = true; interrupted; step++) {
            Path data = copy("step-" + step);
            Path member = data.resolve("member");
            Path wal = separateLog
                    ? Files.move(member.resolve("wal"), directory.resolve("wal-" + step))
                    : member.resolve("wal");
            interrupted = !recoverUntil(data, wal, step);
            if (interrupted) {
                assertThatThrownBy(() -> DataDirectory.open(data, member, wal)).hasMessageContaining("recover --yes");
                assertThat(recover(data).err()).contains("a recovery was interrupted");
                assertThat(recover(data, "--yes").success()).contains("Finished the interrupted recovery");
            }

            assertThat(check(data, wal)).contains("last index 1,", "revisions up to 1000000002");
            Path old = setAside(member);
            assertThat(check(old, separateLog ? setAside(wal) : old.resolve("member/wal")))
                    .contains("1 keys at revision 2");
            assertThat(names(member))
                    .containsOnly(Stream.of(old.getFileName().toString(), "lmdb", "lock", "snap", "wal")
                            .limit(separateLog ? 4 : 5)
                            .toArray(String[]::new));
            Command.run(List.of("rm", "-r", data.toString(), wal.toString(), "-f"), LIMIT)
                    .success();
        }
        assertThat(step).isGreaterThan(8);
    }

    @Test
    void shouldNotFinishARecoveryWithoutTheVolumeOfTheLog() throws Exception {
        Path data = copy("data");
        Path wal = data.resolve("member/wal");
        Path volume = Files.move(wal, directory.resolve("volume"));
        Files.createSymbolicLink(wal, volume);
        assertThat(recoverUntil(data, wal, 0)).isFalse();

        Files.delete(wal);
        Files.createDirectory(wal);
        assertThat(recover(data, "--yes").err()).contains("mount its volume");

        Files.delete(wal);
        Files.createSymbolicLink(wal, volume);
        recover(data, "--yes").success();
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            assertServes(server);
        }
    }

    /** Returns whether the recovery needed no more than this many steps. */
    private static boolean recoverUntil(Path data, Path wal, int steps) throws Exception {
        WorkProgress crash = (step, done, all) -> {
            if (step.equals("exchanging") && done == steps) {
                throw new CancellationException();
            }
        };
        try (StoppedMember member = StoppedMember.open(data, Optional.of(wal), LIMIT)) {
            var recovery = new QuorumRecovery(member, DirectoryInspection.of(data, member, false, crash), crash);
            recovery.run(recovery.endOfLog(), "default", List.of(original.peerUrl()), 1_000_000_000);
            return true;
        } catch (CancellationException e) {
            return false;
        }
    }

    /** A process of the tool gets SIGKILL at each pass of each fail point in turn. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    @Tag("faults")
    void shouldKeepTheDataWhenKilledAtEachStep(boolean separateLog) throws IOException {
        for (FailPoint point : EnumSet.range(FailPoint.RECOVER_BEFORE_REPLAY, FailPoint.RECOVER_BEFORE_EXCHANGE)) {
            int passes = 0;
            while (killAndResume(point, passes, separateLog)) {
                passes++;
            }
            assertThat(passes).as("kills at %s", point).isPositive();
        }
    }

    /** Returns false if the tool does not reach the fail point again after so many passes. */
    private boolean killAndResume(FailPoint point, int passes, boolean separateLog) throws IOException {
        Path data = copy("data");
        Path member = data.resolve("member");
        Path wal = separateLog ? Files.move(member.resolve("wal"), directory.resolve("wal")) : member.resolve("wal");
        boolean killed = recoverAndKill(data, wal, point, passes);
        if (killed) {
            // A server finds the old data, or does not start.
            if (Files.exists(member.resolve(DataDirectory.RECOVERING))) {
                assertThatThrownBy(() -> DataDirectory.open(data, member, wal)).hasMessageContaining("recover --yes");
            } else {
                assertThat(check(data, wal)).contains("1 keys at revision 2");
            }
            recover(data, "--yes", "--wal-dir=" + wal).success();
            try (ServerProcess server =
                    ServerProcess.prepare(Programs.ours(), directory).reserve()) {
                assertServes(server.withFlags("--wal-dir=" + wal));
                assertThat(server.ctl("get", "k", "-w", "fields").success())
                        .containsPattern("\"Revision\" : \\d{13,14}\n");
            }
            Path old = setAside(member);
            assertThat(check(old, separateLog ? setAside(wal) : old.resolve("member/wal")))
                    .contains("1 keys at revision 2");
        }
        Command.run(List.of("rm", "-rf", data.toString(), wal.toString()), LIMIT)
                .success();
        return killed;
    }

    private boolean recoverAndKill(Path data, Path wal, FailPoint point, int passes) throws IOException {
        int port = Ports.next();
        String terms = (passes == 0 ? "" : passes + "*sleep(0)->") + "sleep(\"1h\")";
        ProcessBuilder builder = new ProcessBuilder(
                        Programs.ours().resolveSibling("etcdutl").toString(),
                        "recover",
                        "--yes",
                        data.toString(),
                        "--wal-dir=" + wal)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("output").toFile());
        builder.environment().put("GOFAIL_HTTP", "127.0.0.1:" + port);
        builder.environment().put("GOFAIL_FAILPOINTS", point.etcdName() + "=" + terms);
        URI count = URI.create("http://127.0.0.1:" + port + "/" + point.etcdName() + "/count");
        Process tool = builder.start();
        try {
            await().atMost(LIMIT).ignoreExceptionsInstanceOf(IOException.class).until(() -> {
                if (!tool.isAlive()) {
                    return true;
                }
                try (InputStream text = count.toURL().openStream()) {
                    return Integer.parseInt(new String(text.readAllBytes(), ISO_8859_1)) > passes;
                }
            });
        } finally {
            tool.destroyForcibly();
        }
        int exit = tool.onExit().join().exitValue();
        assertThat(exit).as(Files.readString(directory.resolve("output"))).isIn(0, KILLED);
        return exit == KILLED;
    }

    @Test
    void shouldRecoverAfterItsProcessWasKilled() throws IOException {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            Path data = copy("data");
            Command running = Command.start(
                    List.of(Programs.ours().resolveSibling("etcdutl").toString(), "recover", "--yes", data.toString()));
            await().pollInterval(Duration.ofMillis(1))
                    .atMost(LIMIT)
                    .until(() -> names(data.resolve("member")).stream().anyMatch(name -> name.contains("recover")));
            running.kill();
            running.await(LIMIT);

            recover(data, "--yes").success();
            assertServes(server);
        }
    }

    @Test
    void shouldUseTheStoreWithoutADamagedLogOnlyWhenTold() throws IOException {
        try (ServerProcess server =
                ServerProcess.prepare(Programs.ours(), directory).reserve()) {
            Path data = copy("data");
            damage(data.resolve("member/wal/" + SEGMENT));
            Command.Result refused = recover(data, "--yes");
            assertThat(refused.out()).contains("NOT USABLE: ", SEGMENT, "--without-log uses it alone");
            assertThat(refused.err()).contains("no directory is usable");
            assertThat(recover(data, "--yes", "--without-log").err()).contains("give them with --initial-advertise");

            assertThat(recover(data, "--yes", "--without-log", PEER_URL + server.peerUrl())
                            .success())
                    .contains("writes that the cluster has acknowledged after term 2");
            assertServes(server);
            assertThat(server.ctl("member", "list").success()).contains(server.peerUrl());
        }
    }

    @Test
    void shouldNotActWhileADamagedDirectoryIsAmongThoseGiven() throws IOException {
        Path intact = copy("intact one");
        Path damaged = copy("damaged");
        damage(damaged.resolve("member/lmdb/data.mdb"));
        List<String> files = names(intact.resolve("member"));

        assertThat(recover(damaged, intact.toString()).success())
                .contains("NOT USABLE: " + damaged, "  etcdutl recover --yes '" + intact + "'\n")
                .doesNotContain("--without-log");
        assertThat(recover(damaged, intact.toString(), "--yes").err()).contains("nothing was changed");
        assertThat(names(intact.resolve("member"))).isEqualTo(files);
    }

    @Test
    void shouldNameTheFilesThatARepairHasSetAside() throws IOException {
        Path data = copy("data");
        Files.move(copy("before").resolve("member"), data.resolve("member/set-aside"));

        assertThat(recover(data).success()).contains("NOT EXAMINED: " + data.resolve("member/set-aside"));
    }

    @Test
    void shouldRefuseWrongArguments() {
        Path data = original.dataDirectory();
        assertThat(recover(directory).err()).contains("is not the data directory of a member");
        assertThat(recover(data, data + "/.").err()).contains("is given twice");
        assertThat(recover(data, "--bump-revision=0").err()).contains("must be positive");
        assertThat(recover(data, directory.toString(), "--without-log").err()).contains("one data directory at a time");
        assertThat(recover(data, PEER_URL + "127.0.0.1").err()).contains("127.0.0.1");
        assertThat(recover(data, "-w", "json").err()).contains("only has the output format simple");
    }

    @Test
    void shouldKeepALinkedLogWhereItIsAndGiveTheFilesToTheOwner() throws IOException {
        assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
        Path data = copy("data");
        Path member = data.resolve("member");
        Path wal = Files.move(member.resolve("wal"), directory.resolve("fast-disk"));
        Files.createSymbolicLink(member.resolve("wal"), wal);
        UserPrincipal owner =
                data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
        Files.setOwner(member, owner);

        recover(data, "--yes").success();

        assertThat(member.resolve("wal")).isSymbolicLink();
        assertThat(check(data, wal)).contains("last index 1,");
        for (Path file : List.of(member.resolve("snap/db"), member.resolve("lmdb"), wal.resolve(SEGMENT))) {
            assertThat(Files.getOwner(file)).isEqualTo(owner);
        }
    }

    private static void assertServes(ServerProcess server) {
        server.start();
        assertThat(server.ctl("get", "k").success()).contains(VALUE);
    }

    private Path copy(String name) {
        Path data = directory.resolve(name);
        Command.run(
                        List.of(
                                "cp",
                                "-a",
                                "--sparse=always",
                                original.dataDirectory().toString(),
                                data.toString()),
                        LIMIT)
                .success();
        return data;
    }

    /** Changes the value wherever the file has it. */
    private static void damage(Path file) throws IOException {
        String bytes = Files.readString(file, ISO_8859_1);
        assertThat(bytes.contains(VALUE)).isTrue();
        Files.writeString(file, bytes.replace(VALUE, VALUE.replace('v', 'w')), ISO_8859_1);
    }

    private static Command.Result recover(Path data, String... more) {
        List<String> arguments = new ArrayList<>(List.of("recover", data.toString()));
        arguments.addAll(List.of(more));
        return Etcdutl.ours(arguments.toArray(String[]::new));
    }

    private static String check(Path data, Path wal) {
        return Etcdutl.ours("check", data.toString(), "--wal-dir=" + wal).success();
    }

    private static Path setAside(Path in) throws IOException {
        return in.resolve(names(in).stream()
                .filter(name -> name.startsWith("before-recover-"))
                .findFirst()
                .orElseThrow());
    }

    private static List<String> names(Path in) throws IOException {
        try (Stream<Path> files = Files.list(in)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }
}
