package dev.cairn.peers;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.Message;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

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

    /** A member of this cluster has begun a request, which shows whether it runs etcd or Cairn. */
    default void reportServer(long id, boolean isEtcd) {}

    /** A peer has named its release, such as {@code 3.5.9}, before the messages of a stream or a request. */
    default void reportRelease(long id, String release) {}

    /** The IDs of the data directories that the local member knows, for its peers; null if it has none. */
    default @Nullable String directoryIds() {
        return null;
    }

    /**
     * Whether messages may be exchanged with the member that presents these {@link #directoryIds}. Asked for each
     * request and each stream before any of its messages is processed, except for members that present none, such as
     * etcd.
     */
    default boolean admits(String directoryIds) {
        return true;
    }

    /**
     * Whether these {@link #directoryIds} are from another bootstrap of a cluster with the same ID. Changes nothing.
     */
    default boolean isForeign(String directoryIds) {
        return false;
    }

    /** The clusters that a recovery has replaced by the local one, for the members that call it; may be empty. */
    default String superseded() {
        return "";
    }

    /** Whether the local member and the peers to which it is connected are a quorum. */
    default boolean hasQuorum() {
        return false;
    }

    /** A member that {@link #hasQuorum} has asked for a stream. It may be of any cluster. */
    default void calledByQuorum(long clusterId, String directoryIds) {}

    /** A member that has accepted a stream has presented this {@link #superseded} text. */
    default void inherit(String superseded) {}

    /**
     * Reports each answer to the request for a stream, and returns whether the local member stands down.
     *
     * @param superseded what a process that has refused the request and advertises this URL supersedes; otherwise empty
     */
    default boolean standsDownFor(long id, String url, String superseded) {
        return false;
    }

    /** Whether a member was permanently removed from the cluster. */
    boolean isRemoved(long id);

    /** What the local member has applied, for its peers; empty if it has no such report. */
    default ByteString historyReport() {
        return ByteString.EMPTY;
    }

    /**
     * Takes the {@link #historyReport} of an admitted member. Called for each request and each stream before any of its
     * messages is processed, and for each {@link PeerTransport#sendReport}. etcd sends none.
     */
    default void receiveHistory(ByteString report) {}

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
