package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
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
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            String id = group.id(1);
            awaitRemembered(group.member(2), id);
            group.member(2).kill();
            group.ctlUntilDone(0, "put", "key", "value");
            group.member(0).kill();
            group.member(1).kill();
            Path former = Files.move(group.member(1).dataDirectory(), directory.resolve("former"));

            // With nobody to ask, the member bootstraps the cluster again.
            CompletableFuture<Void> refused = CompletableFuture.runAsync(() -> assertRefused(group, 1, id));
            group.member(1).await("a new log", Group.LIMIT, () -> Files.exists(ids(group.member(1))));
            CompletableFuture<Void> lagging = CompletableFuture.runAsync(() -> group.start(2));
            refused.join();
            assertThat(lagging).isNotDone();

            // The former directory is welcome, at any path.
            group.member(1).withFlags(group.flags(1, "new", "--data-dir=" + former));
            group.start(1);
            lagging.join();
            assertThat(group.values(2, "key")).containsExactly("value");
        }
    }

    @Test
    void shouldRefuseOneRestoredMemberAndAcceptAllRestored() throws Exception {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.ours())) {
            String id = group.id(2);
            long cluster = group.client(0).status().getHeader().getClusterId();
            group.ctlUntilDone(0, "put", "key", "saved");
            String bootstrapId = awaitBootstrap(group, 0, 1, 2);
            Path backup = directory.resolve("backup.db");
            group.ctlUntilDone(0, "snapshot", "save", backup.toString());
            group.ctlUntilDone(0, "put", "key", "later");
            assertThat(Etcdutl.ours("check", backup.toString()).success())
                    .contains("snapshot of bootstrap " + bootstrapId);

            restore(group, 2, backup);
            assertRefused(group, 2, id);
            assertThat(group.values(0, "key")).containsExactly("later");
            assertThat(group.member(0).log()).contains("ignoring a member whose data directory is new or restored");

            // The member that was refused has learned nothing from the old cluster.
            group.member(0).kill();
            restore(group, 1, backup);
            group.start(1, 2);
            assertThat(group.client(2).status().getHeader().getClusterId()).isEqualTo(cluster);
            assertThat(group.id(2)).isEqualTo(id);

            // A member that was forgotten neither serves nor disturbs the others.
            awaitAccepted(group.member(1));
            awaitAccepted(group.member(2));
            assertThat(group.member(0).tryStart(Group.LIMIT)).endsWith("exit code 1");
            assertThat(group.member(0).log())
                    .contains("bootstrapped or restored twice", "of the bootstrap with ID " + bootstrapId);
            group.ctlUntilDone(1, "put", "other", "new");
            group.member(2).kill();
            Command.Result plan = Etcdutl.ours(
                    "recover",
                    group.member(0).dataDirectory().toString(),
                    group.member(2).dataDirectory().toString());
            assertThat(plan.out()).contains("bootstrap ID: " + bootstrapId, "revision: 3\n  keys: 1\n");
            assertThat(plan.err()).contains("are of different bootstraps");

            restore(group, 0, backup);
            group.start(0, 2);
            assertThat(group.values(0, "")).containsExactly("saved", "new");
            assertThat(awaitBootstrap(group, 0, 1, 2)).isNotEqualTo(bootstrapId);
            group.awaitEqualStores();
        }
    }

    /** As with kubeadm, the flags of the first member name only that member, and the others join. */
    @Test
    @Tag("long")
    @Tag("faults")
    void shouldRefuseTheEmptiedInitialMemberOfAClusterThatHasGrown() {
        try (Group group = Group.bootstrap(directory, Group.ours())) {
            int second = group.prepare(Group.ours());
            group.changeUntilDone(
                    "member", "add", "m1", "--peer-urls=" + group.member(second).peerUrl());
            group.member(second).withFlags(group.flags(second, "existing"));
            group.start(second);
            String first = group.id(0);

            group.member(0).kill();
            group.member(0).withoutData().tryStart(Group.LIMIT);
            assertThat(group.member(0).awaitEnd(Group.LIMIT)).isOne();
            assertThat(group.member(0).log()).contains("member " + first + " is refused");
        }
    }

    /** A directory of an earlier release is one without the file. */
    @Test
    @Tag("long")
    @Tag("mixes")
    void shouldIdentifyEarlierDirectoriesAndKeepTheIdUnderEtcd() throws Exception {
        try (Group group = Group.bootstrap(directory, Group.ours(), Group.ours(), Group.real())) {
            String id = group.id(1);
            for (int i = 0; i < 2; i++) {
                group.member(i).kill();
                Files.delete(ids(group.member(i)));
            }
            group.start(0, 1);
            awaitRemembered(group.member(0), id);

            ServerProcess member = group.member(1);
            member.terminate(Group.LIMIT);
            Etcdutl.ours("export", "--data-dir=" + member.dataDirectory()).success();
            member.withProgram(Group.real()).start();
            group.ctlUntilDone(1, "put", "key", "value");
            member.terminate(Group.LIMIT);
            member.withProgram(Group.ours()).start();
            group.member(2).kill();
            assertThat(group.values(1, "key")).containsExactly("value");

            member.kill();
            member.withoutData().withFlags(group.flags(1, "existing"));
            assertRefused(group, 1, id);
        }
    }

    private static void assertRefused(Group group, int number, String id) {
        ServerProcess member = group.member(number);
        assertThat(member.tryStart(Group.LIMIT)).endsWith("ended before it was ready, exit code 1");
        assertThat(member.log())
                .contains(
                        "member " + id + " is refused",
                        "etcdctl member remove " + id + ", etcdctl member add m" + number + " --peer-urls="
                                + member.peerUrl());
    }

    private static void restore(Group group, int number, Path backup) {
        ServerProcess member = group.member(number);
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
                                        IntStream.range(0, group.size())
                                                .mapToObj(i -> "m" + i + "="
                                                        + group.member(i).peerUrl())
                                                .toList()))
                .success();
    }

    private static void awaitRemembered(ServerProcess member, String other) {
        member.await("the ID of " + other, Group.LIMIT, () -> text(member).contains(other + "="));
    }

    /** Returns the bootstrap ID, once these members have the same. */
    private static String awaitBootstrap(Group group, int... members) {
        Set<String> found = new HashSet<>();
        group.member(members[0]).await("one bootstrap ID", Group.LIMIT, () -> {
            found.clear();
            for (int member : members) {
                Matcher entry = BOOTSTRAP_ID.matcher(text(group.member(member)));
                found.add(entry.find() ? entry.group(1) : "");
            }
            return found.size() == 1 && !found.contains("");
        });
        return found.iterator().next();
    }

    static void awaitAccepted(ServerProcess member) {
        member.await("an accepted directory", Group.LIMIT, () -> text(member).contains("served true"));
    }

    private static String text(ServerProcess member) throws IOException {
        return Files.readString(ids(member));
    }

    private static Path ids(ServerProcess member) {
        return member.dataDirectory().resolve("member/wal/directory-ids");
    }
}
