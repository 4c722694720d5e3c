package dev.cairn.mvcc.accounting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Margins and limits on history, in the situations that they exist for. */
@Timeout(120)
class QuotaLimitsTest {
    private final StoreOptions options = StoreOptions.of(new MemoryBackend.Disk());
    private MvccStore store = MvccStore.open(options);
    private long index;

    @AfterEach
    void close() {
        store.close();
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static PrefixQuota.Builder quota() {
        return PrefixQuota.newBuilder().setPrefix(bytes("/a/"));
    }

    private void set(PrefixQuota quota) throws KvException {
        store.setQuota(quota);
        store.applied(++index, 1);
    }

    private boolean put(String key, int valueBytes) {
        try {
            store.put(PutRequest.newBuilder()
                    .setKey(bytes(key))
                    .setValue(ByteString.copyFrom(new byte[valueBytes]))
                    .build());
            return true;
        } catch (KvException e) {
            assertThat(e.reason()).isEqualTo(KvException.Reason.QUOTA_EXCEEDED);
            return false;
        } finally {
            store.applied(++index, 1);
        }
    }

    private void delete(String key) {
        store.deleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key)).build());
        store.applied(++index, 1);
    }

    private void compact(long revision) throws KvException {
        store.scheduleCompaction(revision, null);
        store.applied(++index, 1);
    }

    private void restart() {
        store.close();
        store = MvccStore.open(options);
    }

    private long history() {
        return store.quotas().list().get(0).getHistoryBytes();
    }

    @Test
    void shouldLeaveRoomForATimestampAfterAWriterHasTakenWhatItCan() throws KvException {
        set(QuotaRules.withMargin(quota().setMaxBytes(100_000).build()));
        put("/a/pod", 1000);
        int grown = 0;
        while (put("/a/greedy", grown + 200)) {
            grown += 200;
        }

        assertThat(store.quotas().list().get(0).getBytes()).isBetween(100_001L, 110_000L);
        assertThat(put("/a/new", 0)).isFalse();
        assertThat(put("/a/pod", 1040)).isTrue();
    }

    @Test
    void shouldGiveAMarginToAPrefixThatIsFarOverItsQuotaOnlyByAnEntry() throws KvException {
        put("/a/pod", 50_000);
        set(quota().setMaxBytes(100).build());
        assertThat(put("/a/pod", 50_040)).isFalse();

        store.quotas().addMargins(store);
        store.applied(++index, 1);
        restart();

        assertThat(put("/a/pod", 50_040)).isTrue();
        assertThat(put("/a/pod", 51_000)).isFalse();
    }

    @Test
    void shouldStopAClientThatCreatesAndDeletesUntilACompaction() throws KvException {
        set(quota().setMaxHistoryBytes(10_000).build());
        int rounds = 0;
        for (; rounds < 100 && put("/a/" + rounds, 1000); rounds++) {
            delete("/a/" + rounds);
        }
        assertThat(rounds).isEqualTo(10);

        compact(store.currentRevision());

        assertThat(put("/a/again", 1000)).isTrue();
    }

    @Test
    void shouldExemptTheCompactionKeyOfKubernetesOnlyByAnEntry() throws KvException {
        set(PrefixQuota.newBuilder().setMaxHistoryBytes(1).build());
        put("hot", 10);
        put("hot", 10);
        assertThat(put("compact_rev_key", 19)).isFalse();

        store.quotas().addExemptions(store);
        set(PrefixQuota.newBuilder().setMaxHistoryBytes(2).build());
        restart();

        assertThat(put("compact_rev_key", 19)).isTrue();
        assertThat(put("compact_rev_key", 20)).isFalse();
        assertThat(put("compact_rev_key2", 1)).isFalse();
        // An earlier release skips one zero byte.
        ByteString row = Objects.requireNonNull(store.get(Table.CLUSTER, bytes("cairn/quota/")));
        assertThatThrownBy(() -> PrefixQuota.parseFrom(row.substring(1)))
                .isInstanceOf(InvalidProtocolBufferException.class);
    }

    @Test
    void shouldKeepTheFormatOfQuotasThatCannotStopACompaction() throws KvException {
        set(quota().setMaxHistoryBytes(1).build());
        set(PrefixQuota.newBuilder().setMaxKeys(1).build());

        assertThat(store.quotas().lacksExemptions()).isFalse();
    }

    @Test
    void shouldCountHistoryAcrossBlocksOfRevisions() throws KvException {
        set(quota().setMaxHistoryBytes(Long.MAX_VALUE).build());
        for (int i = 0; i < 50_000; i++) {
            put("/a/hot", 4);
        }
        for (long revision : new long[] {100, 16_383, 16_384, 16_385, 40_000, 49_500}) {
            compact(revision);
            long expected = 10 * (store.currentRevision() - revision);
            assertThat(history()).as("counted at %s", revision).isEqualTo(expected);
            if (revision % 100 == 0) {
                restart();
                assertThat(history()).as("loaded at %s", revision).isEqualTo(expected);
                assertThat(scan("/a/")[0]).as("scanned at %s", revision).isEqualTo(expected);
            }
        }
    }

    @Test
    void shouldScanASmallPrefixWithoutTheHistoryOfOthers() throws KvException {
        put("/a/x", 6);
        delete("/a/x");
        for (int i = 0; i < 10_000; i++) {
            put("/b/hot", 1);
        }
        restart();

        assertThat(scan("/a/")).containsExactly(14, 1);
    }

    /** The bytes of history, and the number of steps. */
    private long[] scan(String prefix) throws KvException {
        long[] found = new long[2];
        store.scanSpace(KeyRange.ofPrefix(bytes(prefix)), new SpaceScan.Visitor() {
            @Override
            public void live(ByteString key, long bytes, boolean leased) {}

            @Override
            public void history(ByteString key, long revision, long bytes) {
                found[0] += bytes;
            }

            @Override
            public void afterStep() {
                found[1]++;
            }
        });
        return found;
    }

    @Test
    void shouldIgnoreFieldsThatAnEarlierReleaseHasStoredWithoutKnowingThem() {
        PrefixQuota basic = quota().setMaxKeys(5).build();
        store.put(
                Table.CLUSTER,
                bytes("cairn/quota//a/"),
                basic.toBuilder().setMaxHistoryBytes(1).build().toByteString());
        store.applied(++index, 1);
        restart();

        assertThat(store.quotas().list().get(0).getQuota()).isEqualTo(basic);
    }

    @Test
    void shouldStoreAnExtendedQuotaSoThatAnEarlierReleaseCannotReadIt() throws KvException {
        set(quota().setMaxHistoryBytes(1).build());

        assertThatThrownBy(() -> PrefixQuota.parseFrom(store.get(Table.CLUSTER, bytes("cairn/quota//a/"))))
                .isInstanceOf(InvalidProtocolBufferException.class);
    }
}
