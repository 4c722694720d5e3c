package dev.cairn.embedded;

/** Errors of etcd that clients have to handle, for {@link EmbeddedEtcd#failNext}. */
public enum CallError {
    /** {@code UNAVAILABLE: etcdserver: no leader} */
    NO_LEADER,
    /** {@code UNAVAILABLE: etcdserver: leader changed} */
    LEADER_CHANGED,
    /** {@code UNAVAILABLE: etcdserver: request timed out} */
    TIMEOUT,
    /** {@code UNKNOWN: etcdserver: too many requests} */
    TOO_MANY_REQUESTS,
    /** {@code RESOURCE_EXHAUSTED: etcdserver: mvcc: database space exceeded} */
    NO_SPACE,
    /** {@code OUT_OF_RANGE: etcdserver: mvcc: required revision has been compacted} */
    COMPACTED,
    /** {@code NOT_FOUND: etcdserver: requested lease not found} */
    LEASE_NOT_FOUND,
    /** {@code UNAUTHENTICATED: etcdserver: invalid auth token} */
    INVALID_AUTH_TOKEN,
    /** {@code PERMISSION_DENIED: etcdserver: permission denied} */
    PERMISSION_DENIED
}
