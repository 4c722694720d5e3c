package dev.cairn.embedded;

/**
 * What {@link EmbeddedEtcd#injectFault} has done.
 *
 * @param kind what has happened
 * @param member to whom
 */
public record Fault(Kind kind, EtcdMember member) {
    /** The kinds of faults. */
    public enum Kind {
        /** See {@link EtcdMember#kill}. */
        KILL,
        /** See {@link EtcdMember#pause}. */
        PAUSE,
        /** See {@link EmbeddedEtcd#isolate}. */
        ISOLATE
    }
}
