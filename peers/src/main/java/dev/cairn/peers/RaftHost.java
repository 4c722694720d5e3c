package dev.cairn.peers;

import dev.cairn.raft.message.Message;
import java.io.IOException;

/**
 * The member that uses the transport. All methods except {@link #receiveSnapshot} are called on event loops, or within
 * {@link PeerTransport#send}. They must return at once. A report made within {@code send} must not step the Raft core
 * directly but be queued for it.
 */
public interface RaftHost {
    /**
     * Processes a message from another member. It is addressed to the local member, and its sender was not removed. It
     * may be outdated or a duplicate.
     *
     * @return whether the message was accepted; false if the queue to the core is full. The message is then dropped,
     *     which Raft tolerates
     */
    boolean process(Message message);

    /** Always the same object. */
    Admission admission();

    /** Whether a member was permanently removed from the cluster. */
    boolean isRemoved(long id);

    /** A message to a member could not be delivered. */
    void reportUnreachable(long id);

    /**
     * A member that was connected has closed the connection and refuses new ones, as the operating system does after a
     * process has ended. May be reported twice, and may be wrong: a device between the members may refuse connections
     * in its place.
     */
    void reportStopped(long id);

    /** Sending a snapshot to a member has ended. Called once for each snapshot message. */
    void reportSnapshot(long id, boolean delivered);

    /** Whether {@link #receiveSnapshot} also takes the format {@link SnapshotFormat#STORE_STREAM}. */
    boolean takesStoreStreams();

    /**
     * Opens the destination for the database of an incoming snapshot. Called on the executor for blocking work, as are
     * the methods of the result. The message is passed to {@link #process} after the database is durable.
     *
     * @throws IOException if there is no room for it; the sender is informed and will try again
     */
    SnapshotSink receiveSnapshot(Message message) throws IOException;

    /**
     * A peer reports that the local member was removed from the cluster: the process must end. May be called many
     * times.
     */
    void removedFromCluster(long toldBy);
}
