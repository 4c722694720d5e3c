package dev.cairn.raft;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Snapshot;
import java.util.List;

/**
 * The interface through which a node reads the durable part of its log.
 *
 * <p>The node only reads. The code that processes its {@code Ready} writes. Entries and snapshots must be visible here
 * before the node learns that they are durable, from {@link RaftNode#advance} or from the responses of the append
 * message. They must become visible in the order in which the node produced them.
 *
 * <p>Called on the thread that drives the node, so no method may block for long. A damaged or unreadable log is a fatal
 * error: implementations throw an unchecked exception, which stops the process.
 */
public interface RaftStorage {
    /** The state from which a node starts. */
    record InitialState(HardState hardState, ConfState confState) {}

    /**
     * The persisted hard state, and the membership at the index up to which the state machine has applied entries.
     *
     * <p>The commit index may be lower than that index, because it is written without a sync and, in asynchronous mode,
     * independently of the state machine. Entries that are applied or part of a snapshot always count as committed. The
     * commit index may not be higher than {@code lastIndex}.
     */
    InitialState initialState();

    /**
     * Entries from {@code low} (inclusive) to {@code high} (exclusive), up to {@code bytesMax} bytes as counted by
     * {@link Entry#encodedBytes}. The first entry is returned regardless of its size. The list is immutable.
     *
     * @throws StorageException if {@code low} is compacted
     */
    List<Entry> entries(long low, long high, long bytesMax) throws StorageException;

    /**
     * The term of the entry at an index, from {@code firstIndex - 1} to {@code lastIndex}. The term before the first
     * entry is kept to check whether a follower's log matches there.
     *
     * @throws StorageException if the index is outside that range
     */
    long term(long index) throws StorageException;

    /** The lowest index that {@link #entries} can return. If the log is empty, the index after the snapshot. */
    long firstIndex();

    /** The highest index in the log. If there are no entries after the snapshot, the index of the snapshot. */
    long lastIndex();

    /**
     * The newest snapshot, for a follower that needs entries before {@link #firstIndex}.
     *
     * @throws StorageException if it is not available now; the node retries at a later heartbeat
     */
    Snapshot snapshot() throws StorageException;
}
