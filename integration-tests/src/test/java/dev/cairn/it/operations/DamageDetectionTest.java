package dev.cairn.it.operations;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: damage is found, told from other failures, and leads to a repair where one is possible. */
@Timeout(400)
@OwnProcesses("damaged pages may crash the JVM")
class DamageDetectionTest {
    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final String DAMAGED = "\"runbook\":\"docs/operate/runbooks.md#damaged-member\"";

    @TempDir
    Path directory;

    @Test
    void shouldReportWhatTheScrubFindsAndServeOnWithoutPeers() throws IOException {
        try (ServerProcess server = ServerProcess.start(ours(), directory, "--auto-repair", "--scrub-interval=100ms")) {
            ctl(server, "put", "key", "never read again");
            ctl(server, "put", "key", "current");
            // Flushes the store.
            ctl(server, "endpoint", "hashkv");
            server.await("a pass", LIMIT, () -> server.logTail().contains("scrub found no damage"));
            FileDamage.flip(server.dataDirectory(), "never read again");
            server.await("the finding", LIMIT, () -> server.page("/metrics").contains("cairn_scrub_damaged 1"));
            awaitLog(server, "scrub found damage");
            assertThat(server.log()).contains("does not match its checksum", DAMAGED);
            assertThat(ctl(server, "get", "key")).contains("current");
        }
    }

    @Test
    void shouldCheckThePagesAfterEndsByASignal() throws IOException {
        try (ServerProcess server = ServerProcess.start(ours(), directory)) {
            ctl(server, "put", "key", "value");
            server.terminate(LIMIT);
            crashTwice(server);
            assertThat(server.tryStart(LIMIT)).endsWith("exit code 1");
            assertThat(server.logTail()).contains("but there is a page at offset", DAMAGED);
            Command.Result check =
                    Command.etcdutl("check", server.dataDirectory().toString());
            assertThat(check.exit()).isOne();
        }
    }

    @Test
    void shouldTellALostLogFromAMistypedFlag() throws IOException {
        try (ServerProcess server = ServerProcess.start(ours(), directory)) {
            server.terminate(LIMIT);
            assertThat(server.withFlags("--wal-dir=" + directory.resolve("typo"))
                            .tryStart(LIMIT))
                    .isNotNull();
            assertThat(server.logTail())
                    .contains("check --data-dir and --wal-dir")
                    .doesNotContain(DAMAGED);
            Files.move(server.dataDirectory().resolve("member/wal"), directory.resolve("lost"));
            assertThat(server.withFlags().tryStart(LIMIT)).isNotNull();
            assertThat(server.logTail()).contains(DAMAGED);
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    @MostlyWaits
    void shouldRepairWhatTheScrubFindsOnlyBesideAQuorum() {
        try (ProcessCluster cluster = bootstrap("--scrub-interval=200ms")) {
            String id = cluster.id(0);
            cluster.member(2).kill();
            FileDamage.LOG.inflict(cluster.member(0).dataDirectory());
            awaitLog(cluster.member(0), "scrub found damage");
            cluster.ctlUntilDone(0, "put", "still", "needed");
            awaitLog(cluster.member(0), "repair: waiting");
            assertThat(cluster.member(0).log()).doesNotContain("repair: begun");
            cluster.start(2);
            awaitRepair(cluster, 0, id);
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    @MostlyWaits
    void shouldRepairAStoreThatEndsTheProcess() throws IOException {
        try (ProcessCluster cluster = bootstrap()) {
            String id = cluster.id(0);
            ServerProcess member = cluster.member(0);
            member.terminate(LIMIT);
            crashTwice(member);
            member.start();
            awaitRepair(cluster, 0, id);
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    @MostlyWaits
    void shouldRepairAMemberWithAKeyThatNobodyHasWritten() throws KvException {
        try (ProcessCluster cluster = bootstrap()) {
            String id = cluster.id(0);
            ServerProcess member = cluster.member(0);
            for (int i = 0; i < 30; i++) {
                cluster.ctlUntilDone(0, "put", "key", "value");
            }
            member.terminate(LIMIT);
            try (MvccStore store = openStore(member)) {
                AppliedState applied = store.appliedState();
                store.put(put("invented", ""));
                store.applied(applied.index(), applied.term());
            }
            cluster.ctlUntilDone(1, "put", "key", "right");
            cluster.start(0);

            assertThat(member.log()).contains("the data differs from that of the majority");
            assertThat(ctl(member, "get", "invented", "--consistency=s")).isBlank();
            awaitRepair(cluster, 0, id);
        }
    }

    @Test
    @Tag("long")
    @Tag("faults")
    @MostlyWaits
    void shouldNotReplaceAMemberWhileTheLeaderDiffers() throws IOException, KvException {
        try (ProcessCluster cluster =
                bootstrap("--repair-empty-data-dir", "--snapshot-count=10", "--snapshot-catchup-entries=5")) {
            for (int i = 0; i < 30; i++) {
                cluster.ctlUntilDone(0, "put", "key", "value");
            }
            cluster.makeLeader(1);
            divergeInThePast(cluster, 0);
            assertThat(cluster.member(0).log()).doesNotContain("repair: begun");
            cluster.makeLeader(0);
            String members = cluster.ctlUntilDone(1, "member", "list");
            ServerProcess emptied = cluster.member(2);
            emptied.kill();

            CompletableFuture<?> start =
                    CompletableFuture.runAsync(() -> emptied.withoutData().tryStart(LIMIT));

            awaitLog(emptied, "docs/operate/runbooks.md#corrupt");
            assertThat(cluster.ctlUntilDone(1, "member", "list")).isEqualTo(members);
            emptied.kill();
            start.join();
        }
    }

    private ProcessCluster bootstrap(String... flags) {
        List<String> all = new ArrayList<>(List.of(flags));
        all.add("--auto-repair");
        ProcessCluster cluster = ProcessCluster.bootstrap(directory, all, ours(), ours(), ours());
        cluster.ctlUntilDone(0, "put", "key", "value");
        cluster.awaitEqualStores();
        return cluster;
    }

    /**
     * Gives a follower another past revision than its peers, with a valid checksum. The hash that members compare all
     * the time leaves out past revisions, so the member keeps running.
     */
    private void divergeInThePast(ProcessCluster cluster, int number) throws IOException, KvException {
        ServerProcess member = cluster.member(number);
        Path file = member.dataDirectory().resolve("member/lmdb/data.mdb");
        cluster.awaitEqualStores();
        member.terminate(LIMIT);
        Path before = Files.copy(file, directory.resolve("before"));
        cluster.start(number);
        ctl(member, "put", "key", "written");
        ctl(member, "put", "key", "current");
        member.terminate(LIMIT);

        AppliedState applied;
        try (MvccStore after = openStore(member)) {
            applied = after.appliedState();
        }
        Files.move(before, file, StandardCopyOption.REPLACE_EXISTING);
        try (MvccStore forged = openStore(member)) {
            forged.put(put("key", "invented"));
            forged.put(put("key", "current"));
            forged.applied(applied.index(), applied.term());
        }
        cluster.start(number);
    }

    private static MvccStore openStore(ServerProcess stopped) {
        return MvccStore.open(StoreOptions.lmdb(stopped.dataDirectory().resolve("member/lmdb"), 0));
    }

    private static PutRequest put(String key, String value) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    /** Cuts the store after its meta pages, which then refer to pages beyond the end of the file. */
    private void crashTwice(ServerProcess server) throws IOException {
        Path store = server.dataDirectory().resolve("member/lmdb/data.mdb");
        try (RandomAccessFile file = new RandomAccessFile(store.toFile(), "rw")) {
            file.setLength(8192);
        }
        server.withJavaOptions("-XX:-CreateCoredumpOnCrash -XX:ErrorFile=" + directory.resolve("crash"));
        for (int i = 0; i < 2; i++) {
            assertThat(server.tryStart(LIMIT)).isNotNull();
            assertThat(server.logTail()).contains("SIGBUS");
        }
    }

    private static void awaitRepair(ProcessCluster cluster, int number, String oldId) {
        cluster.member(number).await("a voter with a new ID", LIMIT, () -> {
            // The member itself may apply its promotion last.
            String members = cluster.ctl(number, "member", "list").out();
            return !members.contains(oldId)
                    && members.lines().filter(line -> line.endsWith("false")).count() == 3;
        });
        cluster.ctlUntilDone(number, "put", "after", "the repair");
        cluster.awaitEqualStores();
    }

    private static void awaitLog(ServerProcess server, String text) {
        server.await(text, LIMIT, () -> server.log().contains(text));
    }

    private static String ctl(ServerProcess server, String... arguments) {
        return server.ctl(arguments).success();
    }
}
