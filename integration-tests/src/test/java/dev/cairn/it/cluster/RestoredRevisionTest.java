package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.parallel.MostlyWaits;
import dev.cairn.member.restore.RevisionBump;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: after a restore without further flags, no revision that a client has seen stands for other data. */
@Timeout(300)
class RestoredRevisionTest {
    private static final long BEGUN_REVISION = RevisionBump.ofDate(Instant.now());

    @TempDir
    Path directory;

    private Path snapshot() {
        return directory.resolve("saved.db");
    }

    /** Returns the revision of a write after the snapshot. */
    private long saveAndWriteOn() {
        try (ProcessCluster old = ProcessCluster.bootstrap(directory.resolve("old"), real())) {
            old.client(0).put("key", "saved");
            old.ctl(0, "snapshot", "save", snapshot().toString()).success();
            old.client(0).put("key", "undone");
            return old.client(0).revision();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void shouldEndOldWatchesAndBeginAtOneRevision(int size) {
        long seen = saveAndWriteOn();
        Path[] servers = Collections.nCopies(size, ours()).toArray(Path[]::new);
        try (ProcessCluster cluster =
                ProcessCluster.restore(directory.resolve("new"), List.of(), snapshot(), Etcdutl::ours, servers)) {
            long first = cluster.client(0).revision();
            assertThat(first).isGreaterThan(seen);
            assertThat(cluster.client(size - 1).revision()).isEqualTo(first);
            assertThat(cluster.ctl(0, "get", "key").success()).contains("saved");
            assertThat(cluster.ctl(0, "watch", "key", "--rev=" + (seen + 1)).err())
                    .contains("required revision has been compacted");
        }
    }

    /** The last member of the second cluster runs etcd, which must get the raised store in place of the entry. */
    @Test
    @MostlyWaits
    void shouldUseNoRevisionOfAnEarlierRestoreOfTheSameSnapshot() {
        saveAndWriteOn();
        long used;
        try (ProcessCluster first = ProcessCluster.restore(
                directory.resolve("first"), List.of(), snapshot(), Etcdutl::ours, ours(), ours())) {
            used = first.client(0).put("key", "first life");
            assertThat(used).isGreaterThan(BEGUN_REVISION);
        }
        try (ProcessCluster second = ProcessCluster.restored(
                directory.resolve("second"), List.of(), snapshot(), Etcdutl::ours, ours(), ours(), real())) {
            second.start(0, 1);
            second.start(2);
            assertThat(second.client(2).put("key", "second life")).isGreaterThan(used);
            second.awaitEqualStores();
        }
    }

    @Test
    void shouldTakeOnlyAFirstRevisionAboveTheSnapshot() {
        saveAndWriteOn();
        Path target = directory.resolve("new");
        String file = snapshot().toString();
        assertThat(Etcdutl.ours("snapshot", "restore", file, "--data-dir=" + target, "--first-revision=2")
                        .err())
                .contains("the first revision must be above 2");
        assertThat(target).doesNotExist();

        Etcdutl.ours("snapshot", "restore", file, "--data-dir=" + target, "--first-revision=4000")
                .success();
        assertThat(Etcdutl.ours("snapshot", "status", target + "/member/snap/db")
                        .success())
                .contains(", 4000, ");
    }
}
