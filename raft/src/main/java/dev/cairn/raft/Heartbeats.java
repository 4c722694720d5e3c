package dev.cairn.raft;

import com.google.protobuf.ByteString;

/**
 * Numbers the heartbeats that a node broadcasts, from 1 and across its terms. The number is in the heartbeat's
 * context, which every member returns in its response: 16 bits of a mark, then 48 bits of the number. Confined to the
 * machine.
 *
 * <p>If a quorum has responded to heartbeat n or a later one, no leader of a later term had been elected when n was
 * sent. A restart begins at 1 again, but also ends the term, and responses of earlier terms are ignored.
 */
final class Heartbeats {
    private static final long MARK = 0xca12L << 48;
    private static final long NUMBER_BITS = (1L << 48) - 1;

    private long sent;
    private long confirmed;

    /** The number that the next heartbeat gets. */
    long next() {
        return sent + 1;
    }

    /** Counts a heartbeat, and returns its context. */
    ByteString send() {
        long bits = MARK | ++sent;
        byte[] context = new byte[Long.BYTES];
        for (int i = context.length - 1; i >= 0; i--, bits >>>= Byte.SIZE) {
            context[i] = (byte) bits;
        }
        return ByteString.copyFrom(context);
    }

    /** The number in the context of a response; 0 if this node has sent no such heartbeat. */
    long numberOf(ByteString context) {
        long number = decode(context);
        return number <= sent ? number : 0;
    }

    /** Whether this is the context of a leader that numbers every heartbeat, unlike etcd and earlier releases. */
    static boolean isNumbered(ByteString context) {
        return decode(context) != 0;
    }

    private static long decode(ByteString context) {
        if (context.size() != Long.BYTES) {
            return 0;
        }
        long bits = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            bits = bits << Byte.SIZE | Byte.toUnsignedLong(context.byteAt(i));
        }
        return (bits & ~NUMBER_BITS) == MARK ? bits & NUMBER_BITS : 0;
    }

    void confirm(long number) {
        confirmed = Math.max(confirmed, number);
    }

    /** The newest heartbeat to which a quorum has responded; 0 if there is none. */
    long confirmed() {
        return confirmed;
    }
}
