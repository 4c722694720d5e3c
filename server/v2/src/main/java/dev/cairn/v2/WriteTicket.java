package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The place of one write, the head of a {@link WriteBatch}, in the queue that all members share for its path. The
 * leader learns of each commit first, so without that queue its clients would win nearly every conflict, and those of
 * the followers would time out.
 *
 * <p>A write that waits stores its ticket as a leased key, and no head commits while its path has an earlier ticket.
 * Tickets only decide the order: a write is correct by its own conditions, even if its ticket is lost or ignored, or
 * the clocks of the members differ.
 *
 * <p>A waiting write replaces its ticket at a fixed interval. From then on, it ignores the tickets that were stored
 * before its previous one, because their owners should have replaced them too. For example, a write stores its ticket
 * at revision 20 and replaces it at 30; a ticket that still has revision 15 is abandoned. The lease alone would not
 * bound that wait, since a long election timeout or a new leader extends it.
 *
 * <p>Confined to the callbacks of the store.
 */
final class WriteTicket {
    /** The time to live that a ticket asks for, and the interval at which its owner replaces it. */
    private static final long TTL_SECONDS = 2;

    /** This bound is one below the maximum because the compare and the range filter both add one to it. */
    private static final long ALL_REVISIONS = Long.MAX_VALUE - 1;

    private static final CompletionStage<@Nullable Void> DONE = CompletableFuture.completedStage(null);

    private final V3Store v3;
    private final Clocks clocks;
    private final String path;
    private final long deadline;
    private final long arrival;
    private long lease;
    private long expiry;
    private long storedRevision;

    /** The write does not yield to tickets that were stored at or before this revision. */
    private long ignoredRevision;

    /**
     * @param arrival the time on the wall clock at which the write arrived
     * @param deadline the monotonic time at which the write stops waiting
     */
    WriteTicket(V3Store v3, Clocks clocks, String path, long arrival, long deadline) {
        this.v3 = v3;
        this.clocks = clocks;
        this.path = path;
        this.deadline = deadline;
        this.arrival = arrival;
    }

    boolean isHeld() {
        return lease != 0;
    }

    /** Makes the transaction yield to earlier tickets. */
    TxnRequest guard(TxnRequest write) {
        RangeRequest earlier = earlierTicket().build();
        return write.toBuilder()
                .addCompare(TxnOps.unchangedSince(earlier.getKey(), earlier.getRangeEnd(), ignoredRevision))
                .addFailure(TxnOps.range(earlier))
                .build();
    }

    /** Makes the transaction pass the turn on if it succeeds. */
    TxnRequest passTurn(TxnRequest write) {
        return isHeld() ? write.toBuilder().addSuccess(TxnOps.delete(key())).build() : write;
    }

    /** Whether a {@linkplain #guard guarded} transaction that has failed found an earlier ticket. */
    static boolean hasYielded(TxnResponse failed) {
        int last = failed.getResponsesCount() - 1;
        return failed.getResponses(last).getResponseRange().getKvsCount() > 0;
    }

    /**
     * Completes when the path has no earlier ticket, or at the deadline. If a call to the store fails, the write goes
     * ahead out of turn: a quota that has no room for the ticket may still have room for the write.
     */
    CompletionStage<@Nullable Void> awaitTurn() {
        return advance().exceptionallyCompose(thrown -> {
            // This rethrows anything but a failure of the store.
            var _ = V3Failure.of(thrown);
            release();
            ignoredRevision = ALL_REVISIONS;
            return DONE;
        });
    }

    /** Leaves the queue. Idempotent. */
    void release() {
        if (isHeld()) {
            v3.revoke(lease);
            lease = 0;
        }
    }

    private CompletionStage<@Nullable Void> advance() {
        if (nanosUntil(deadline) <= 0) {
            return DONE;
        }
        if (!isHeld() || nanosUntil(expiry) <= 0) {
            return store().thenCompose(stored -> awaitPredecessor());
        }
        return awaitPredecessor();
    }

    private CompletionStage<Void> store() {
        ignoredRevision = isHeld() ? storedRevision : 0;
        return v3.grant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build())
                .thenCompose(granted -> {
                    release();
                    lease = granted.getID();
                    expiry = clocks.monotonicNanos() + TimeUnit.SECONDS.toNanos(TTL_SECONDS);
                    return v3.txn(TxnRequest.newBuilder()
                            .addSuccess(TxnOps.put(key(), ByteString.EMPTY, lease))
                            .build());
                })
                .thenAccept(stored -> storedRevision = stored.getHeader().getRevision());
    }

    /** Watches only the ticket directly before this one, so that a commit wakes a single write. */
    private CompletionStage<@Nullable Void> awaitPredecessor() {
        RangeRequest predecessor = earlierTicket()
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setSerializable(true)
                .build();
        return v3.range(predecessor).thenCompose(found -> {
            if (found.getKvsCount() == 0) {
                return DONE;
            }
            Deletion deletion =
                    new Deletion(found.getKvs(0).getKey(), found.getHeader().getRevision());
            return v3.awaitAtMost(deletion.seen, Math.min(nanosUntil(expiry), nanosUntil(deadline)))
                    .thenCompose(woken -> {
                        deletion.watch.cancel();
                        return advance();
                    });
        });
    }

    private RangeRequest.Builder earlierTicket() {
        return RangeRequest.newBuilder()
                .setKey(oldestKey())
                .setRangeEnd(key())
                .setMinModRevision(ignoredRevision + 1)
                .setLimit(1);
    }

    /**
     * Writes with older tickets have timed out. Without this bound, each write would scan all deleted tickets since the
     * last compaction, and a ticket that was copied without its lease would delay its path for ever.
     */
    private ByteString oldestKey() {
        return NodeLayout.ticket(path, arrival - WriteRequest.LIMIT_NANOS, 0);
    }

    private ByteString key() {
        return NodeLayout.ticket(path, arrival, lease);
    }

    private long nanosUntil(long time) {
        return time - clocks.monotonicNanos();
    }

    /** Watches for the deletion of another ticket. */
    private final class Deletion implements V3Store.WatchListener {
        private final CompletableFuture<@Nullable Void> seen = new CompletableFuture<>();
        private final V3Store.Watch watch;

        Deletion(ByteString key, long afterRevision) {
            watch = v3.watch(
                    WatchCreateRequest.newBuilder()
                            .setKey(key)
                            .setStartRevision(afterRevision + 1)
                            .build(),
                    this);
            watch.next();
        }

        @Override
        public void onResponse(WatchResponse response) {
            // A compaction may have removed the event.
            if (response.getEventsCount() > 0 || response.getCompactRevision() != 0) {
                seen.complete(null);
            } else {
                watch.next();
            }
        }

        @Override
        public void onClosed(V3Failure cause) {
            // The time limit ends the wait. Ending it now would repeat a refused watch without a pause.
        }
    }
}
