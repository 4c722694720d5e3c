package dev.cairn.member.corruption;

import dev.cairn.mvcc.HashKv;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Requests hashes from the other members. */
public interface PeerHashes {
    /** Requests the hash at the revision from every other member and waits until each has answered or failed. */
    List<Response> at(long revision);

    /** Why there is no hash. */
    enum Failure {
        /** The member has not reached the revision yet. */
        FUTURE_REVISION,
        /** The member has compacted the revision. */
        COMPACTED,
        CLUSTER_ID_MISMATCH,
        UNREACHABLE
    }

    /**
     * The response of one member, or its failure. Immutable.
     *
     * @param endpoints the member's peer URLs
     * @param hash null when there was a failure; {@code currentRevision} is that of the member
     * @param failure null when there is a hash
     */
    record Response(
            long memberId,
            List<String> endpoints,
            @Nullable HashKv hash,
            @Nullable Failure failure) {
        public static Response of(long memberId, List<String> endpoints, HashKv hash) {
            return new Response(memberId, endpoints, hash, null);
        }

        public static Response failed(long memberId, List<String> endpoints, Failure failure) {
            return new Response(memberId, endpoints, null, failure);
        }

        public Response {
            endpoints = List.copyOf(endpoints);
        }
    }
}
