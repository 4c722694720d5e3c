package dev.cairn.incident;

/**
 * An event that the diagnosis judges. Members send these names to each other, so a name must not change. A member
 * ignores names that it does not know.
 */
public enum Incident {
    OUT_OF_DESCRIPTORS,
    CLIENT_HANDSHAKE_FAILED,
    PEER_HANDSHAKE_FAILED,
    TLS_RELOAD_FAILED,
    PEER_CLOCK_DIFFERS,
    RESPONSES_DROPPED,
    REQUEST_REFUSED,
    CONNECTION_EVICTED,
    LEADER_STALLED,
    REPLICA_LAGGED,
    SNAPSHOT_NOT_SENT,
    SNAPSHOT_NOT_RECEIVED,
    DEFRAGMENTATION_FAILED,
    BACKGROUND_READ_FAILED,
    CALL_FROM_REMOVED_MEMBER,
    CALL_FOR_OTHER_MEMBER,
    CALL_FROM_OTHER_CLUSTER,
    PEER_DIRECTORY_DIFFERS,
    OWN_DIRECTORY_DIFFERS,
    PEER_OF_OTHER_FOUNDING,
    SOFT_QUOTA_EXCEEDED
}
