package dev.cairn.it.crash;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.it.backup.Backups;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.kit.WriteLedger;
import dev.cairn.it.process.OwnProcesses;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.testing.Seed;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: whenever the server is killed, the files in the backup directory are valid, and every archived point in time is
 * restored as clients saw it then. Method: writers, full backups every second, and SIGKILL at random times that depend
 * on the seed; ranges that were read earlier are compared with restores.
 */
@Timeout(300)
@OwnProcesses("kills a member while it writes backups")
class BackupCrashTest {
    private static final int ROUNDS = Trials.of(3);
    private static final int WRITERS = 6;
    private static final int SAMPLES_A_ROUND = 3;
    private static final long BUMP = 1_000_000_000;

    @TempDir
    Path directory;

    private long seed;
    private Random random = new Random(0);

    @BeforeEach
    void chooseSeed() {
        seed = Seed.choose();
        random = new Random(seed);
    }

    /** All keys at a revision. */
    private static Map<String, KeyValue> read(ServerProcess server, long revision) {
        try (StubClient client = StubClient.of(server).withLargeResponses()) {
            RangeResponse response = client.get(prefixOf("").setRevision(revision));
            Map<String, KeyValue> keys = new TreeMap<>();
            response.getKvsList().forEach(each -> keys.put(each.getKey().toStringUtf8(), each));
            return keys;
        }
    }

    private static long currentRevision(ServerProcess server) {
        try (StubClient client = StubClient.of(server).withLargeResponses()) {
            return client.get("none").getHeader().getRevision();
        }
    }

    private static Map<String, KeyValue> restored(Path backups, long revision) throws IOException {
        PointInTime way = new Backups(backups).find(new Target.AtRevision(revision));
        Map<String, KeyValue> keys = new TreeMap<>();
        try (DatabaseFile full = DatabaseFile.open(way.full().file(), false, WorkProgress.UNSEEN)) {
            way.from(full).visit(new TableSource.Visitor() {
                private boolean inKeys;

                @Override
                public void bucket(String name) {
                    inKeys = name.equals("key");
                }

                @Override
                public void pair(byte[] key, byte[] value) throws IOException {
                    if (inKeys) {
                        KeyValue row = KeyValue.parseFrom(value);
                        String name = row.getKey().toStringUtf8();
                        if (EtcdRevision.decode("key", key).tombstone()) {
                            keys.remove(name);
                        } else {
                            keys.put(name, row);
                        }
                    }
                }
            });
        }
        return keys;
    }

    private static void checkFiles(Path backups) {
        try {
            for (BackupDirectory.Full full : new Backups(backups).fulls()) {
                DatabaseFile.open(full.file(), false, WorkProgress.UNSEEN).close();
                try (BoltFile file = BoltFile.open(full.file())) {
                    file.check();
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void shouldGiveBackWhatReadersSawWheneverItIsKilled() throws Exception {
        String replay = Seed.replay(seed);
        Path backups = Files.createDirectory(directory.resolve("backups"));
        WriteLedger ledger = new WriteLedger();
        TreeMap<Long, Map<String, KeyValue>> seen = new TreeMap<>();
        try (ServerProcess server = ServerProcess.prepare(
                Programs.ours(),
                directory,
                "--backup-dir=" + backups,
                "--backup-interval=1s",
                "--backup-retention=0",
                "--backup-archive")) {
            server.start();
            new Backups(backups).awaitReached(new Target.AtRevision(1), server);
            for (int round = 0; round < ROUNDS; round++) {
                try (Writers writers = new Writers(ledger, server.target(), "round" + round, WRITERS, random)) {
                    for (int i = 0; i < SAMPLES_A_ROUND; i++) {
                        int target = ledger.acknowledged() + 20 + random.nextInt(300);
                        assertThat(writers.awaitAcknowledged(target)).as(replay).isTrue();
                        long revision = currentRevision(server);
                        seen.put(revision, read(server, revision));
                    }
                    // Random, so that the kill hits full backups, archive segments and syncs.
                    Thread.sleep(random.nextInt(1500));
                    server.kill();
                } catch (StatusRuntimeException e) {
                    throw new AssertionError(replay + "\n" + server.logTail(), e);
                }
                checkFiles(backups);
                server.start();
            }
            long newest = currentRevision(server);
            seen.put(newest, read(server, newest));
            new Backups(backups).awaitReached(new Target.AtRevision(newest), server);
            // History was never interrupted, so there is only one archive line.
            assertThat(server.log().split("started new archive", -1)).as(replay).hasSize(2);
            assertThat(server.log()).doesNotContain("failed to archive", "failed to take full backup");
        }
        checkFiles(backups);
        for (Map.Entry<Long, Map<String, KeyValue>> sample : seen.entrySet()) {
            assertThat(restored(backups, sample.getKey()))
                    .as("%s revision %d", replay, sample.getKey())
                    .isEqualTo(sample.getValue());
        }
        Map.Entry<Long, Map<String, KeyValue>> chosen =
                seen.headMap(seen.lastKey(), false).lastEntry();
        for (Path program : new Path[] {Programs.real("etcd"), Programs.ours()}) {
            checkServed(backups, program, chosen.getKey(), chosen.getValue());
        }
    }

    @Test
    @Tag("long")
    @Tag("crashes")
    void shouldGoOnWhereTheLeaderBeforeHasStopped() throws Exception {
        Path backups = Files.createDirectory(directory.resolve("backups"));
        TreeMap<Long, Map<String, KeyValue>> seen = new TreeMap<>();
        Path ours = Programs.ours();
        try (ProcessCluster cluster = ProcessCluster.bootstrap(
                directory,
                List.of("--backup-dir=" + backups, "--backup-interval=1h", "--backup-archive"),
                ours,
                ours,
                ours)) {
            int first = cluster.awaitLeader();
            new Backups(backups).awaitReached(new Target.AtRevision(1), cluster.member(first));
            for (int round = 0; round < ROUNDS; round++) {
                int leader = cluster.awaitLeader();
                int other = (leader + 1 + random.nextInt(2)) % 3;
                for (int i = 0; i < 10 + random.nextInt(20); i++) {
                    cluster.ctlUntilDone(other, "put", "key-" + random.nextInt(9), round + "/" + i);
                }
                long revision = currentRevision(cluster.member(other));
                seen.put(revision, read(cluster.member(other), revision));
                if (round % 2 == 1) {
                    cluster.makeLeader(other);
                } else {
                    cluster.member(leader).kill();
                    cluster.ctlUntilDone(other, "put", "without", "m" + leader);
                    cluster.start(leader);
                }
            }
            int last = cluster.awaitLeader();
            long newest = currentRevision(cluster.member(last));
            seen.put(newest, read(cluster.member(last), newest));
            new Backups(backups).awaitReached(new Target.AtRevision(newest), cluster.member(last));
        }
        // Despite the changes of leader, there was only one backup in this hour, and only one archive line.
        assertThat(new Backups(backups).fulls()).as(Seed.replay(seed)).hasSize(1);
        for (Map.Entry<Long, Map<String, KeyValue>> sample : seen.entrySet()) {
            assertThat(restored(backups, sample.getKey()))
                    .as("%s revision %d", Seed.replay(seed), sample.getKey())
                    .isEqualTo(sample.getValue());
        }
    }

    /** Tests the restore command, and a server on the restored data. */
    private void checkServed(Path backups, Path program, long revision, Map<String, KeyValue> expected) {
        Path place = directory.resolve("served-" + program.toString().hashCode());
        try (ServerProcess server = ServerProcess.prepare(program, place).reserve()) {
            Etcdutl.ours(
                            "snapshot",
                            "restore",
                            backups.toString(),
                            "--to-revision=" + revision,
                            "--data-dir=" + server.dataDirectory(),
                            "--name=default",
                            "--initial-cluster=default=" + server.peerUrl(),
                            "--initial-advertise-peer-urls=" + server.peerUrl())
                    .success();
            server.start();
            assertThat(currentRevision(server)).isGreaterThan(revision + BUMP);
            assertThat(read(server, 0)).isEqualTo(expected);
            // A client that has seen later revisions than the restored one is notified that it has to start again.
            assertThat(server.ctl("get", "any", "--rev=" + (revision + 5)).err())
                    .contains("required revision has been compacted");
        }
    }
}
