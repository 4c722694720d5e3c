package dev.cairn.member.loop;

import dev.cairn.config.ServerConfig;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;

/**
 * The bounds of the queues and batches of the Raft, log and apply loops. A server uses {@link #forHeap}; the simulation
 * draws each component from its seed. Immutable.
 *
 * @param proposalsMax the small requests that wait for the Raft loop, and likewise the large ones
 * @param proposalBytesMax the size of either kind. It exceeds what the ports admit, where clients wait instead
 * @param largeBytes the size from which a request is large
 * @param largeWindowBytes the size of a member's large requests that are proposed and not applied
 * @param applyLagMax new requests are refused when more committed entries than this are not applied
 * @param roundProposalsMax the requests that one round takes, so that ticks and messages are not delayed
 * @param roundBytesMax the same limit for their size
 * @param forwardedBytesMax the proposals of other members that wait until the core accepts them; small ones get
 *     this much again
 * @param readsMax the reads and renewals that wait for a ReadIndex round or for the apply loop
 * @param leaderReadsMax the ReadIndex requests that wait at a leader
 * @param changesMax the membership changes that wait, and likewise queries and transfers of leadership
 * @param messagesMax the messages of other members that wait for the Raft loop
 * @param queueBytesMax their size, and likewise that of the appends that wait for the log
 * @param messageBytesMax the size of the entries in one message, and in one batch to apply
 * @param inflightMessagesMax the messages with entries that a follower has not acknowledged
 * @param appendsMax the appends that wait for the log
 * @param writeBytesMax the size at which the log ends a batch and syncs it
 * @param logBytesMax the log in memory while this member still has committed entries to apply
 * @param newestBytesMax the applied entries in memory. A follower that lacks more is served from the log's files, and
 *     5000 pods would take 60 MB on every member
 * @param compactEveryEntries the entries that gather in memory before older ones are dropped
 * @param compactEveryBytes the same limit for their size
 * @param droppedInflightMax the messages with entries from the log's files that a follower has not acknowledged
 * @param droppedTermsMax the terms that are remembered of entries which are only in the files
 * @param segmentsBehindMax a follower that is further behind gets a snapshot, unless it has just got one
 * @param keptSegmentBytesMax the segments that are kept for the receiver of a snapshot, unless the quota is larger
 * @param responseBytesKept the key-values that the response to a write keeps in memory. The rest is read from the store
 *     while the response is sent
 */
public record LoopLimits(
        int proposalsMax,
        long proposalBytesMax,
        int largeBytes,
        long largeWindowBytes,
        long applyLagMax,
        int roundProposalsMax,
        long roundBytesMax,
        long forwardedBytesMax,
        int readsMax,
        int leaderReadsMax,
        int changesMax,
        int messagesMax,
        long queueBytesMax,
        long messageBytesMax,
        int inflightMessagesMax,
        int appendsMax,
        long writeBytesMax,
        long logBytesMax,
        long newestBytesMax,
        long compactEveryEntries,
        long compactEveryBytes,
        int droppedInflightMax,
        int droppedTermsMax,
        int segmentsBehindMax,
        long keptSegmentBytesMax,
        long responseBytesKept) {
    /** Most sizes follow the memory plan, so that a small member also slows down before it runs out of memory. */
    public static LoopLimits forHeap(long heapBytes) {
        MemoryPlan plan = MemoryPlan.ofHeap(heapBytes);
        long queueBytesMax = MemoryCap.LOG_QUEUE.of(heapBytes);
        // The ports may overdraw their account to complete a request, and a proposal is longer than its request.
        long requestBytes = plan.account(MemoryUse.REQUESTS).limit();
        long admittedBytes = requestBytes + Math.min(requestBytes, 3 * MemoryCap.REQUEST.of(heapBytes));
        return new LoopLimits(
                /* proposalsMax= */ 10_000,
                /* proposalBytesMax= */ admittedBytes,
                /* largeBytes= */ 64 << 10,
                /* largeWindowBytes= */ 16 << 20,
                /* applyLagMax= */ 5000,
                /* roundProposalsMax= */ 5000,
                /* roundBytesMax= */ 8 << 20,
                /* forwardedBytesMax= */ queueBytesMax / 4,
                /* readsMax= */ 20_000,
                /* leaderReadsMax= */ 10_000,
                /* changesMax= */ 256,
                /* messagesMax= */ 4096,
                queueBytesMax,
                /* messageBytesMax= */ 1 << 20,
                /* inflightMessagesMax= */ 512,
                /* appendsMax= */ 4096,
                /* writeBytesMax= */ 16 << 20,
                /* logBytesMax= */ plan.account(MemoryUse.LOG).limit() - queueBytesMax / 2,
                /* newestBytesMax= */ Math.min(4 << 20, queueBytesMax / 2),
                /* compactEveryEntries= */ 1000,
                /* compactEveryBytes= */ 2 << 20,
                /* droppedInflightMax= */ (int) (MemoryCap.LOG_READ_AHEAD.of(heapBytes) >> 20),
                /* droppedTermsMax= */ 1024,
                /* segmentsBehindMax= */ 5,
                /* keptSegmentBytesMax= */ 2L << 30,
                /* responseBytesKept= */ 32 << 10);
    }

    /** The limit for the newest applied entries, given their number in {@code --snapshot-catchup-entries}. */
    public long retainedBytesMax(long entries) {
        return entries > ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT ? queueBytesMax : newestBytesMax;
    }
}
