package dev.cairn.lease;

import com.google.protobuf.UnknownFieldSet;
import java.util.List;

/**
 * The remaining TTL of a lease, recorded so that a new leader does not grant the full TTL again. Immutable.
 *
 * <p>etcd's kind of checkpoint lasts until a renewal clears it. An etcd leader without the gate {@code LeaseCheckpoint}
 * does not clear it, and the lease would then end early. So by default a leader writes the other kind, in fields that
 * etcd ignores. It counts only for the next leader, which writes it again. Whoever else has led in between cannot have
 * left an outdated one behind.
 *
 * @param seconds 0 if there is no checkpoint
 * @param term the term of the leader that has written it, or {@link #LASTING} for etcd's kind
 */
public record Checkpoint(long seconds, long term) {
    /** No leader has this term. */
    public static final long LASTING = 0;

    public static final Checkpoint NONE = new Checkpoint(0, LASTING);

    /** Has the seconds and the term, in log entries and in rows. The number follows those of other entries. */
    private static final int FIELD = 30_005;

    /** A checkpoint of etcd's kind. */
    public static Checkpoint lasting(long seconds) {
        return seconds > 0 ? new Checkpoint(seconds, LASTING) : NONE;
    }

    /** Reads the fields of a {@code LeaseCheckpoint} or of a row. */
    public static Checkpoint of(long remainingTtl, UnknownFieldSet unknownFields) {
        List<Long> values = unknownFields.getField(FIELD).getVarintList();
        return values.size() == 2 ? new Checkpoint(values.get(0), values.get(1)) : lasting(remainingTtl);
    }

    /** The value of etcd's field. */
    public long remainingTtl() {
        return term == LASTING ? seconds : 0;
    }

    /** The fields that etcd ignores. */
    public UnknownFieldSet unknownFields() {
        if (term == LASTING) {
            return UnknownFieldSet.getDefaultInstance();
        }
        UnknownFieldSet.Field values = UnknownFieldSet.Field.newBuilder()
                .addVarint(seconds)
                .addVarint(term)
                .build();
        return UnknownFieldSet.newBuilder().addField(FIELD, values).build();
    }
}
