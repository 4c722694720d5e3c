package dev.cairn.cluster.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.fixtures.Samples;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.meter.StorageMeter;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.raft.message.IdSet;
import dev.cairn.storage.directory.EtcdExport;
import dev.cairn.storage.recovery.DiskStorage;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.Metrics;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the data directory of an etcd 3.5 whose members were promoted or moved keeps its voters and their URLs, in
 * Cairn and when it is exported to etcd.
 */
@Timeout(60)
class TakenOverMemberTest {
    private static final IdSet VOTERS = IdSet.of(0x36ed59151db305a7L, 0x8c0df603be3ccc51L, 0xa298acd748d2cfb8L);

    @TempDir
    Path dataDir;

    private Path member;

    @BeforeEach
    void makeDirectories() throws Exception {
        member = dataDir.resolve("member");
        Files.createDirectories(member.resolve("snap"));
        Files.createDirectories(member.resolve("wal"));
    }

    private void unpack(String sample) throws Exception {
        Samples.unpack(sample + ".db", member.resolve("snap/db"));
        Samples.unpack(sample + ".wal", member.resolve("wal/0000000000000000-0000000000000000.wal"));
    }

    @SuppressWarnings("NullAway") // A member with a log queries no services.
    private Bootstrap.Result start() throws Exception {
        ServerConfig config = ((Outcome.Start) CommandLine.read(List.of("--data-dir=" + dataDir), Map.of())).config();
        return Bootstrap.run(
                config,
                MemoryPlan.ofHeap(config.heapBytes()),
                new DiskStorage(config),
                failure -> {},
                new StorageMeter(new Metrics()),
                Runnable::run,
                new BootstrapServices(null, null, null, name -> {}));
    }

    private static void stop(Bootstrap.Result started) throws Exception {
        started.state().wal().close();
        started.state().store().close();
        started.directory().close();
    }

    @Test
    void shouldStartWithAllVoters() throws Exception {
        unpack("promoted-learners");
        for (int i = 0; i < 2; i++) {
            Bootstrap.Result started = start();
            assertThat(started.state().raftStorage().initialState().confState().voters())
                    .isEqualTo(VOTERS);
            assertThat(new Cluster(started.state().identity(), started.state().store())
                            .view()
                            .voters())
                    .hasSize(3);
            stop(started);
        }
    }

    @Test
    void shouldExportAllVoters() throws Exception {
        unpack("promoted-learners");
        stop(start());
        EtcdExport.Result result = EtcdExport.run(dataDir, member.resolve("wal"), (written, all) -> {});
        List<String> members = new ArrayList<>();
        try (DatabaseFile database = DatabaseFile.open(result.database(), true, WorkProgress.UNSEEN)) {
            database.visit(new TableSource.Visitor() {
                private String bucket = "";

                @Override
                public void bucket(String name) {
                    bucket = name;
                }

                @Override
                public void pair(byte[] key, byte[] value) {
                    if (bucket.equals("members")) {
                        members.add(new String(value, StandardCharsets.UTF_8));
                    }
                }
            });
        }
        assertThat(members).hasSize(3).noneMatch(json -> json.contains("isLearner"));
    }

    /** Starts twice, because a crash may happen before the first start has flushed anything. */
    @Test
    void shouldUseTheNewUrlsOfMovedMembers() throws Exception {
        unpack("moved-member");
        Samples.unpack("moved-member.snap", member.resolve("snap/0000000000000002-000000000000000c.snap"));
        for (int i = 0; i < 2; i++) {
            Bootstrap.Result started = start();
            assertThat(new Cluster(started.state().identity(), started.state().store())
                            .view()
                            .members())
                    .flatExtracting(Member::peerUrls)
                    .containsExactly("http://127.0.0.1:2391");
            stop(started);
        }
    }
}
