package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.load.Load;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: clusters of etcd 3.6 and 3.5 move to our server member by member, and back, as
 * {@code docs/operate/migration.md} says. Method: one cluster goes the whole way. While it is mixed, each side falls
 * behind a leader of the other.
 */
@Timeout(600)
class EarlierReleaseTest {
    /** More entries than the log keeps: our server removes entries from memory in units of thousands. */
    private static final int MISSED = 1300;

    /** The number of requests answered between two steps. */
    private static final int RESPONSES = 100;

    private static final List<String> FLAGS = List.of("--snapshot-count=100", "--snapshot-catchup-entries=20");

    enum Release {
        V36("v36", "3.6", "--snapshot-catchup-entries"),
        V35("v35", "3.5", "--experimental-snapshot-catchup-entries");

        private final String folder;
        private final String version;
        private final String catchUpFlag;

        Release(String folder, String version, String catchUpFlag) {
            this.folder = folder;
            this.version = version;
            this.catchUpFlag = catchUpFlag;
        }

        private List<String> flags() {
            return List.of("--snapshot-count=100", catchUpFlag + "=20");
        }

        private Path server() {
            return Programs.earlier(folder);
        }
    }

    private interface Writes {
        /** Returns when the leader has {@link #MISSED} more entries. */
        void outrunLog(int leader) throws Exception;
    }

    @TempDir
    Path directory;

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldMoveFrom36AndBack() throws Exception {
        moveDataAndReturn(Release.V36);
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldMoveFrom35AndBack() throws Exception {
        moveDataAndReturn(Release.V35);
    }

    private void moveDataAndReturn(Release release) throws Exception {
        try (Group group = bootstrap(release)) {
            long lease = group.client(0).grant(3600);
            group.client(1).put("leased", "v", lease);
            group.ctlUntilDone(2, "user", "add", "somebody", "--no-password");
            moveAndReturn(
                    group, release, () -> {}, leader -> group.client(leader).putMany("missed-" + leader + "-", MISSED));
            for (int i = 0; i < 3; i++) {
                group.client(i).put("back-" + i, "v", 0);
                assertThat(group.client(i).values("missed-", "missed.")).hasSize(2 * MISSED);
                assertThat(group.client(i).timeToLive(lease).getKeysCount()).isOne();
                assertThat(group.ctlUntilDone(i, "user", "list")).isEqualTo("somebody\n");
                assertThat(group.ctlUntilDone(i, "member", "list"))
                        .contains(
                                group.member(0).clientUrl(),
                                group.member(1).clientUrl(),
                                group.member(2).clientUrl());
            }
            group.awaitEqualStores();
        }
    }

    /** The check of the clients' history accounts for every revision, so only they write keys. */
    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("mixes")
    void shouldMoveAndReturnUnderLoad(Release release) throws Exception {
        long seed = Seed.choose();
        try (Group group = bootstrap(release);
                Load load = Load.start(group.targets(), seed)) {
            moveAndReturn(group, release, () -> load.awaitMore(RESPONSES, Group.LIMIT), leader -> {
                long index = group.client(leader).status().getRaftIndex() + MISSED;
                await("more entries")
                        .atMost(Group.LIMIT)
                        .until(() -> group.client(leader).status().getRaftIndex() > index);
            });
            System.out.println(load.finish(Group.LIMIT));
            group.awaitEqualStores();
        } catch (AssertionError e) {
            throw new AssertionError("the same clients again: -Dcairn.seed=" + seed, e);
        }
    }

    /** The log of a young cluster still holds the former version, which stops an etcd 3.6 that replays it. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldDowngradeAClusterThatOurServerBootstrapped() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            group.client(0).put("key", "value", 0);
            group.ctlUntilDone(0, "downgrade", "enable", "3.6");
            awaitClusterVersion(group, 0, "3.6");
            ServerProcess member = group.member(0);
            member.terminate(Group.LIMIT);
            export(member, "3.6");

            member.withProgram(Release.V36.server()).start();
            group.ctlUntilDone(0, "member", "add", "late", "--learner", "--peer-urls=http://127.0.0.1:1");
            assertThat(group.values(0, "key")).containsExactly("value");
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldRefuseKeysOfTheV2ApiUntilTheyAreRemoved() throws Exception {
        Path etcd = Release.V35.server();
        try (ServerProcess server = ServerProcess.start(etcd, directory, "--enable-v2")) {
            Command.run(Command.etcdctl(server, "put", "key", "value"), Group.LIMIT)
                    .success();
            assertThat(v2(server, "PUT")).isEqualTo(201);
            server.terminate(Group.LIMIT);

            assertThat(server.withProgram(Group.ours()).withFlags().tryStart(Group.LIMIT))
                    .contains("exit code");
            assertThat(server.log()).contains("the log contains writes of the v2 API");

            server.withProgram(etcd).withFlags("--enable-v2").start();
            assertThat(v2(server, "DELETE")).isEqualTo(200);
            server.terminate(Group.LIMIT);
            server.withFlags("--snapshot-count=1").start();
            server.terminate(Group.LIMIT);
            server.withProgram(Group.ours()).withFlags().start();
            assertThat(Command.run(Command.etcdctl(server, "get", "key"), Group.LIMIT)
                            .success())
                    .contains("value");
        }
    }

    private static int v2(ServerProcess server, String method) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(server.clientUrl() + "/v2/keys/old?value=1"))
                .version(HttpClient.Version.HTTP_1_1)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private Group bootstrap(Release release) {
        return Group.bootstrap(directory, release.flags(), release.server(), release.server(), release.server());
    }

    /** @param settle runs after each step */
    private static void moveAndReturn(Group group, Release release, Runnable settle, Writes writes) throws Exception {
        awaitClusterVersion(group, 0, release.version);
        takeOver(group, 0);
        settle.run();
        catchUpBySnapshot(group, 1, 0, writes);
        settle.run();
        catchUpBySnapshot(group, 0, 1, writes);
        settle.run();

        // While one member is an etcd, the cluster keeps its version, and the way back needs no downgrade.
        giveBack(group, 0, release);
        settle.run();
        for (int i = 0; i < 3; i++) {
            takeOver(group, i);
            settle.run();
        }
        for (int i = 0; i < 3; i++) {
            awaitClusterVersion(group, i, "3.7");
        }

        assertThat(group.ctl(0, "downgrade", "enable", "3.5").err()).contains("invalid downgrade target version");
        group.ctlUntilDone(0, "downgrade", "enable", "3.6");
        for (int i = 0; i < 3; i++) {
            awaitClusterVersion(group, i, "3.6");
        }
        for (int i = 0; i < 3; i++) {
            giveBack(group, i, Release.V36);
            settle.run();
        }
    }

    private static void catchUpBySnapshot(Group group, int away, int leader, Writes writes) throws Exception {
        group.makeLeader(leader);
        group.member(away).kill();
        writes.outrunLog(leader);
        group.start(away);
        assertThat(group.member(away).log()).contains("receiving database snapshot");
        // A member of etcd 3.5 or 3.6 writes this to the v2 store that it has loaded from the snapshot.
        group.ctlUntilDone(
                leader,
                "member",
                "update",
                group.id(2),
                "--peer-urls=" + group.member(2).peerUrl());
        group.ctlUntilDone(away, "get", "any");
    }

    private static void takeOver(Group group, int member) {
        assertThat(group.member(member).terminate(Group.LIMIT)).isIn(0, 143);
        group.member(member).withProgram(Group.ours()).withFlags(flags(group, member, FLAGS));
        group.start(member);
        assertThat(group.member(member).log()).contains("taking over the data directory");
    }

    private static void giveBack(Group group, int member, Release release) {
        ServerProcess server = group.member(member);
        assertThat(server.terminate(Group.LIMIT)).isIn(0, 143);
        export(server, release.version);
        server.withProgram(release.server()).withFlags(flags(group, member, release.flags()));
        group.start(member);
    }

    private static void export(ServerProcess server, String version) {
        assertThat(Etcdutl.ours("export", "--data-dir=" + server.dataDirectory())
                        .success())
                .contains("The cluster version is " + version + ";");
    }

    private static String[] flags(Group group, int member, List<String> more) {
        return group.flags(member, "existing", more.toArray(String[]::new));
    }

    private static void awaitClusterVersion(Group group, int member, String version) {
        await("cluster version " + version + " at m" + member)
                .atMost(Group.LIMIT)
                .pollDelay(Duration.ZERO)
                .until(() -> group.member(member).page("/version").contains("\"etcdcluster\":\"" + version));
    }
}
