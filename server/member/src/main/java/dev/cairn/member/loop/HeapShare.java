package dev.cairn.member.loop;

import dev.cairn.config.ServerConfig;
import dev.cairn.raft.message.Message;

/**
 * Memory limits for queued messages and for the log in memory. They are fractions of the heap, so that a member with a
 * small heap also slows down before it runs out of memory.
 */
public record HeapShare(long heapBytes) {
    /** Headers, references and padding of the objects. Small entries take more memory than their payload. */
    private static final int MESSAGE_BYTES = 64;

    static final int ENTRY_BYTES = 96;

    /**
     * The newest entries serve only a follower that is behind when the leader changes. A few seconds of writes are
     * enough for that, and 5000 pods would take 60 MB on every member.
     */
    private static final long NEWEST_BYTES_MAX = 16L << 20;

    /** The limit for one queue: an eighth of the heap, at most 256 MiB. */
    long queueBytesMax() {
        return Math.min(256L << 20, heapBytes / 8);
    }

    /** The limit for the newest applied entries, given their number in {@code --snapshot-catchup-entries}. */
    public long newestBytesMax(long entries) {
        return entries > ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT
                ? queueBytesMax()
                : Math.min(NEWEST_BYTES_MAX, queueBytesMax() / 2);
    }

    /** The limit for log entries that are kept in memory for members that are being sent a snapshot. */
    long heldBytesMax() {
        return heapBytes / 4;
    }

    /**
     * The limit for the log in memory while this member still has committed entries to apply: a quarter more than what
     * may be kept for other members.
     */
    long logBytesMax() {
        return heldBytesMax() + heldBytesMax() / 4;
    }

    /** The approximate size of the message in memory. */
    static long bytesOf(Message message) {
        long bytes = MESSAGE_BYTES;
        for (var entry : message.entries()) {
            bytes += ENTRY_BYTES + entry.payloadBytes();
        }
        return bytes;
    }
}
