package dev.cairn.peers;

/**
 * Layout of the append stream, version 2. All integers have 8 bytes, big-endian, except the type, which has one.
 *
 * <pre>
 *   0                                                        link heartbeat
 *   1 | count | count times (length | raftpb.Entry) | commit   short append, which continues the previous one
 *   2 | length | raftpb.Message                              full append
 * </pre>
 *
 * <p>Both sides keep a term and an index, initially zero. A full append sets them to its term and to the index of its
 * last entry, or to its own index if it has no entries. A short append adds its count to the index. An append can be
 * short if its index equals the kept index, and its term and the term at its index both equal the kept term. The
 * receiver fills in these fields from the kept values.
 */
final class AppendStreamFormat {
    static final byte LINK_HEARTBEAT = 0;
    static final byte SHORT_APPEND = 1;
    static final byte FULL_APPEND = 2;

    private AppendStreamFormat() {}
}
