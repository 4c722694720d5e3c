package dev.cairn.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member applies a log while its flushing thread gets no turn, which is the extreme of a member that catches up. */
class CompactedHistoryTest {
    private static final int QUOTA = 1 << 20;
    private static final String VALUE = "x".repeat(QUOTA / 100);
    private static final InternalRaftRequest REWRITE =
            ApplyFixture.put("hot", VALUE).build();

    private final ApplyFixture member = new ApplyFixture(fixture -> new BackendQuota(QUOTA, fixture.store));
    private final MvccStore store = member.store;

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldRaiseNoAlarmAndStayNearTheQuota() {
        for (int i = 1; i <= 500; i++) {
            assertThat(member.quota.hasRoomFor(REWRITE)).isTrue();
            rewrite(1);
            assertThat(store.sizeInUse()).isLessThan(QUOTA * 9 / 8);
            if (i % 40 == 0) {
                compact();
            }
        }

        assertThat(member.noSpaceAlarmsProposed).isZero();
        assertThat(member.quota.takeExceeded()).isFalse();
    }

    @Test
    void shouldNotWaitForACompactionThatBeginsJustBelowTheQuota() {
        while (member.quota.hasRoomFor(REWRITE)) {
            rewrite(1);
        }
        compact();

        rewrite(4);

        assertThat(member.noSpaceAlarmsProposed).isZero();
        assertThat(store.flusher().durableIndex()).isZero();
    }

    @Test
    void shouldRaiseTheAlarmIfCompactionsFreeNothing() {
        for (int i = 0; member.noSpaceAlarmsProposed == 0; i++) {
            assertThat(store.sizeInUse()).isLessThan(QUOTA * 9 / 8);
            compact();
            member.applyAsIs(ApplyFixture.put("key" + i, VALUE));
        }

        assertThat(member.quota.hasRoomFor(REWRITE)).isFalse();
    }

    @Test
    void shouldRaiseNoAlarmForTheOverheadOfUnflushedChanges() {
        for (int i = 0; i < 6000; i++) {
            member.applyAsIs(ApplyFixture.put("hot", "x"));
        }

        assertThat(member.noSpaceAlarmsProposed).isZero();
    }

    @Test
    void shouldNotFlushEachWriteToAFullStore() {
        rewrite(110);
        long flushed = store.flusher().durableIndex();

        rewrite(10);

        assertThat(store.flusher().durableIndex()).isEqualTo(flushed);
    }

    @ParameterizedTest
    @EnumSource
    void shouldDropEveryReaderInsteadOfRaisingTheAlarm(HistoryHolder holder) throws KvException {
        try (HeldHistory held = store.hold(1, holder)) {
            rewrite(60);
            compact();
            rewrite(60);

            assertThat(held.isLost()).isTrue();
            assertThat(member.noSpaceAlarmsProposed).isZero();
        }
    }

    private void rewrite(int times) {
        for (int i = 0; i < times; i++) {
            member.applyAsIs(REWRITE.toBuilder());
        }
    }

    private void compact() {
        member.applyAsIs(ApplyFixture.request()
                .setCompaction(CompactionRequest.newBuilder().setRevision(store.currentRevision())));
    }
}
