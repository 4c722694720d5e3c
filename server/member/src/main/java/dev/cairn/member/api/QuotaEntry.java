package dev.cairn.member.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import io.grpc.Status;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of a quota in the log: an {@code InternalRaftRequest} with a field that etcd's definition lacks. A server
 * without quotas would stop at such an entry, so the leader sends it a snapshot instead. Stateless.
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

    /** Whether the entry changes a quota. Does not parse the request. */
    public static boolean is(Entry entry) {
        if (entry.type() != EntryType.NORMAL) {
            return false;
        }
        CodedInputStream in = entry.data().newCodedInput();
        try {
            int tag = in.readTag();
            while (tag != 0 && WireFormat.getTagFieldNumber(tag) != FIELD && in.skipField(tag)) {
                tag = in.readTag();
            }
            return WireFormat.getTagFieldNumber(tag) == FIELD;
        } catch (IOException e) {
            // Not a request at all, which the apply step reports.
            return false;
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
