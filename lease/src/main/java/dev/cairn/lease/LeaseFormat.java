package dev.cairn.lease;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.ByteBuffer;

/**
 * One row of the lease table, in etcd's format:
 *
 * <pre>
 *   key    8 bytes   lease id, big endian
 *   value            leasepb.Lease{ID, TTL, RemainingTTL}, and the fields of a {@link Checkpoint}
 * </pre>
 *
 * <p>The attached keys are not stored here: every key-value names its lease.
 */
public final class LeaseFormat {
    private LeaseFormat() {}

    static ByteString key(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, id));
    }

    static ByteString value(long id, long ttlSeconds, Checkpoint checkpoint) {
        return dev.cairn.proto.leasepb.Lease.newBuilder()
                .setID(id)
                .setTTL(ttlSeconds)
                .setRemainingTTL(checkpoint.remainingTtl())
                .setUnknownFields(checkpoint.unknownFields())
                .build()
                .toByteString();
    }

    /**
     * Parses a row. Throws if the row is one that this class could not have written, since the table is then corrupt.
     */
    static dev.cairn.proto.leasepb.Lease parse(ByteString key, ByteString value) {
        dev.cairn.proto.leasepb.Lease row;
        try {
            row = dev.cairn.proto.leasepb.Lease.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("lease table: value of key " + hex(key) + " is not a lease", e);
        }
        if (!key.equals(key(row.getID())) || row.getID() == Lessor.NO_LEASE) {
            throw new IllegalStateException(
                    "lease table: key " + hex(key) + " holds lease " + Long.toHexString(row.getID()));
        }
        return row;
    }

    /**
     * Returns a row without a checkpoint that has a term, for a database that was restored, perhaps by etcd. The terms
     * of a restored cluster begin again, so the checkpoint could otherwise pass for a recent one.
     */
    public static byte[] imported(byte[] value) {
        try {
            dev.cairn.proto.leasepb.Lease row = dev.cairn.proto.leasepb.Lease.parseFrom(value);
            return Checkpoint.of(row.getRemainingTTL(), row.getUnknownFields()).term() == Checkpoint.LASTING
                    ? value
                    : value(row.getID(), row.getTTL(), Checkpoint.NONE).toByteArray();
        } catch (InvalidProtocolBufferException e) {
            // The lessor refuses this row when it loads it, and names the cause.
            return value;
        }
    }

    private static String hex(ByteString bytes) {
        StringBuilder text = new StringBuilder();
        for (byte b : bytes) {
            text.append(String.format("%02x", b));
        }
        return text.toString();
    }
}
