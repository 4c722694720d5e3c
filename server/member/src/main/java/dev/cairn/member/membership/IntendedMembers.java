package dev.cairn.member.membership;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.crypto.Digests;
import dev.cairn.proto.cairnpb.MemberUrls;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The peer URLs at which members may join by themselves, as an operator has declared them. Immutable.
 *
 * <p>etcd and earlier releases do not know the list, so it never decides whether a configuration change is valid. Its
 * entry is a request to list the alarms, which changes nothing there, with {@link MemberUrls} in field 30005.
 *
 * <p>Its row is the digest of the membership, followed by {@link MemberUrls}. A restore, or a server that ignores the
 * list, changes the membership without updating the digest, and the list then counts as withdrawn.
 *
 * @param peerUrls sorted; empty if no list is declared
 */
public record IntendedMembers(List<String> peerUrls) {
    public static final IntendedMembers NONE = new IntendedMembers(List.of());

    private static final int FIELD = 30_005;

    public IntendedMembers {
        peerUrls = peerUrls.stream().distinct().sorted().toList();
    }

    public boolean isDeclared() {
        return !peerUrls.isEmpty();
    }

    /** Whether the list has one of these URLs. */
    public boolean names(Collection<String> urls) {
        return !Collections.disjoint(peerUrls, urls);
    }

    /** Whether a list is declared, and has none of these URLs. */
    public boolean excludes(Collection<String> urls) {
        return isDeclared() && !names(urls);
    }

    /** The entry that declares this list. */
    public InternalRaftRequest.Builder proposal() {
        UnknownFieldSet.Field list =
                UnknownFieldSet.Field.newBuilder().addLengthDelimited(encode()).build();
        return InternalRaftRequest.newBuilder()
                .setAlarm(AlarmRequest.newBuilder().setAction(AlarmRequest.AlarmAction.GET))
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().addField(FIELD, list).build());
    }

    /** The list that this entry declares; null for any other entry. */
    public static @Nullable IntendedMembers in(InternalRaftRequest request) {
        List<ByteString> found = request.getUnknownFields().getField(FIELD).getLengthDelimitedList();
        return found.isEmpty() ? null : decode(found.getFirst());
    }

    /** @param ids the IDs of the members and of the removed members, each in ascending order */
    ByteString row(List<Collection<Long>> ids) {
        return digest(ids).concat(encode());
    }

    static IntendedMembers ofRow(@Nullable ByteString row, List<Collection<Long>> ids) {
        ByteString digest = digest(ids);
        return row != null && row.startsWith(digest) ? decode(row.substring(digest.size())) : NONE;
    }

    private static ByteString digest(List<Collection<Long>> ids) {
        MessageDigest digest = Digests.sha256();
        for (Collection<Long> part : ids) {
            ByteBuffer bytes =
                    ByteBuffer.allocate((part.size() + 1) * Long.BYTES).putLong(part.size());
            part.forEach(bytes::putLong);
            digest.update(bytes.array());
        }
        return ByteString.copyFrom(digest.digest());
    }

    private ByteString encode() {
        return MemberUrls.newBuilder().addAllPeerURLs(peerUrls).build().toByteString();
    }

    private static IntendedMembers decode(ByteString bytes) {
        try {
            return new IntendedMembers(MemberUrls.parseFrom(bytes).getPeerURLsList());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("invalid list of intended members", e);
        }
    }
}
