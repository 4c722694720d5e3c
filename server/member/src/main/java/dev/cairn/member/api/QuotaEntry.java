package dev.cairn.member.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of a quota in the log: an {@code InternalRaftRequest} with a field that etcd's definition lacks. A server
 * without quotas stops at such an entry, instead of applying writes that the others refuse. Stateless.
 */
public final class QuotaEntry {
    private static final int FIELD = 30_000;

    private QuotaEntry() {}

    public static InternalRaftRequest.Builder of(PrefixQuota quota) {
        UnknownFieldSet.Field field = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(quota.toByteString())
                .build();
        return InternalRaftRequest.newBuilder()
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(FIELD, field).build());
    }

    /** Null for other requests. */
    public static @Nullable PrefixQuota in(InternalRaftRequest request) {
        List<ByteString> found = request.getUnknownFields().getField(FIELD).getLengthDelimitedList();
        try {
            return found.isEmpty() ? null : PrefixQuota.parseFrom(found.get(0));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("invalid quota in the log", e);
        }
    }

    /**
     * Returns the result of an entry.
     *
     * @throws io.grpc.StatusRuntimeException if a quota has refused the entry
     */
    public static MessageLite unlessRefused(MessageLite result) {
        if (result instanceof QuotaRefusal refusal) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("etcdserver: " + refusal.getReason())
                    .asRuntimeException();
        }
        return result;
    }
}
