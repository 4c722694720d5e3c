package dev.cairn.member.membership;

import dev.cairn.crypto.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/**
 * The IDs of a cluster and one of its members, as etcd derives them: the first eight bytes of a SHA-1 digest, so that
 * all initial members compute the same IDs. IDs are unsigned and never 0. Immutable.
 *
 * @param clusterId the cluster to which this data directory belongs
 * @param memberId the member that owns this data directory
 */
public record MemberIdentity(long clusterId, long memberId) {
    /** Computes the ID of an initial member from its peer URLs and the cluster token. */
    public static long memberId(Collection<String> peerUrls, String clusterToken) {
        StringBuilder text = new StringBuilder();
        peerUrls.stream().sorted().forEach(text::append);
        text.append(clusterToken);
        return idOf(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Computes the ID of a new cluster from the IDs of its initial members. */
    public static long clusterId(Collection<Long> memberIds) {
        List<Long> sorted = memberIds.stream().sorted(Long::compareUnsigned).toList();
        ByteBuffer bytes = ByteBuffer.allocate(sorted.size() * Long.BYTES);
        sorted.forEach(bytes::putLong);
        return idOf(bytes.array());
    }

    /** Formats an ID as etcd does: lower-case hex without leading zeros. */
    public static String hex(long id) {
        return Long.toHexString(id);
    }

    private static long idOf(byte[] input) {
        return ByteBuffer.wrap(Digests.sha1().digest(input)).getLong();
    }
}
