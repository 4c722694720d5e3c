package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member whose data directory is new or restored takes no part in its former cluster, and every other way to
 * treat a directory goes on working. Method: real processes, whose directories are moved, emptied and restored.
 */
@Timeout(300)
class LostDirectoryTest {
    private static final Pattern BOOTSTRAP_ID = Pattern.compile(",0=(\\w+)");

    @TempDir
    Path directory;

    @Test
    void shouldNotFormAQuorumWithAnEmptiedMember() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            String id = cluster.id(1);
            awaitRemembered(cluster.member(2), id);
            cluster.member(2).kill();
            cluster.ctlUntilDone(0, "put", "key", "value");
            cluster.member(0).kill();
            cluster.member(1).kill();
            Path former = Files.move(cluster.member(1).dataDirectory(), directory.resolve("former"));

            // With nobody to ask, the member bootstraps the cluster again.
            CompletableFuture<Void> refused = CompletableFuture.runAsync(() -> assertRefused(cluster, 1, id));
            cluster.member(1).await("a new log", LIMIT, () -> Files.exists(ids(cluster.member(1))));
            CompletableFuture<Void> lagging = CompletableFuture.runAsync(() -> cluster.start(2));
            refused.join();
            assertThat(lagging).isNotDone();

            // The former directory is welcome, at any path.
            cluster.member(1).withFlags(cluster.flags(1, "new", "--data-dir=" + former));
            cluster.start(1);
            lagging.join();
            assertThat(cluster.values(2, "key")).containsExactly("value");
        }
    }

    @Test
    void shouldRefuseOneRestoredMemberAndAcceptAllRestored() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), ours())) {
            String id = cluster.id(2);
            long clusterId = cluster.client(0).status().getHeader().getClusterId();
            cluster.ctlUntilDone(0, "put", "key", "saved");
            String bootstrapId = awaitBootstrap(cluster, 0, 1, 2);
            Path backup = directory.resolve("backup.db");
            cluster.ctlUntilDone(0, "snapshot", "save", backup.toString());
            cluster.ctlUntilDone(0, "put", "key", "later");
            assertThat(Etcdutl.ours("check", backup.toString()).success())
                    .contains("snapshot of bootstrap " + bootstrapId);

            restore(cluster, 2, backup);
            assertRefused(cluster, 2, id);
            assertThat(cluster.values(0, "key")).containsExactly("later");
            assertThat(cluster.member(0).log()).contains("ignoring a member whose data directory is new or restored");

            // The member that was refused has learned nothing from the old cluster. An orderly stop flushes the store,
            // whose revision the plan below shows.
            cluster.member(0).terminate(LIMIT);
            restore(cluster, 1, backup);
            cluster.start(1, 2);
            assertThat(cluster.client(2).status().getHeader().getClusterId()).isEqualTo(clusterId);
            assertThat(cluster.id(2)).isEqualTo(id);

            // A member that was forgotten neither serves nor disturbs the others.
            awaitAccepted(cluster.member(1));
            awaitAccepted(cluster.member(2));
            assertThat(cluster.member(0).tryStart(LIMIT)).endsWith("exit code 1");
            assertThat(cluster.member(0).log())
                    .contains("bootstrapped or restored twice", "of the bootstrap with ID " + bootstrapId);
            cluster.ctlUntilDone(1, "put", "other", "new");
            cluster.member(2).kill();
            Command.Result plan = Etcdutl.ours(
                    "recover",
                    cluster.member(0).dataDirectory().toString(),
                    cluster.member(2).dataDirectory().toString());
            assertThat(plan.out()).contains("bootstrap ID: " + bootstrapId, "revision: 3\n  keys: 1\n");
            assertThat(plan.err()).contains("are of different bootstraps");

            restore(cluster, 0, backup);
            cluster.start(0, 2);
            assertThat(cluster.values(0, "")).containsExactly("saved", "new");
            assertThat(awaitBootstrap(cluster, 0, 1, 2)).isNotEqualTo(bootstrapId);
            cluster.awaitEqualStores();
        }
    }

    /** As with kubeadm, the flags of the first member name only that member, and the others join. */
    @Test
    @Tag("long")
    @Tag("faults")
    void shouldRefuseTheEmptiedInitialMemberOfAClusterThatHasGrown() {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours())) {
            int second = cluster.addVoter(ours());
            String first = cluster.id(0);

            cluster.member(0).kill();
            cluster.member(0).withoutData().tryStart(LIMIT);
            assertThat(cluster.member(0).awaitEnd(LIMIT)).isOne();
            assertThat(cluster.member(0).log()).contains("member " + first + " is refused");
        }
    }

    /** A directory of an earlier release is one without the file. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldIdentifyEarlierDirectoriesAndKeepTheIdUnderEtcd() throws Exception {
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory, ours(), ours(), real())) {
            String id = cluster.id(1);
            for (int i = 0; i < 2; i++) {
                cluster.member(i).kill();
                Files.delete(ids(cluster.member(i)));
            }
            cluster.start(0, 1);
            awaitRemembered(cluster.member(0), id);

            ServerProcess member = cluster.member(1);
            member.terminate(LIMIT);
            Etcdutl.ours("export", "--data-dir=" + member.dataDirectory()).success();
            member.withProgram(real()).start();
            cluster.ctlUntilDone(1, "put", "key", "value");
            member.terminate(LIMIT);
            member.withProgram(ours()).start();
            cluster.member(2).kill();
            assertThat(cluster.values(1, "key")).containsExactly("value");

            member.kill();
            member.withoutData().withFlags(cluster.flags(1, "existing"));
            assertRefused(cluster, 1, id);
        }
    }

    private static void assertRefused(ProcessCluster cluster, int number, String id) {
        ServerProcess member = cluster.member(number);
        assertThat(member.tryStart(LIMIT)).endsWith("ended before it was ready, exit code 1");
        assertThat(member.log()).contains("member " + id + " is refused", "etcdutl member replace");
    }

    private static void restore(ProcessCluster cluster, int number, Path backup) {
        ServerProcess member = cluster.member(number);
        member.kill();
        member.withoutData();
        Etcdutl.ours(
                        "snapshot",
                        "restore",
                        backup.toString(),
                        "--name=m" + number,
                        "--data-dir=" + member.dataDirectory(),
                        "--initial-advertise-peer-urls=" + member.peerUrl(),
                        "--initial-cluster="
                                + String.join(
                                        ",",
                                        IntStream.range(0, cluster.size())
                                                .mapToObj(i -> "m" + i + "="
                                                        + cluster.member(i).peerUrl())
                                                .toList()))
                .success();
    }

    private static void awaitRemembered(ServerProcess member, String other) {
        member.await("the ID of " + other, LIMIT, () -> text(member).contains(other + "="));
    }

    /** Returns the bootstrap ID, once these members have the same. */
    private static String awaitBootstrap(ProcessCluster cluster, int... members) {
        Set<String> found = new HashSet<>();
        cluster.member(members[0]).await("one bootstrap ID", LIMIT, () -> {
            found.clear();
            for (int member : members) {
                Matcher entry = BOOTSTRAP_ID.matcher(text(cluster.member(member)));
                found.add(entry.find() ? entry.group(1) : "");
            }
            return found.size() == 1 && !found.contains("");
        });
        return found.iterator().next();
    }

    static void awaitAccepted(ServerProcess member) {
        member.await("an accepted directory", LIMIT, () -> text(member).contains("served true"));
    }

    private static String text(ServerProcess member) throws IOException {
        return Files.readString(ids(member));
    }

    private static Path ids(ServerProcess member) {
        return member.dataDirectory().resolve("member/wal/directory-ids");
    }
}
