package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.PeerProgress;
import dev.cairn.raft.message.ConfState;
import java.util.Collection;
import java.util.function.Supplier;

/**
 * Drops applied entries from the log in memory. A follower that needs a dropped entry receives the whole store, which
 * takes far longer, so these entries are kept within a limit of bytes:
 *
 * <ul>
 *   <li>the configured number of the newest ones, and no more than 16 MiB unless that number is above the default;
 *   <li>those after a snapshot in flight ({@link LogPins});
 *   <li>on the leader, those that a slow or stopped follower lacks. They are the first to go at the limit.
 * </ul>
 *
 * <p>If the rest still exceeds the limit, only the newest entries of the default setting stay, so that followers that
 * keep up need no snapshot. Those go only when entries that are not applied yet fill the log.
 *
 * <p>Entries are packed, so that they do not become garbage in the old generation of the heap.
 *
 * <p>Confined to the Raft loop.
 */
final class LogRetention {
    /** How much may gather in memory before the next compaction. */
    private static final long COMPACT_EVERY_ENTRIES = 1000;

    private static final long COMPACT_EVERY_BYTES = 2L << 20;

    /** etcd's default. A lower number asks for a short log, so nothing more is kept for slow followers. */
    private static final long DEFAULT_RETAINED_ENTRIES = ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT;

    private final MemoryRaftStorage storage;
    private final long retainedEntries;
    private final long compactEvery;
    private final HeapShare heap;
    private final LogPins pins;
    private final Supplier<Collection<PeerProgress>> progress;
    private long compactedAt;
    private long bytesAfterCompaction;

    /** @param progress of all members; empty unless this one is the leader */
    LogRetention(
            MemoryRaftStorage storage,
            long retainedEntries,
            HeapShare heap,
            LogPins pins,
            Supplier<Collection<PeerProgress>> progress) {
        this.storage = storage;
        this.retainedEntries = retainedEntries;
        this.compactEvery = Math.max(1, Math.min(retainedEntries, COMPACT_EVERY_ENTRIES));
        this.heap = heap;
        this.pins = pins;
        this.progress = progress;
    }

    /** The approximate size of the log in memory. */
    long bytes() {
        return storage.bytes() + HeapShare.ENTRY_BYTES * (storage.lastIndex() - storage.firstIndex() + 1);
    }

    boolean isFull() {
        return bytes() > heap.logBytesMax();
    }

    /** The log was replaced by a snapshot at this index. */
    void onRestored(long index) {
        compactedAt = index;
        bytesAfterCompaction = 0;
    }

    /** A batch was applied, up to this index. */
    void onApplied(long applied, ConfState members, long nowNanos) {
        boolean alone = members.voters().size() + members.learners().size() == 1;
        if (!alone) {
            storage.pack(applied);
        }
        boolean due = applied - compactedAt >= compactEvery || bytes() - bytesAfterCompaction > COMPACT_EVERY_BYTES;
        if (!due && bytes() <= heap.queueBytesMax()) {
            // The usual case. It avoids taking the lock of the pins.
            return;
        }
        long pinned = pins.least(nowNanos);
        long limit = pinned < applied ? heap.heldBytesMax() : heap.queueBytesMax();
        if (!due && bytes() <= limit) {
            return;
        }
        compactedAt = applied;
        // The storage needs a snapshot at this index before it drops the entries.
        storage.createSnapshot(applied, members, ByteString.EMPTY);
        if (!alone) {
            long beforeNewest = beforeNewest(applied);
            long configured = retainedEntries > DEFAULT_RETAINED_ENTRIES ? applied - retainedEntries : beforeNewest;
            long dispensable = Math.min(configured, pinned);
            storage.compact(Math.min(dispensable, slowest(applied)));
            if (bytes() > heap.queueBytesMax()) {
                storage.compact(dispensable);
            }
            if (bytes() > limit) {
                storage.compact(beforeNewest);
            }
        }
        if (alone || isFull()) {
            storage.compact(applied);
        }
        bytesAfterCompaction = alone ? 0 : bytes();
    }

    /** The index before the entries that are dropped last: the newest ones, within the limits of the default. */
    private long beforeNewest(long applied) {
        long entries = Math.min(retainedEntries, DEFAULT_RETAINED_ENTRIES);
        return applied - storage.countNewest(applied, entries, heap.newestBytesMax(entries));
    }

    /** The last index of the slowest follower that the log can still serve; at most the applied one. */
    private long slowest(long applied) {
        long slowest = applied;
        if (retainedEntries >= DEFAULT_RETAINED_ENTRIES) {
            for (PeerProgress follower : progress.get()) {
                // A follower that has not responded to this leader is taken to be where the leader was when elected.
                long last = follower.match() > 0 ? follower.match() : follower.next() - 1;
                if (last + 1 >= storage.firstIndex()) {
                    slowest = Math.min(slowest, last);
                }
            }
        }
        return slowest;
    }
}
