package dev.cairn.backup.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.backup.destination.ListedFiles;
import dev.cairn.files.Directories;
import dev.cairn.mvcc.Table;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.telemetry.metrics.BackupMetrics;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a clone of any kind neither deletes the backups of its original, nor is restored in its place. */
@Timeout(120)
class CloneTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @TempDir
    Path top;

    private TestCluster production;

    @BeforeEach
    void open() throws IOException {
        production = new TestCluster(top);
        production.interval = MINUTE;
        production.retention = 2;
    }

    private static void pass(Duration time, Set<TestCluster> writing, TestCluster... clusters) {
        for (long step = 0; step < time.dividedBy(TestCluster.STEP); step++) {
            for (TestCluster each : clusters) {
                if (writing.contains(each)) {
                    each.write(TestCluster.STEP);
                } else {
                    each.tick();
                }
            }
        }
    }

    private void assertListed(TestCluster... clusters) {
        for (TestCluster each : clusters) {
            assertThatThrownBy(production::restoreLatest)
                    .hasMessageContaining("has backups of " + clusters.length + " clusters; specify one of them")
                    .hasMessageFindingMatch("--branch=" + BackupDirectory.hex(each.timeline()) + " .* to "
                            + each.revision() + " at .*, with \\d+ key");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "true,true,true",
        "true,true,false",
        "true,false,true",
        "true,false,false",
        "false,true,true",
        "false,true,false",
        "false,false,false"
    })
    void shouldKeepAndListBothBranchesUntilOneIsChosen(boolean inBucket, boolean archive, boolean busy)
            throws IOException {
        production.bucket = inBucket ? new MemoryBucket() : null;
        production.archive = archive;
        production.start(1, "production");
        production.write(MINUTE);
        TestCluster staging = production.cloneOf(production.copy());
        staging.start(1, inBucket ? "staging" : "production");
        pass(MINUTE, busy ? Set.of(production, staging) : Set.of(staging), production, staging);
        pass(MINUTE.multipliedBy(2), Set.of(), production, staging);
        assertThat(List.of(production, staging))
                .allSatisfy(each -> assertThat(each.leading().status().getFork())
                        .contains("this cluster writes branch " + BackupDirectory.hex(each.timeline())));

        // Production is lost, and staging goes on for much longer than the retention.
        production.kill(1);
        staging.write(MINUTE.multipliedBy(5));
        staging.idle(MINUTE.multipliedBy(2));
        assertListed(production, staging);
        assertThat(production.restoreOwnBranch()).isEqualTo(production.revision());
        assertThat(staging.restoreOwnBranch()).isEqualTo(staging.revision());
        assertThat(production.restore(new Target.AtRevision(2)))
                .as("before the fork")
                .isEqualTo(2);

        staging.choose();
        staging.idle(MINUTE.multipliedBy(3));
        assertThat(staging.leading().status().getFork()).isEmpty();
        assertThat(staging.restoreLatest()).isEqualTo(staging.revision());
        assertThatThrownBy(() -> staging.restore(new Target.AtRevision(2)))
                .hasMessageContaining("the oldest full backup");
        if (!busy) {
            // The idle original has nothing but ancestors of the chosen cluster.
            return;
        }
        assertThat(production.restoreOwnBranch())
                .as("abandoned, but not deleted")
                .isEqualTo(production.revision());

        production.choose();
        assertThat(production.restoreLatest()).isEqualTo(production.revision());
        staging.idle(MINUTE.multipliedBy(2));
        assertThat(staging.leading().status().getFork()).as("it still runs").isNotEmpty();
        assertListed(production, staging);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotLetARestoreDrillAbandonAClusterThatRuns(boolean inBucket) throws IOException {
        production.retention = 9;
        production.bucketRetention = 9;
        production.bucket = inBucket ? new MemoryBucket() : null;
        production.start(1, "all");
        production.write(MINUTE);
        TestCluster drill = production.cloneOf(production.copy());
        drill.rebootstrap(0xf2);
        drill.start(1, inBucket ? "drill" : "all");
        pass(MINUTE.multipliedBy(3), Set.of(production, drill), production, drill);
        drill.stop();
        assertThat(production.leading().status().getFork())
                .contains(drill.directoryOf(1).name());
        BranchChoice selection = drill.open(drill.source());
        assertThat(selection.olderBranchesStillWritten(selection.branchOf(drill.timeline())))
                .map(Branch::id)
                .containsExactly(production.timeline());
        assertThat(selection.olderBranchesStillWritten(selection.branchOf(production.timeline())))
                .isEmpty();

        drill.choose();
        production.idle(MINUTE.multipliedBy(2));
        assertListed(production, drill);
        assertThat(production.leading().status().getFork()).isNotEmpty();

        production.choose();
        production.idle(MINUTE.multipliedBy(2));
        assertThat(production.leading().status().getFork()).isEmpty();
        assertThat(production.restoreLatest()).isEqualTo(production.revision());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldSeeAForkInOneChangeOfAUserAfterTheCopy(boolean inBucket) throws IOException {
        production.bucket = inBucket ? new MemoryBucket() : null;
        production.interval = Duration.ofHours(1);
        production.start(1, "all");
        production.write(MINUTE);
        TestCluster rolledBack = production.cloneOf(production.copy());
        production.fixture.set(Table.AUTH_USERS, "lost", "hash");
        production.stop();
        rolledBack.start(1, inBucket ? "other" : "all");
        rolledBack.write(MINUTE);
        rolledBack.idle(MINUTE);
        assertThat(rolledBack.leading().status().getFork()).isNotEmpty();
        assertListed(production, rolledBack);
        for (TestCluster each : List.of(production, rolledBack)) {
            PointInTime point = each.open(each.source())
                    .find(each.latest(), OptionalLong.of(each.timeline()), false)
                    .point();
            assertThat(BackupFixture.settingsOf(point)).hasSize(each.equals(production) ? 1 : 0);
        }
    }

    @Test
    void shouldReadASegmentOnlyAsFarAsTheBranchSharesIt() throws IOException {
        production.interval = Duration.ofHours(1);
        production.start(1, "all");
        production.write(MINUTE);
        TestCluster rolledBack = production.cloneOf(production.copy());
        production.write(MINUTE);
        production.stop();
        rolledBack.start(1, "all");
        rolledBack.write(MINUTE.multipliedBy(2));
        assertThat(ListedFiles.in(production.directoryOf(1)).fulls()).hasSize(1);
        for (TestCluster each : List.of(production, rolledBack)) {
            for (long revision = 2; revision <= each.revision(); revision++) {
                assertThat(each.restore(
                                each.source(), new Target.AtRevision(revision), OptionalLong.of(each.timeline())))
                        .isEqualTo(revision);
            }
        }
    }

    @Test
    void shouldTakeACopyThatReplacesItsOriginalForARestart() throws IOException {
        production.start(1, "all");
        production.write(MINUTE);
        production.stop();
        TestCluster moved = production.cloneOf(production.copy());
        moved.start(1, "all");
        moved.write(MINUTE.multipliedBy(4));
        assertThat(moved.leading().status().getFork()).isEmpty();
        assertThat(ListedFiles.in(moved.directoryOf(1)).fulls()).hasSize(2);
        assertThat(moved.restoreLatest()).isEqualTo(moved.revision());
    }

    @Test
    void shouldAskAfterARestoreUntilTheNewClusterIsChosen() throws IOException {
        production.start(1, "all");
        production.write(MINUTE);
        Instant before = production.fixture.now();
        long then = production.revision();
        production.idle(TestCluster.STEP);
        production.stop();
        TestCluster restored = production.cloneOf(production.copy());
        restored.rebootstrap(0xf2);
        restored.start(1, "all");
        restored.write(MINUTE.multipliedBy(4));
        assertListed(production, restored);
        restored.choose();
        assertThat(restored.restoreLatest()).isEqualTo(restored.revision());
        assertThatThrownBy(() -> restored.restore(new Target.AtTime(before)))
                .hasMessageContainingAll(
                        "An abandoned branch may have this point",
                        "--branch=" + BackupDirectory.hex(production.timeline()));
        assertThat(production.restore(
                        production.source(), new Target.AtTime(before), OptionalLong.of(production.timeline())))
                .isEqualTo(then);

        // The old cluster is started again, so the choice no longer holds.
        production.start(1, "all");
        production.write(MINUTE);
        assertListed(production, restored);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldAskForAChoiceBesideAnotherClusterIdOnlyAfterARestore(boolean restored) throws IOException {
        BackupDirectory former = BackupDirectory.of(Files.createDirectory(top.resolve("all")), 0xc0, 0xf0);
        former.prepare();
        Files.createFile(former.full(production.fixture.now(), 5, 9, 7));
        if (restored) {
            // A restored store has revisions that no entry of its log has made.
            PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key"));
            TxnRequest txn = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                    .build();
            production.fixture.apply(new BackupFixture.Entry(
                    0,
                    store -> {
                        for (int i = 0; i < 5; i++) {
                            store.txn(txn);
                        }
                    },
                    true));
        }
        BackupMetrics metrics = production.start(1, "all").metrics();
        production.tick();
        assertThat(metrics.forked.value()).isEqualTo(restored ? 1 : 0);
        production.choose();
        production.tick();
        assertThat(metrics.forked.value()).isZero();
    }

    @Test
    void shouldNeedTheChoiceOnlyInTheBucketAfterARestore() throws IOException {
        production.bucket = new MemoryBucket();
        production.start(1, "own");
        production.write(MINUTE);
        production.stop();
        TestCluster restored = production.cloneOf(production.copy());
        restored.rebootstrap(0xf2);
        restored.start(1, "own");
        restored.write(MINUTE);
        assertThat(restored.leading().status().getFork()).startsWith("s3://");

        restored.choose();
        restored.idle(MINUTE);
        assertThat(restored.leading().status().getFork()).isEmpty();
    }

    @Test
    void shouldNoticeACopyOfARunningProcess() throws IOException {
        production.bucket = new MemoryBucket();
        production.start(1, "production");
        production.write(MINUTE);
        TestCluster copy = production.cloneOf(production.copy());
        copy.startWithinTerm(1, "copy");
        pass(MINUTE.multipliedBy(2), Set.of(copy), production, copy);
        List<String> objects = production.bucket.keys("");
        pass(MINUTE.multipliedBy(4), Set.of(copy), production, copy);
        assertThat(production.bucket.keys("")).containsAll(objects);
        assertThat(production.leading().status().getFork()).contains("a copy of this running member");
        assertThatThrownBy(production::restoreLatest).hasMessageContaining("two copies of a running member");

        copy.kill(1);
        production.start(1, "production");
        production.write(MINUTE);
        production.idle(MINUTE);
        production.choose();
        assertThat(production.restoreLatest()).isEqualTo(production.revision());
    }

    @Test
    void shouldFollowAClusterThatGetsItsBootstrapIdLate() throws IOException {
        production.bootstrapId = 0;
        production.start(1, "all");
        production.start(2, "all");
        production.write(MINUTE);
        long early = production.revision();
        production.elect(2);
        production.write(MINUTE);
        for (long bootstrapId : List.of(7L, 6L)) {
            production.bootstrapId = bootstrapId;
            production.write(MINUTE.multipliedBy(3));
        }
        assertThat(Directories.list(top.resolve("all"))).hasSize(4);
        assertThat(production.restoreLatest()).isEqualTo(production.revision());
        assertThat(production.restore(new Target.AtRevision(early))).isEqualTo(early);
    }
}
