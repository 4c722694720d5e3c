package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which entries a leader keeps for a follower that has stopped. */
class LogRetentionTest {
    private static final ConfState MEMBERS = ConfState.ofVoters(1, 2, 3);
    private static final int RETAINED = 5000;

    private final MemoryRaftStorage storage = new MemoryRaftStorage();
    private final LogPins pins = new LogPins();
    private long match = 100;

    private LogRetention retention(long retained) {
        return new LogRetention(
                storage,
                retained,
                MemberLoops.HEAP,
                pins,
                () -> List.of(
                        new PeerProgress(PeerProgress.State.PROBE, match, match + 1, false, true, false, 0, 0, false)));
    }

    private void apply(LogRetention retention, long entries, int bytes) {
        ByteString data = ByteString.copyFrom(new byte[bytes]);
        for (long i = 0; i < entries; i++) {
            long index = storage.lastIndex() + 1;
            storage.append(List.of(new Entry(1, index, EntryType.NORMAL, data)));
            retention.onApplied(index, MEMBERS, 0);
            assertThat(retention.bytes()).isLessThanOrEqualTo(MemberLoops.HEAP.queueBytesMax());
        }
    }

    private long kept() {
        return storage.lastIndex() - storage.firstIndex() + 1;
    }

    @Test
    void shouldKeepWhatAFollowerLacksUntilItHasCaughtUp() {
        LogRetention retention = retention(RETAINED);
        apply(retention, 100_000, 300);
        assertThat(storage.firstIndex()).isLessThanOrEqualTo(match + 1);

        match = storage.lastIndex();
        apply(retention, 1000, 300);
        assertThat(kept()).isEqualTo(RETAINED);
    }

    @Test
    void shouldGiveUpOnlyThatFollowerAtTheLimit() {
        LogRetention retention = retention(RETAINED);
        while (storage.firstIndex() <= match + 1) {
            apply(retention, 1, 2000);
        }
        assertThat(kept()).isEqualTo(RETAINED);

        apply(retention, 3000, 300);
        assertThat(kept()).isEqualTo(RETAINED);
    }

    @Test
    void shouldKeepFewerLargeEntriesIfNoFollowerLacksThem() {
        match = Long.MAX_VALUE - 1;
        LogRetention retention = retention(RETAINED);
        apply(retention, 2000, 12_000);
        for (int i = 0; i < 5000; i++) {
            apply(retention, 1, 12_000);
            assertThat(storage.bytes()).isBetween(15L << 20, 19L << 20);
        }
    }

    @Test
    void shouldKeepAsManyLargeEntriesAsAHigherSettingAsksFor() {
        match = Long.MAX_VALUE - 1;
        apply(retention(RETAINED + 1), 7000, 6000);

        assertThat(kept()).isGreaterThan(RETAINED);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 12_000})
    void shouldServeAFollowerThatIsOneEntryBehindIfAHigherSettingExceedsTheLimit(int entryBytes) {
        LogRetention retention = retention(Integer.MAX_VALUE);
        long entries = 2 * MemberLoops.HEAP.queueBytesMax() / (HeapShare.ENTRY_BYTES + entryBytes);
        for (match = 0; match < entries; match++) {
            apply(retention, 1, entryBytes);
            assertThat(storage.firstIndex()).isLessThanOrEqualTo(match + 1);
        }
    }

    @Test
    void shouldGiveUpOnlyTheReceiverOfASnapshotAtTheLimit() {
        LogRetention retention = retention(RETAINED);
        pins.hold(0);
        ByteString data = ByteString.copyFrom(new byte[12_000]);
        for (match = 0; storage.firstIndex() == 1; match++) {
            storage.append(List.of(new Entry(1, match + 1, EntryType.NORMAL, data)));
            retention.onApplied(match + 1, MEMBERS, 0);
            assertThat(retention.bytes()).isLessThanOrEqualTo(MemberLoops.HEAP.heldBytesMax());
        }

        assertThat(storage.bytes()).isBetween(15L << 20, 19L << 20);
    }

    @Test
    void shouldKeepTheNewestEntriesUntilUnappliedOnesFillTheLog() {
        LogRetention retention = retention(RETAINED);
        ByteString data = ByteString.copyFrom(new byte[1 << 20]);
        for (long applied = 1; storage.bytes() <= MemberLoops.HEAP.logBytesMax() - (4 << 20); applied++) {
            storage.append(List.of(new Entry(1, 2 * applied - 1, EntryType.NORMAL, data)));
            storage.append(List.of(new Entry(1, 2 * applied, EntryType.NORMAL, data)));
            match = applied - 1;
            retention.onApplied(applied, MEMBERS, 0);
            assertThat(storage.firstIndex()).isLessThanOrEqualTo(match + 1);
        }
    }

    @Test
    void shouldKeepNoMoreThanALowerSettingAsksFor() {
        apply(retention(100), 10_000, 300);

        assertThat(kept()).isEqualTo(100);
    }
}
