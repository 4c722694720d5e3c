package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.kit.ProcessCluster.poll;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.load.Load;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.testing.Seed;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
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
        try (ProcessCluster cluster = bootstrap(release)) {
            long lease = cluster.client(0).grant(3600);
            cluster.client(1).put("leased", "v", lease);
            cluster.ctlUntilDone(2, "user", "add", "somebody", "--no-password");
            moveAndReturn(
                    cluster,
                    release,
                    () -> {},
                    leader -> cluster.client(leader).putMany("missed-" + leader + "-", MISSED));
            for (int i = 0; i < 3; i++) {
                cluster.client(i).put("back-" + i, "v");
                assertThat(cluster.client(i).values("missed-", "missed.")).hasSize(2 * MISSED);
                assertThat(cluster.client(i).timeToLive(lease).getKeysCount()).isOne();
                assertThat(cluster.ctlUntilDone(i, "user", "list")).isEqualTo("somebody\n");
                assertThat(cluster.ctlUntilDone(i, "member", "list"))
                        .contains(
                                cluster.member(0).clientUrl(),
                                cluster.member(1).clientUrl(),
                                cluster.member(2).clientUrl());
            }
            cluster.awaitEqualStores();
        }
    }

    /** The check of the clients' history accounts for every revision, so only they write keys. */
    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("mixes")
    void shouldMoveAndReturnUnderLoad(Release release) throws Exception {
        long seed = Seed.choose();
        try (ProcessCluster cluster = bootstrap(release);
                Load load = Load.start(cluster.targets(), seed)) {
            moveAndReturn(cluster, release, () -> load.awaitMore(RESPONSES, LIMIT), leader -> {
                long index = cluster.client(leader).status().getRaftIndex() + MISSED;
                await("more entries")
                        .atMost(LIMIT)
                        .until(() -> cluster.client(leader).status().getRaftIndex() > index);
            });
            System.out.println(load.finish(LIMIT));
            cluster.awaitEqualStores();
        } catch (AssertionError e) {
            throw new AssertionError("the same clients again: -Dcairn.seed=" + seed, e);
        }
    }

    /** The log of a young cluster still holds the former version, which stops an etcd 3.6 that replays it. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldDowngradeAClusterThatOurServerBootstrapped() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            cluster.client(0).put("key", "value");
            cluster.ctlUntilDone(0, "downgrade", "enable", "3.6");
            awaitClusterVersion(cluster, 0, "3.6");
            ServerProcess member = cluster.member(0);
            member.terminate(LIMIT);
            export(member, "3.6");

            member.withProgram(Release.V36.server()).start();
            cluster.ctlUntilDone(0, "member", "add", "late", "--learner", "--peer-urls=http://127.0.0.1:1");
            assertThat(cluster.values(0, "key")).containsExactly("value");
        }
    }

    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldRefuseKeysOfTheV2ApiUntilTheyAreRemoved() throws Exception {
        Path etcd = Release.V35.server();
        try (ServerProcess server = ServerProcess.start(etcd, directory, "--enable-v2")) {
            server.ctl("put", "key", "value").success();
            assertThat(v2(server, "PUT")).isEqualTo(201);
            server.terminate(LIMIT);

            assertThat(server.withProgram(ours()).withFlags().tryStart(LIMIT)).contains("exit code");
            assertThat(server.log()).contains("the log contains writes of the v2 API");

            server.withProgram(etcd).withFlags("--enable-v2").start();
            assertThat(v2(server, "DELETE")).isEqualTo(200);
            server.terminate(LIMIT);
            server.withFlags("--snapshot-count=1").start();
            server.terminate(LIMIT);
            server.withProgram(ours()).withFlags().start();
            assertThat(server.ctl("get", "key").success()).contains("value");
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

    private ProcessCluster bootstrap(Release release) {
        return ProcessCluster.bootstrap(
                directory, release.flags(), release.server(), release.server(), release.server());
    }

    /** @param settle runs after each step */
    private static void moveAndReturn(ProcessCluster cluster, Release release, Runnable settle, Writes writes)
            throws Exception {
        awaitClusterVersion(cluster, 0, release.version);
        takeOver(cluster, 0);
        settle.run();
        catchUpBySnapshot(cluster, 1, 0, writes);
        settle.run();
        catchUpBySnapshot(cluster, 0, 1, writes);
        settle.run();

        // While one member is an etcd, the cluster keeps its version, and the way back needs no downgrade.
        giveBack(cluster, 0, release);
        settle.run();
        for (int i = 0; i < 3; i++) {
            takeOver(cluster, i);
            settle.run();
        }
        for (int i = 0; i < 3; i++) {
            awaitClusterVersion(cluster, i, "3.7");
        }

        assertThat(cluster.ctl(0, "downgrade", "enable", "3.5").err()).contains("invalid downgrade target version");
        cluster.ctlUntilDone(0, "downgrade", "enable", "3.6");
        for (int i = 0; i < 3; i++) {
            awaitClusterVersion(cluster, i, "3.6");
        }
        for (int i = 0; i < 3; i++) {
            giveBack(cluster, i, Release.V36);
            settle.run();
        }
    }

    private static void catchUpBySnapshot(ProcessCluster cluster, int away, int leader, Writes writes)
            throws Exception {
        cluster.makeLeader(leader);
        cluster.member(away).kill();
        writes.outrunLog(leader);
        cluster.start(away);
        assertThat(cluster.member(away).log()).contains("receiving database snapshot");
        // A member of etcd 3.5 or 3.6 writes this to the v2 store that it has loaded from the snapshot.
        cluster.ctlUntilDone(
                leader,
                "member",
                "update",
                cluster.id(2),
                "--peer-urls=" + cluster.member(2).peerUrl());
        cluster.ctlUntilDone(away, "get", "any");
    }

    private static void takeOver(ProcessCluster cluster, int member) {
        assertThat(cluster.member(member).terminate(LIMIT)).isIn(0, 143);
        cluster.member(member).withProgram(ours()).withFlags(flags(cluster, member, FLAGS));
        cluster.start(member);
        assertThat(cluster.member(member).log()).contains("taking over the data directory");
    }

    private static void giveBack(ProcessCluster cluster, int member, Release release) {
        ServerProcess server = cluster.member(member);
        assertThat(server.terminate(LIMIT)).isIn(0, 143);
        export(server, release.version);
        server.withProgram(release.server()).withFlags(flags(cluster, member, release.flags()));
        cluster.start(member);
    }

    private static void export(ServerProcess server, String version) {
        assertThat(Etcdutl.ours("export", "--data-dir=" + server.dataDirectory())
                        .success())
                .contains("The cluster version is " + version + ";");
    }

    private static String[] flags(ProcessCluster cluster, int member, List<String> more) {
        return cluster.flags(member, "existing", more.toArray(String[]::new));
    }

    private static void awaitClusterVersion(ProcessCluster cluster, int member, String version) {
        poll("cluster version " + version + " at m" + member)
                .until(() -> cluster.member(member).page("/version").contains("\"etcdcluster\":\"" + version));
    }
}
