package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.ConfState;

/**
 * Drops applied entries from the log in memory. The configured number of the newest ones stay, so that followers that
 * keep up are served from memory: no more than 4 MiB, unless that number is above the default. Slower followers are
 * served from the log's files ({@link LoggedEntries}).
 *
 * <p>If the log exceeds the size of a queue, only the newest entries of the default setting stay. Those go only when
 * entries that are not applied yet fill the log, or when its memory account is overdrawn.
 *
 * <p>Entries are packed, so that they do not become garbage in the old generation of the heap.
 *
 * <p>Confined to the Raft loop.
 */
final class LogRetention {
    private static final long DEFAULT_RETAINED_ENTRIES = ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT;

    private final MemoryRaftStorage storage;
    private final long retainedEntries;
    private final long compactEvery;
    private final LoopLimits limits;
    private final MemoryAccount memory;
    private final LoggedEntries dropped;
    private long compactedAt;
    private long bytesAfterCompaction;

    LogRetention(
            MemoryRaftStorage storage,
            long retainedEntries,
            LoopLimits limits,
            MemoryAccount memory,
            LoggedEntries dropped) {
        this.storage = storage;
        this.retainedEntries = retainedEntries;
        this.compactEvery = Math.max(1, Math.min(retainedEntries, limits.compactEveryEntries()));
        this.limits = limits;
        this.memory = memory;
        this.dropped = dropped;
    }

    /** The approximate size of the log in memory. */
    long bytes() {
        return storage.bytes() + MessageSize.ENTRY_BYTES * (storage.lastIndex() - storage.firstIndex() + 1);
    }

    boolean isFull() {
        return bytes() > limits.logBytesMax() || memory.isOverdrawn();
    }

    /** The log was replaced by a snapshot at this index. */
    void onRestored(long index) {
        dropped.onRestored();
        compactedAt = index;
        bytesAfterCompaction = 0;
    }

    /** A batch was applied, up to this index. */
    void onApplied(long applied, ConfState members) {
        boolean alone = members.voters().size() + members.learners().size() == 1;
        if (!alone) {
            storage.pack(applied);
        }
        boolean due =
                applied - compactedAt >= compactEvery || bytes() - bytesAfterCompaction > limits.compactEveryBytes();
        if (!due && bytes() <= limits.queueBytesMax() && !memory.isOverdrawn()) {
            return;
        }
        compactedAt = applied;
        // The storage needs a snapshot at this index before it drops the entries.
        storage.createSnapshot(applied, members, ByteString.EMPTY);
        if (!alone) {
            long beforeNewest = beforeNewest(applied);
            long configured = retainedEntries > DEFAULT_RETAINED_ENTRIES ? applied - retainedEntries : beforeNewest;
            dropped.drop(configured);
            if (bytes() > limits.queueBytesMax()) {
                dropped.drop(beforeNewest);
            }
        }
        if (alone || isFull()) {
            dropped.drop(applied);
        }
        bytesAfterCompaction = alone ? 0 : bytes();
    }

    /** The index before the entries that are dropped last: the newest ones, within the limits of the default. */
    private long beforeNewest(long applied) {
        long entries = Math.min(retainedEntries, DEFAULT_RETAINED_ENTRIES);
        return applied - storage.countNewest(applied, entries, limits.retainedBytesMax(entries));
    }
}
