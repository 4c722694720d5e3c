package dev.cairn.it.cluster;

import static dev.cairn.it.cluster.Group.LIMIT;
import static dev.cairn.it.cluster.Group.ours;
import static dev.cairn.it.cluster.Group.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.crash.DataFiles;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Ports;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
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

    private static void assertVoters(Group group, int count, String... flags) {
        String[] command = new String[flags.length + 2];
        command[0] = "member";
        command[1] = "list";
        System.arraycopy(flags, 0, command, 2, flags.length);
        assertThat(group.ctlUntilDone(0, command).lines())
                .hasSize(count)
                .allMatch(line -> line.contains(", started,") && line.endsWith("false"));
    }

    private static String idOfSecond(Group group) {
        String line = group.ctlUntilDone(0, ROOT, "member", "list")
                .lines()
                .filter(member -> member.contains(", m1, "))
                .findFirst()
                .orElseThrow();
        return line.substring(0, line.indexOf(','));
    }

    @Test
    void shouldGrowAClusterWithUsersAndTakeBackARemovedMemberOnlyAtItsNextStart() throws IOException {
        String right = passwordFlag("right", "secret\r\n");
        try (Group group = Group.bootstrap(directory, List.of(FLAG, right, "--bcrypt-cost=4"), ours())) {
            assertThat(group.ctl(0, "put", "key", "anonymous").err()).contains("user name is empty");
            group.ctl(0, ROOT, "put", "key", "value").success();
            ServerProcess second = group.member(group.prepare(ours()));

            assertThat(second.withFlags(group.flags(1, "new")).tryStart(LIMIT)).contains("exit code 1");
            assertThat(second.logTail()).contains("refusing to bootstrap a second cluster", FLAG);

            begin(second.withFlags(group.flags(1, "new", FLAG, passwordFlag("own", "wrong"))));
            awaitLine(second, "authentication is enabled, so a new member needs");
            assertVoters(group, 1, ROOT);
            passwordFlag("own", "secret");
            awaitLine(second, JOINED);
            assertVoters(group, 2, ROOT);
            assertThat(second.dataDirectory().resolve("member/set-aside")).doesNotExist();

            String oldId = idOfSecond(group);
            group.changeUntilDone(ROOT, "member", "remove", oldId);
            awaitLine(second, "this member has been removed from its cluster");
            assertThat(second.log().lines().filter(line -> line.contains("told-by")))
                    .hasSizeLessThan(2);
            assertVoters(group, 1, ROOT);
            second.terminate(LIMIT);
            second.start();
            awaitLine(second, JOINED);
            assertThat(idOfSecond(group)).isNotEqualTo(oldId);
            assertThat(second.dataDirectory().resolve("member/set-aside/lmdb/data.mdb"))
                    .isNotEmptyFile();

            passwordFlag("own", "another");
            second.terminate(LIMIT);
            second.start();
            assertThat(second.logTail()).contains("root has another password");
            assertThat(group.ctlUntilDone(1, ROOT, "get", "key")).contains("value");
            assertThat(group.ctl(1, "--user=root:another", "get", "key").err()).contains("authentication failed");
        }
    }

    @Test
    void shouldJoinWithoutSendingRootsPassword() throws IOException {
        String password = "horse-battery-staple";
        String file = passwordFlag("root", password);
        try (Group group = Group.unstarted(directory, List.of(FLAG), ours())) {
            ServerProcess first = group.member(0);
            int behind = Ports.next();
            try (RecordingRelay link =
                    new RecordingRelay(URI.create(first.peerUrl()).getPort(), behind)) {
                first.withFlags(group.flags(0, "new", FLAG, file, "--listen-peer-urls=http://127.0.0.1:" + behind))
                        .start();
                ServerProcess second = group.member(group.prepare(ours()));
                begin(second.withFlags(group.flags(1, "new", FLAG, file)));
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
        try (Group group = Group.bootstrap(directory, List.of(FLAG), ours())) {
            ServerProcess second = group.member(group.prepare(ours()));
            second.withFlags(group.flags(1, "new", FLAG)).startWith(failPoint + "=panic");
            assertThat(second.tryStart(LIMIT)).contains("exit code");
            String learner = group.ctlUntilDone(0, "member", "list")
                    .lines()
                    .filter(line -> line.endsWith("true"))
                    .findFirst()
                    .orElseThrow();
            group.changeUntilDone("member", "remove", learner.substring(0, learner.indexOf(',')));

            begin(second.startWith(""));

            awaitLine(second, JOINED);
            assertVoters(group, 2);
        }
    }

    @Test
    void shouldBootstrapOnlyWhenEveryPeerHasAnsweredThatItIsEmpty() {
        try (Group group = Group.unstarted(directory, List.of(FLAG), ours(), ours(), ours())) {
            String silence = "m2 (" + group.member(2).peerUrl() + ") has not answered that it is empty";
            for (int i : List.of(0, 1)) {
                begin(group.member(i));
            }
            for (int i : List.of(0, 1)) {
                awaitLine(group.member(i), silence);
                assertThat(group.member(i).dataDirectory().resolve("member/wal"))
                        .doesNotExist();
            }
            group.start(2);
            for (int i = 0; i < group.size(); i++) {
                group.ctlUntilDone(i, "put", "key", "value");
                assertThat(group.member(i).log())
                        .contains("join: bootstrapping")
                        .doesNotContain("repair: ");
            }
            assertVoters(group, 3);

            // Without the flag, these two would be the quorum of an empty cluster.
            for (int i : List.of(0, 1)) {
                group.member(i).kill();
            }
            for (int i : List.of(0, 1)) {
                begin(group.member(i).withoutData());
            }
            for (int i : List.of(0, 1)) {
                awaitLine(group.member(i), "which has no leader");
                assertThat(group.member(i).logTail()).doesNotContain("join: bootstrapping");
            }
            assertThat(group.ctlUntilDone(2, "get", "key", "--consistency=s")).contains("value");
        }
    }

    @Test
    void shouldNotServeFromACopyThatWasTakenBeforeTheClusterGrew() {
        try (Group group = Group.bootstrap(directory, List.of(FLAG), ours())) {
            ServerProcess first = group.member(0);
            first.terminate(LIMIT);
            Path copy = directory.resolve("copy");
            DataFiles.copy(first.dataDirectory(), copy);
            List<Integer> added = List.of(group.prepare(ours()), group.prepare(ours()));
            for (int i = 0; i < group.size(); i++) {
                begin(group.member(i).withFlags(group.flags(i, "new", FLAG)));
            }
            added.forEach(i -> awaitLine(group.member(i), JOINED));
            group.ctlUntilDone(0, "put", "key", "later");

            first.kill();
            added.forEach(i -> group.member(i).kill());
            DataFiles.copy(copy, first.withoutData().dataDirectory());
            begin(first);
            awaitLine(first, "has not answered whether the cluster has grown");
            added.forEach(i -> begin(group.member(i)));
            awaitLine(first, "this directory is a copy from before");
            assertThat(first.logTail()).doesNotContain("ready to serve");

            first.kill();
            first.withoutData().start();
            assertThat(group.ctlUntilDone(0, "get", "key")).contains("later");
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    void shouldJoinOneAtATimeByCertificatesAndReplaceALostVolume() throws IOException {
        List<String> flags = List.of(FLAG, passwordFlag("right", "secret"), "--bcrypt-cost=4");
        try (Group group = Group.bootstrap(directory, PeerTls.FILES, flags, ours())) {
            group.ctl(0, ROOT, "put", "key", "value").success();
            List<Integer> added = List.of(group.prepare(ours()), group.prepare(ours()));
            added.forEach(i -> begin(group.member(i).withFlags(group.flags(i, "new", FLAG, "--max-learners=2"))));
            added.forEach(i -> awaitLine(group.member(i), JOINED));
            assertVoters(group, 3, ROOT);

            group.member(0).kill();
            group.member(0).withoutData().withFlags(group.flags(0, "new", FLAG)).start();
            awaitLine(group.member(0), "repair: finished");
            assertVoters(group, 3, ROOT);
            assertThat(group.ctlUntilDone(0, ROOT, "get", "key")).contains("value");
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldWaitBesideEtcdUntilAnOperatorHasAddedIt() {
        try (Group group = Group.bootstrap(directory, real())) {
            group.ctl(0, "put", "key", "value").success();
            ServerProcess second = group.member(group.prepare(ours()));
            begin(second.withFlags(group.flags(1, "new", FLAG)));
            awaitLine(second, "the peers cannot add a member at its own request");

            // The cluster has no quorum until this voter starts.
            group.ctl(0, "member", "add", "m1", "--peer-urls=" + second.peerUrl())
                    .success();
            assertThat(group.ctlUntilDone(1, "get", "key")).contains("value");
        }
    }
}
