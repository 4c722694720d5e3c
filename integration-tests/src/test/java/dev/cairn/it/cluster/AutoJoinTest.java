package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.kit.PeerTlsMode;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import dev.cairn.testing.TcpRelay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: with {@code --auto-join} one command line bootstraps, joins and restarts, and never makes a second cluster.
 * Method: real processes. The simulation has the races.
 */
@Timeout(400)
class AutoJoinTest {
    private static final String FLAG = "--auto-join";
    private static final String ROOT = "--user=root:secret";
    private static final String JOINED = "join: finished";

    @TempDir
    Path directory;

    private String passwordFlag(String name, String content) throws IOException {
        return "--initial-root-password-file=" + Files.writeString(directory.resolve(name), content);
    }

    private static void awaitLine(ServerProcess member, String text) {
        member.await(text, LIMIT, () -> member.logTail().contains(text));
    }

    private static Thread begin(ServerProcess member) {
        return member.startInBackground(LIMIT.multipliedBy(3));
    }

    private static void assertVoters(ProcessCluster cluster, int count, String... flags) {
        String[] command = new String[flags.length + 2];
        command[0] = "member";
        command[1] = "list";
        System.arraycopy(flags, 0, command, 2, flags.length);
        assertThat(cluster.ctlUntilDone(0, command).lines())
                .hasSize(count)
                .allMatch(line -> line.contains(", started,") && line.endsWith("false"));
    }

    private static String idOfSecond(ProcessCluster cluster) {
        String line = cluster.ctlUntilDone(0, ROOT, "member", "list")
                .lines()
                .filter(member -> member.contains(", m1, "))
                .findFirst()
                .orElseThrow();
        return line.substring(0, line.indexOf(','));
    }

    @Test
    void shouldGrowAClusterWithUsersAndTakeBackARemovedMemberOnlyAtItsNextStart() throws IOException {
        String right = passwordFlag("right", "secret\r\n");
        try (ProcessCluster cluster =
                ProcessCluster.bootstrap(directory, List.of(FLAG, right, "--bcrypt-cost=4"), ours())) {
            assertThat(cluster.ctl(0, "put", "key", "anonymous").err()).contains("user name is empty");
            cluster.ctl(0, ROOT, "put", "key", "value").success();
            ServerProcess second = cluster.member(cluster.prepare(ours()));

            assertThat(second.withFlags(cluster.flags(1, "new")).tryStart(LIMIT))
                    .contains("exit code 1");
            assertThat(second.logTail()).contains("refusing to bootstrap a second cluster", FLAG);

            begin(second.withFlags(cluster.flags(1, "new", FLAG, passwordFlag("own", "wrong"))));
            awaitLine(second, "authentication is enabled, so a new member needs");
            assertVoters(cluster, 1, ROOT);
            passwordFlag("own", "secret");
            awaitLine(second, JOINED);
            assertVoters(cluster, 2, ROOT);
            assertThat(second.dataDirectory().resolve("member/set-aside")).doesNotExist();

            String oldId = idOfSecond(cluster);
            cluster.changeUntilDone(ROOT, "member", "remove", oldId);
            awaitLine(second, "this member has been removed from its cluster");
            assertThat(second.log().lines().filter(line -> line.contains("told-by")))
                    .hasSizeLessThan(2);
            assertVoters(cluster, 1, ROOT);
            second.terminate(LIMIT);
            second.start();
            awaitLine(second, JOINED);
            assertThat(idOfSecond(cluster)).isNotEqualTo(oldId);
            assertThat(second.dataDirectory().resolve("member/set-aside/lmdb/data.mdb"))
                    .isNotEmptyFile();

            passwordFlag("own", "another");
            second.terminate(LIMIT);
            second.start();
            assertThat(second.logTail()).contains("root has another password");
            assertThat(cluster.ctlUntilDone(1, ROOT, "get", "key")).contains("value");
            assertThat(cluster.ctl(1, "--user=root:another", "get", "key").err())
                    .contains("authentication failed");
        }
    }

    private static void trim(ProcessCluster cluster, int count) {
        String keep = IntStream.range(0, count)
                .mapToObj(i -> "m" + i + "=" + cluster.member(i).peerUrl())
                .collect(Collectors.joining(",", "--keep=", ""));
        Etcdutl.ours("member", "trim", keep, "--endpoints=" + cluster.member(0).clientUrl())
                .success();
    }

    private static long joins(ServerProcess member) {
        return member.log().lines().filter(line -> line.contains(JOINED)).count();
    }

    @Test
    void shouldAdmitOnlyIntendedMembersAndTakeBackARemovedOneWhileItRuns() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG), ours())) {
            trim(cluster, 1);
            cluster.member(0).kill();
            cluster.start(0);
            ServerProcess second = cluster.member(cluster.prepare(ours()));
            begin(second.withFlags(cluster.flags(1, "new", FLAG)));
            awaitLine(second, "the intended members are " + cluster.member(0).peerUrl());
            assertVoters(cluster, 1);

            trim(cluster, 2);
            awaitLine(second, JOINED);
            trim(cluster, 1);
            awaitLine(second, "this member has been removed from its cluster");
            assertVoters(cluster, 1);

            trim(cluster, 2);
            second.await("its second join", LIMIT, () -> joins(second) == 2);
            assertVoters(cluster, 2);
        }
    }

    @Test
    void shouldBootstrapBesideTheBackupsOfAnotherClusterButNotBesideItsOwn() throws IOException {
        Path backups = directory.resolve("backups");
        String[] flags = {FLAG, "--backup-dir=" + backups};
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(flags), ours())) {
            ServerProcess member = cluster.member(0);
            begin(member);
            awaitLine(member, "cannot be listed");
            member.kill();
            Files.createDirectory(backups);
            cluster.start(0);
            member.await("a backup", LIMIT, () -> hasFullBackup(backups));
            member.kill();

            begin(member.withoutData());
            awaitLine(member, "has backups of this cluster");
            member.kill();

            // The first member of a longer list may have grown into it.
            ServerProcess second = cluster.member(cluster.prepare(ours()));
            begin(member.withFlags(cluster.flags(0, "new", flags)));
            begin(second.withFlags(cluster.flags(1, "new", FLAG)));
            awaitLine(second, "has not agreed to bootstrap");
            awaitLine(member, "has backups of this cluster");
            member.kill();
            second.kill();

            // The first member has not agreed, so it is free to begin alone.
            String alone = "--initial-cluster=m0=" + member.peerUrl();
            member.withFlags(cluster.flags(0, "new", FLAG, flags[1], alone, "--initial-cluster-token=other"))
                    .start();
            assertVoters(cluster, 1);
        }
    }

    private static boolean hasFullBackup(Path backups) {
        try (Stream<Path> files = Files.walk(backups)) {
            return files.anyMatch(file -> file.toString().endsWith(".db"));
        } catch (IOException | UncheckedIOException e) {
            // The member has renamed a file meanwhile.
            return false;
        }
    }

    @Test
    void shouldJoinWithoutSendingRootsPassword() throws IOException {
        String password = "horse-battery-staple";
        String file = passwordFlag("root", password);
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(FLAG), ours())) {
            ServerProcess first = cluster.member(0);
            int behind = Ports.next();
            try (TcpRelay link = new TcpRelay(URI.create(first.peerUrl()).getPort(), behind)) {
                link.record();
                first.withFlags(cluster.flags(0, "new", FLAG, file, "--listen-peer-urls=http://127.0.0.1:" + behind))
                        .start();
                ServerProcess second = cluster.member(cluster.prepare(ours()));
                begin(second.withFlags(cluster.flags(1, "new", FLAG, file)));
                awaitLine(second, JOINED);

                String encoded = Base64.getEncoder().encodeToString(password.getBytes(StandardCharsets.UTF_8));
                assertThat(link.recorded()).contains("POST /cairn/replace");
                assertThat(link.recorded() + first.log() + second.log()).doesNotContain(password, encoded);
            }
        }
    }

    /** The member crashes before its first run, or in it. Either way, its log names nobody who could tell it. */
    @ParameterizedTest
    @ValueSource(strings = {"repairBeforeJoin", "raftBeforeSave"})
    void shouldJoinAgainAfterARemovalBeforeItsFirstEntry(String failPoint) {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG), ours())) {
            ServerProcess second = cluster.member(cluster.prepare(ours()));
            second.withFlags(cluster.flags(1, "new", FLAG)).startWith(failPoint + "=panic");
            assertThat(second.tryStart(LIMIT)).contains("exit code");
            String learner = cluster.ctlUntilDone(0, "member", "list")
                    .lines()
                    .filter(line -> line.endsWith("true"))
                    .findFirst()
                    .orElseThrow();
            cluster.changeUntilDone("member", "remove", learner.substring(0, learner.indexOf(',')));

            begin(second.startWith(""));

            awaitLine(second, JOINED);
            assertVoters(cluster, 2);
        }
    }

    @Test
    void shouldBootstrapOnlyWhenEveryPeerHasAnsweredThatItIsEmpty() {
        try (ProcessCluster cluster = ProcessCluster.unstarted(directory, List.of(FLAG), ours(), ours(), ours())) {
            String silence = "m2 (" + cluster.member(2).peerUrl() + ") has not answered that it is empty";
            for (int i : List.of(0, 1)) {
                begin(cluster.member(i));
            }
            for (int i : List.of(0, 1)) {
                awaitLine(cluster.member(i), silence);
                assertThat(cluster.member(i).dataDirectory().resolve("member/wal"))
                        .doesNotExist();
            }
            cluster.start(2);
            for (int i = 0; i < cluster.size(); i++) {
                cluster.ctlUntilDone(i, "put", "key", "value");
                assertThat(cluster.member(i).log())
                        .contains("join: bootstrapping")
                        .doesNotContain("repair: ");
            }
            assertVoters(cluster, 3);

            // Without the flag, these two would be the quorum of an empty cluster.
            for (int i : List.of(0, 1)) {
                cluster.member(i).kill();
            }
            for (int i : List.of(0, 1)) {
                begin(cluster.member(i).withoutData());
            }
            for (int i : List.of(0, 1)) {
                awaitLine(cluster.member(i), "which has no leader");
                assertThat(cluster.member(i).logTail()).doesNotContain("join: bootstrapping");
            }
            assertThat(cluster.ctlUntilDone(2, "get", "key", "--consistency=s")).contains("value");
        }
    }

    @Test
    void shouldNotServeFromACopyThatWasTakenBeforeTheClusterGrew() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, List.of(FLAG), ours())) {
            ServerProcess first = cluster.member(0);
            first.terminate(LIMIT);
            Path copy = directory.resolve("copy");
            DataFiles.copy(first.dataDirectory(), copy);
            List<Integer> added = List.of(cluster.prepare(ours()), cluster.prepare(ours()));
            for (int i = 0; i < cluster.size(); i++) {
                begin(cluster.member(i).withFlags(cluster.flags(i, "new", FLAG)));
            }
            added.forEach(i -> awaitLine(cluster.member(i), JOINED));
            cluster.ctlUntilDone(0, "put", "key", "later");

            first.kill();
            added.forEach(i -> cluster.member(i).kill());
            DataFiles.copy(copy, first.withoutData().dataDirectory());
            begin(first);
            awaitLine(first, "has not answered whether the cluster has grown");
            added.forEach(i -> begin(cluster.member(i)));
            awaitLine(first, "this directory is a copy from before");
            assertThat(first.logTail()).doesNotContain("ready to serve");

            first.kill();
            first.withoutData().start();
            assertThat(cluster.ctlUntilDone(0, "get", "key")).contains("later");
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldJoinOneAtATimeByCertificatesAndReplaceALostVolume() throws IOException {
        List<String> flags = List.of(FLAG, passwordFlag("right", "secret"), "--bcrypt-cost=4");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, flags, PeerTlsMode.FILES, ours())) {
            cluster.ctl(0, ROOT, "put", "key", "value").success();
            List<Integer> added = List.of(cluster.prepare(ours()), cluster.prepare(ours()));
            added.forEach(i -> begin(cluster.member(i).withFlags(cluster.flags(i, "new", FLAG, "--max-learners=2"))));
            added.forEach(i -> awaitLine(cluster.member(i), JOINED));
            assertVoters(cluster, 3, ROOT);

            cluster.member(0).kill();
            cluster.member(0)
                    .withoutData()
                    .withFlags(cluster.flags(0, "new", FLAG))
                    .start();
            awaitLine(cluster.member(0), "repair: finished");
            assertVoters(cluster, 3, ROOT);
            assertThat(cluster.ctlUntilDone(0, ROOT, "get", "key")).contains("value");
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldWaitBesideEtcdUntilAnOperatorHasAddedIt() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, real())) {
            cluster.ctl(0, "put", "key", "value").success();
            ServerProcess second = cluster.member(cluster.prepare(ours()));
            begin(second.withFlags(cluster.flags(1, "new", FLAG)));
            awaitLine(second, "the peers cannot add a member at its own request");

            // The cluster has no quorum until this voter starts.
            cluster.ctl(0, "member", "add", "m1", "--peer-urls=" + second.peerUrl())
                    .success();
            assertThat(cluster.ctlUntilDone(1, "get", "key")).contains("value");
        }
    }
}
