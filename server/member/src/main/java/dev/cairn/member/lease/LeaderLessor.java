package dev.cairn.member.lease;

import dev.cairn.member.request.Completion;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;

/**
 * The lessor of the leader, which is the one that counts down the TTLs, whichever member leads. Thread-safe; never
 * blocks. All methods fail with NO_LEADER or TIMEOUT when the leader cannot be reached in time.
 */
public interface LeaderLessor {
    /** Renews a lease. Completes with its TTL in seconds, or 0 when there is no such lease. */
    void renew(long lease, Completion<Long> completion);

    /** Tells the leader that this member holds renewals up. The report may get lost, and etcd ignores it. */
    void reportHeld();

    /**
     * Reads the remaining TTL of a lease. Completes with a response without header; its TTL is -1 when there is no such
     * lease.
     *
     * @param local runs instead of the completion if this member's own lessor becomes the primary in the meantime
     */
    void timeToLive(LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> completion, Runnable local);
}
