package dev.cairn.supervisor.replacement;

import static dev.cairn.supervisor.replacement.HashComparison.PENDING;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.corruption.PeerHashes.Failure;
import dev.cairn.member.corruption.PeerHashes.Response;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.supervisor.protocol.Refusal;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** This member and member 2 have real stores. */
class HashComparisonTest {
    private final FakeCluster fake = new FakeCluster(3);
    private final MvccStore own = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final MvccStore other = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final HashComparison comparison = new HashComparison(
            own, fake, id -> revision -> id == 2 ? List.of() : List.of(ask(revision)), Runnable::run, fake.clock());

    /** Whether both stores are changed and compacted before each response. */
    private boolean compacting;

    @AfterEach
    void closeStores() {
        own.close();
        other.close();
    }

    @Test
    void shouldFindAnotherValue() throws KvException {
        assertThat(compareLater(3)).isNull();
        put(own, "right");
        put(other, "wrong");
        assertThat(compareLater(3)).asString().contains("differ at revision 2", "member 2");
    }

    @Test
    void shouldAgreeWithAVoterThatIsAlwaysOneRevisionLate() throws KvException {
        put(own, "first");
        assertThat(compareLater(3)).isEqualTo(PENDING);
        put(own, "second");
        put(other, "first");
        assertThat(compareLater(3)).isNull();
    }

    @Test
    void shouldNameAVoterThatNeverCatchesUp() throws KvException {
        for (int i = 0; i < 10; i++) {
            put(own, "value");
            assertThat(compareLater(3)).isEqualTo(PENDING);
        }
        assertThat(compareLater(3)).asString().contains("member 2 does not reach revision 2");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldDecideAlthoughEachRevisionIsCompactedBeforeTheVoterIsAsked(boolean equal) throws KvException {
        put(own, "right");
        put(other, equal ? "right" : "wrong");
        compacting = true;
        assertThat(compareLater(3)).isEqualTo(PENDING);
        assertThat(String.valueOf(compareLater(3))).contains(equal ? "null" : "differ at revision 3");
    }

    @Test
    void shouldLetOnlyAVoterAgreeWithItself() {
        assertThat(compareLater(2)).isNull();
        fake.learner = true;
        assertThat(compareLater(2)).isEqualTo(PENDING);
    }

    private @Nullable Refusal compareLater(long repairedId) {
        fake.nanos += TimeUnit.MINUTES.toNanos(1);
        return comparison.difference(repairedId);
    }

    private Response ask(long revision) {
        try {
            if (compacting) {
                compact(own);
                compact(other);
            }
            return Response.of(2, List.of(), other.hashKv(revision));
        } catch (KvException e) {
            return Response.failed(2, List.of(), Failure.valueOf(e.reason().name()));
        }
    }

    private static void compact(MvccStore store) throws KvException {
        put(store, "later");
        store.scheduleCompaction(store.currentRevision(), null);
        store.applied(2 * store.currentRevision() + 1, 2);
        // Completes the compaction.
        store.hash();
    }

    private static void put(MvccStore store, String value) throws KvException {
        ByteString bytes = ByteString.copyFromUtf8(value);
        store.put(PutRequest.newBuilder().setKey(bytes).setValue(bytes).build());
        store.applied(2 * store.currentRevision(), 2);
    }
}
