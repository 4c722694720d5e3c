package dev.cairn.member.entry;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import dev.cairn.auth.GrantRule;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.io.IOException;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The fields that Cairn adds to etcd's {@code InternalRaftRequest}, and the search for a field without parsing the
 * request. Stateless.
 *
 * <p>An entry that etcd could have proposed has etcd's effect. An entry with another effect says so in one of these
 * fields, and never reaches etcd: the leader sends a snapshot in its place.
 */
public final class EntryFields {
    // 30000 to 30003 are those of QuotaEntry. The rows and checkpoints of leases use 30005.

    /** Empty: the TTL of a lease is already raised to the minimum. etcd may ignore it. */
    public static final int FINAL_TTL = 30_004;

    /** Empty: a grant follows {@link GrantRule#REPLACING}. */
    public static final int REPLACING_GRANT = 30_006;

    /** A varint: the applied index at which the caller's login was checked. Only the leader reads it. */
    public static final int LOGIN_CHECKED_AT = 30_007;

    /** Varints: the provisional revision if the cluster was restored, and the one to which it rises. */
    public static final int REVISION_RAISE = 30_008;

    private EntryFields() {}

    /** Adds an empty field. */
    public static InternalRaftRequest.Builder mark(InternalRaftRequest.Builder request, int number) {
        return set(request, number, UnknownFieldSet.Field.newBuilder().addLengthDelimited(ByteString.EMPTY));
    }

    /** Adds or replaces a field. */
    public static InternalRaftRequest.Builder set(
            InternalRaftRequest.Builder request, int number, UnknownFieldSet.Field.Builder value) {
        return request.setUnknownFields(request.getUnknownFields().toBuilder()
                .addField(number, value.build())
                .build());
    }

    /** Whether etcd would stop at this entry, or give it another effect. */
    public static boolean isOnlyForCairn(Entry entry) {
        return has(
                entry, number -> number == REPLACING_GRANT || number == REVISION_RAISE || QuotaEntry.isField(number));
    }

    public static boolean isRaise(Entry entry) {
        return has(entry, number -> number == REVISION_RAISE);
    }

    /** Whether this is a grant that does not name its rule. */
    public static boolean isUnmarkedGrant(Entry entry) {
        return has(entry, number -> number == InternalRaftRequest.AUTH_ROLE_GRANT_PERMISSION_FIELD_NUMBER)
                && !has(entry, number -> number == REPLACING_GRANT);
    }

    private static boolean has(Entry entry, IntPredicate wanted) {
        return entry.type() == EntryType.NORMAL && parseIfHas(entry.data(), wanted) != null;
    }

    /**
     * Returns the request if it has one of the wanted fields, and otherwise null, at a cost that does not depend on its
     * size. Also null for a malformed request, which the apply loop reports.
     */
    public static @Nullable InternalRaftRequest parseIfHas(ByteString request, IntPredicate wanted) {
        CodedInputStream in = request.newCodedInput();
        try {
            for (int tag = in.readTag(); tag != 0 && in.skipField(tag); tag = in.readTag()) {
                if (wanted.test(WireFormat.getTagFieldNumber(tag))) {
                    return InternalRaftRequest.parseFrom(request);
                }
            }
            return null;
        } catch (IOException e) {
            return null;
        }
    }
}
