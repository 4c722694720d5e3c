package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which entries stay in memory. {@link FollowerCatchUpTest} has the followers that need older ones. */
class LogRetentionTest {
    private static final ConfState MEMBERS = ConfState.ofVoters(1, 2, 3);
    private static final int RETAINED = 5000;

    private final MemoryRaftStorage storage = new MemoryRaftStorage();

    private WalWriter wal;

    @BeforeEach
    void createLog(@TempDir Path directory) throws IOException {
        wal = WalWriter.create(
                directory.resolve("wal"), new WalMetadata(1, 1), WalOptions.of(task -> {}, WalListener.NONE));
    }

    @AfterEach
    void closeLog() throws IOException {
        wal.close();
    }

    private LogRetention retention(long retained) {
        LogReader unused = new LogReader(wal.entries(), () -> {}, () -> {});
        LoggedEntries dropped = new LoggedEntries(storage, unused, retained, MemberLoops.LIMITS, () -> 0);
        return new LogRetention(
                storage,
                retained,
                MemberLoops.LIMITS,
                MemoryPlan.ofHeap(512L << 20).account(MemoryUse.LOG),
                dropped);
    }

    private void apply(LogRetention retention, long entries, int bytes) {
        ByteString data = ByteString.copyFrom(new byte[bytes]);
        for (long i = 0; i < entries; i++) {
            long index = storage.lastIndex() + 1;
            storage.append(List.of(new Entry(1, index, EntryType.NORMAL, data)));
            retention.onApplied(index, MEMBERS);
            assertThat(retention.bytes()).isLessThanOrEqualTo(MemberLoops.LIMITS.queueBytesMax());
        }
    }

    private long kept() {
        return storage.lastIndex() - storage.firstIndex() + 1;
    }

    @Test
    void shouldKeepTheConfiguredNumber() {
        apply(retention(RETAINED), 100_000, 300);
        assertThat(kept()).isEqualTo(RETAINED);
    }

    @Test
    void shouldKeepFewerLargeEntries() {

        LogRetention retention = retention(RETAINED);
        apply(retention, 2000, 12_000);
        for (int i = 0; i < 5000; i++) {
            apply(retention, 1, 12_000);
            assertThat(storage.bytes()).isBetween(3L << 20, 7L << 20);
        }
    }

    @Test
    void shouldKeepAsManyLargeEntriesAsAHigherSettingAsksFor() {

        apply(retention(RETAINED + 1), 7000, 6000);

        assertThat(kept()).isGreaterThan(RETAINED);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 12_000})
    void shouldServeAFollowerThatIsOneEntryBehindIfAHigherSettingExceedsTheLimit(int entryBytes) {
        LogRetention retention = retention(Integer.MAX_VALUE);
        long entries = 2 * MemberLoops.LIMITS.queueBytesMax() / (MessageSize.ENTRY_BYTES + entryBytes);
        for (long match = 0; match < entries; match++) {
            apply(retention, 1, entryBytes);
            assertThat(storage.firstIndex()).isLessThanOrEqualTo(match + 1);
        }
    }

    @Test
    void shouldKeepTheNewestEntriesUntilUnappliedOnesFillTheLog() {
        LogRetention retention = retention(RETAINED);
        ByteString data = ByteString.copyFrom(new byte[1 << 20]);
        for (long applied = 1; storage.bytes() <= MemberLoops.LIMITS.logBytesMax() - (4 << 20); applied++) {
            storage.append(List.of(new Entry(1, 2 * applied - 1, EntryType.NORMAL, data)));
            storage.append(List.of(new Entry(1, 2 * applied, EntryType.NORMAL, data)));

            retention.onApplied(applied, MEMBERS);
            assertThat(storage.firstIndex()).isLessThanOrEqualTo(applied);
        }
    }

    @Test
    void shouldKeepNoMoreThanALowerSettingAsksFor() {
        apply(retention(100), 10_000, 300);

        assertThat(kept()).isEqualTo(100);
    }
}
