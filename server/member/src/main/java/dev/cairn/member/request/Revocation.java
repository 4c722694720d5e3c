package dev.cairn.member.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.util.List;

/**
 * What the end of a lease has done. Immutable.
 *
 * @param keys those that were deleted
 * @param revision that of the store afterwards
 */
public record Revocation(long lease, List<ByteString> keys, long revision) {
    /** Carries the keys from the apply loop to the proposer, in a field that clients never get. */
    private static final int KEYS_FIELD = 30_000;

    /** The reverse of {@link #toResult}. */
    public static Revocation of(long lease, StoreResponse result) {
        LeaseRevokeResponse response = (LeaseRevokeResponse) result.message();
        return new Revocation(
                lease,
                response.getUnknownFields().getField(KEYS_FIELD).getLengthDelimitedList(),
                response.getHeader().getRevision());
    }

    /** The result of the log entry. */
    public LeaseRevokeResponse toResult() {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        keys.forEach(field::addLengthDelimited);
        return LeaseRevokeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(KEYS_FIELD, field.build())
                        .build())
                .build();
    }
}
