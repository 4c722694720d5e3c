package dev.cairn.peers;

/**
 * Receives the transport's events, for metrics. Called on event loops and by callers of {@link PeerTransport#send},
 * possibly concurrently. Must return at once.
 */
public interface PeerListener {
    /** Ignores all events. */
    PeerListener SILENT = new PeerListener() {};

    /** A peer became active: there is a working connection to it. */
    default void peerActive(long id) {}

    /** A peer became inactive: the last operation with it failed. */
    default void peerInactive(long id) {}

    /** Bytes were sent to a member. */
    default void sent(long id, long bytes) {}

    /** Bytes of messages or snapshots were received from a member. */
    default void received(long id, long bytes) {}

    /** A message to a member was dropped or lost. */
    default void sendFailed(long id) {}

    /**
     * A received message could not be processed.
     *
     * @param from the member's id in hexadecimal, or the remote address if the member is not known yet
     */
    default void receiveFailed(String from) {}

    /** A probe was answered. The value is a moving average over the last probes, as in etcd. */
    default void roundTrip(long id, long nanos) {}

    /** Sending a snapshot to a member has started. */
    default void snapshotSendBegun(long id) {}

    /** Sending a snapshot has ended, successfully or not. */
    default void snapshotSendEnded(long id, boolean delivered, long nanos) {}

    /** Receiving the database of a snapshot has started. */
    default void snapshotReceiveBegun(long id) {}

    /** Receiving a snapshot has ended, successfully or not. */
    default void snapshotReceiveEnded(long id, boolean saved, long nanos) {}

    /** A snapshot was refused before its sender was known. */
    default void snapshotRefused() {}
}
