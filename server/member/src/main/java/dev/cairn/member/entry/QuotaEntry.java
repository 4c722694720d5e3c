package dev.cairn.member.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.mvcc.accounting.QuotaRules;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaRefusal;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import io.grpc.Status;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A change of quotas in the log: an {@code InternalRaftRequest} with a field that etcd's definition lacks. A server
 * that does not know the field would stop at such an entry, so the leader sends it a snapshot instead. Stateless.
 *
 * <pre>
 * 30000   a PrefixQuota without a margin and a limit on history; these fields have no effect here
 * 30001   a PrefixQuota that is extended by them
 * 30002   empty: gives a margin to each quota that was set without one
 * 30003   empty: exempts Kubernetes' compaction key from each limit on history that covers it
 * </pre>
 */
public final class QuotaEntry {
    private static final int BASIC = 30_000;
    private static final int EXTENDED = 30_001;
    private static final int MARGINS = 30_002;
    private static final int EXEMPTIONS = 30_003;

    private QuotaEntry() {}

    public static InternalRaftRequest.Builder of(PrefixQuota quota) {
        return with(QuotaRules.isExtended(quota) ? EXTENDED : BASIC, quota.toByteString());
    }

    public static InternalRaftRequest.Builder addingMargins() {
        return with(MARGINS, ByteString.EMPTY);
    }

    public static InternalRaftRequest.Builder addingExemptions() {
        return with(EXEMPTIONS, ByteString.EMPTY);
    }

    private static InternalRaftRequest.Builder with(int number, ByteString content) {
        return EntryFields.set(
                InternalRaftRequest.newBuilder(),
                number,
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(content));
    }

    /** Null for other requests. */
    public static @Nullable PrefixQuota in(InternalRaftRequest request) {
        PrefixQuota basic = in(request, BASIC);
        return basic != null ? QuotaRules.basic(basic) : in(request, EXTENDED);
    }

    private static @Nullable PrefixQuota in(InternalRaftRequest request, int number) {
        List<ByteString> found = request.getUnknownFields().getField(number).getLengthDelimitedList();
        try {
            return found.isEmpty() ? null : PrefixQuota.parseFrom(found.getFirst());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("invalid quota in the log", e);
        }
    }

    public static boolean addsMargins(InternalRaftRequest request) {
        return request.getUnknownFields().hasField(MARGINS);
    }

    public static boolean addsExemptions(InternalRaftRequest request) {
        return request.getUnknownFields().hasField(EXEMPTIONS);
    }

    static boolean isField(int number) {
        return number >= BASIC && number <= EXEMPTIONS;
    }

    /**
     * Returns the result of an entry.
     *
     * @throws io.grpc.StatusRuntimeException if a quota has refused the entry
     */
    public static StoreResponse unlessRefused(StoreResponse result) {
        if (result.message() instanceof QuotaRefusal refusal) {
            throw Status.RESOURCE_EXHAUSTED
                    .withDescription("etcdserver: " + refusal.getReason())
                    .asRuntimeException();
        }
        return result;
    }
}
