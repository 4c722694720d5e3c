package dev.cairn.backup.schedule;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.files.Directories;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.StoreFailedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Goal: a writer that cannot write says why and serves on, a healthy member takes over, and the role comes to rest. */
@Timeout(120)
class StandInTest {
    private final MemoryBucket bucket = new MemoryBucket();

    @TempDir
    Path top;

    private TestCluster cluster;

    @BeforeEach
    void open() throws IOException {
        cluster = new TestCluster(top);
        cluster.bucket = bucket;
        cluster.interval = Duration.ofHours(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldFailTheBackupButNotTheStoreOnDamage(boolean archive) throws IOException {
        cluster.archive = archive;
        TestCluster.Member member = cluster.start(1, "one");
        for (int i = 0; i < 9; i++) {
            cluster.fixture.put("key", 0);
        }
        cluster.fixture.damage(4);
        cluster.write(ofMinutes(1));
        assertThat(member.status().getFailure()).startsWith("the store is damaged: the record of table rev");
        assertThat(member.metrics().fullFailing.value()).isEqualTo(1);
        assertThat(member.metrics().archiveFailing.value()).isEqualTo(archive ? 1 : 0);
        assertThat(cluster.revision()).isEqualTo(16);

        // A read that somebody has asked for still stops the store, on the same thread.
        assertThatThrownBy(cluster.fixture.store::hash).isInstanceOf(DamagedStoreException.class);
        assertThatThrownBy(() -> cluster.fixture.put("key", 0)).isInstanceOf(StoreFailedException.class);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {true, false})
    void shouldStandInForALeaderWithADamagedStore(boolean inBucket) throws IOException {
        cluster.bucket = inBucket ? bucket : null;
        cluster.interval = ofMinutes(2);
        BackupFixture ofLeader = cluster.fixture.replica();
        cluster.ownStores.put(1L, ofLeader.store);
        cluster.start(1, "one");
        cluster.start(2, inBucket ? "two" : "one");
        cluster.write(ofMinutes(1));
        assertThat(cluster.writers()).containsExactly(1L);

        ofLeader.damage(4);
        cluster.write(ofMinutes(3));
        assertWriterStays(2);
        assertThat(cluster.leading().status().getFailure()).startsWith("the store is damaged");
        assertThat(ofLeader.store.currentRevision()).isEqualTo(cluster.revision());
        assertThat(cluster.member(2).status().getFailing()).isFalse();
        assertThat(cluster.member(2).status().getLastRevision()).isEqualTo(cluster.revision());
        assertThat(cluster.restorable()).hasSize(1);
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"volume", "credentials", "permission"})
    void shouldStandInUntilTheLeaderCanWriteAgain(String fault) throws IOException {
        cluster.start(2, "two");
        MemoryBucket ofLeader = new MemoryBucket(bucket);
        cluster.bucket = ofLeader;
        cluster.start(1, "one");
        cluster.write(ofMinutes(1));
        switch (fault) {
            case "volume" -> Directories.deleteTree(top.resolve("one"));
            case "credentials" -> ofLeader.failing = request -> true;
            default -> ofLeader.failing = request -> request.startsWith("put");
        }
        cluster.write(ofMinutes(2));
        assertWriterStays(2);
        assertThat(cluster.leading().status().getFailure()).isNotEmpty();
        assertThat(cluster.member(2).uploads().revision.value()).isEqualTo(cluster.revision());

        Files.createDirectories(top.resolve("one"));
        ofLeader.failing = request -> false;
        cluster.write(ofMinutes(4));
        assertThat(cluster.writers()).containsExactly(1L);
        assertThat(cluster.leading().status().getFailure()).isEmpty();
        cluster.stop();
        assertThat(cluster.restorable()).containsExactly("2-" + cluster.revision());
        assertThat(cluster.restoreLatest()).isEqualTo(cluster.revision());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldComeToRestOnTheLeaderIfAllMembersFail(boolean volume) throws IOException {
        for (long id = 1; id <= 3; id++) {
            cluster.start(id, "all");
        }
        cluster.write(ofMinutes(1));
        cluster.volumeBytes = volume ? 0 : Long.MAX_VALUE;
        bucket.failing = request -> !volume && request.startsWith("put");
        cluster.write(ofMinutes(4));
        assertWriterStays(1);

        cluster.volumeBytes = Long.MAX_VALUE;
        bucket.failing = request -> false;
        cluster.idle(ofMinutes(2));
        assertThat(cluster.members.values()).noneMatch(member -> member.status().getFailing());
        assertThat(cluster.restorable()).containsExactly("2-" + cluster.revision());
    }

    /** Lasts longer than a retry and the probation after it. */
    private void assertWriterStays(long id) {
        for (int step = 0; step < 24; step++) {
            cluster.tick();
            assertThat(cluster.writers()).as("step %d", step).containsExactly(id);
        }
    }
}
