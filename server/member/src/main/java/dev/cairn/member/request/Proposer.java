package dev.cairn.member.request;

import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;

/** Proposes requests to the Raft log. Thread-safe; never blocks. */
public interface Proposer {
    /**
     * Proposes the request and sets the ID in its header. The caller may have set the user name and auth revision in
     * the header before.
     *
     * <p>The completion receives the result of applying the request: the response message without the header's IDs and
     * term, or an error. It fails with TOO_MANY_REQUESTS when too many requests are pending, REQUEST_TOO_LARGE, TIMEOUT
     * when no quorum has accepted the request in time (it may still be applied later), DEADLINE_EXCEEDED when it was
     * certainly not proposed, REQUEST_CANCELED when the caller has given up, and STOPPED.
     */
    void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion);
}
