package dev.cairn.member.loop;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.cairn.loops.Mailbox;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.QueueView;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The pending requests of this member, from their proposal until their entry is applied here.
 *
 * <p>Any thread proposes; the Raft loop takes the requests from the queue; the apply loop settles them. Each completion
 * is called exactly once, by the thread that removes the request from the map of pending requests.
 *
 * <p><b>Small requests go first.</b> Large ones have a queue of their own, and only a window
 * of them is in the log's pipeline at a time. So a flood of large values delays a lease or a lock by that much only.
 * The order of concurrent requests is not defined, so clients cannot rely on it.
 *
 * <p>Bounded by count and by bytes. Requests that exceed the bounds, and requests that arrive while the applied index
 * is far below the committed index, fail with TOO_MANY_REQUESTS, as in etcd.
 */
public final class Proposals implements Proposer {
    /** After this time a request no longer counts towards the window, because it may have been lost. */
    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** While more than this is queued, abandoned requests are dropped whenever as much again has arrived. */
    private static final long SWEEP_BYTES = 1 << 20;

    /** Requests of about the same size, which are taken in the order of their arrival and so of their deadlines. */
    private static final class Lane {
        final Mailbox<Proposal> queue;

        /** Requests that the Raft loop has taken. Confined to it. */
        final ArrayDeque<Proposal> taken = new ArrayDeque<>();

        Lane(int countMax, long bytesMax, Runnable wake) {
            queue = new Mailbox<>(countMax, bytesMax, proposal -> proposal.bytes, wake);
        }
    }

    /** One pending request. */
    static final class Proposal {
        private final long id;
        private final int bytes;
        private final Completion<StoreResponse> completion;
        private final long startNanos;
        private final long deadlineNanos;

        /** Null once the request is taken or has failed, because nothing counts its memory then. */
        @GuardedBy("this")
        private @Nullable ByteString data;

        /** Confined to the Raft loop. */
        private long takenNanos;

        Proposal(long id, ByteString data, Completion<StoreResponse> completion, long startNanos, long deadlineNanos) {
            this.startNanos = startNanos;
            this.id = id;
            this.data = data;
            this.bytes = data.size();
            this.completion = completion;
            this.deadlineNanos = deadlineNanos;
        }

        /** Returns the encoded request to the first caller, and null to later ones. */
        synchronized @Nullable ByteString claim() {
            ByteString claimed = data;
            data = null;
            return claimed;
        }
    }

    private final LoopLimits limits;
    private final EntrySettings settings;
    private final RequestIds ids;
    private final MemberStatus status;
    private final long requestBytesMax;
    private final long timeoutNanos;
    private final boolean revocationsFirst;
    private final TimeoutCause timeoutCause;
    private final Lane small;
    private final Lane large;
    private final ConcurrentHashMap<Long, Proposal> inFlight = new ConcurrentHashMap<>();
    private final NanoClock clock;
    private final AtomicLong unsweptBytes = new AtomicLong();
    private volatile boolean stopped;

    /**
     * @param requestBytesMax the largest size of an encoded request
     * @param timeoutMillis how long a request may wait for a quorum
     * @param revocationsFirst whether lease revocations are still accepted when other requests are refused
     * @param timeoutCause chooses the error for a request that has timed out
     * @param wake wakes the Raft loop
     */
    public Proposals(
            RequestIds ids,
            MemberStatus status,
            long requestBytesMax,
            long timeoutMillis,
            boolean revocationsFirst,
            TimeoutCause timeoutCause,
            LoopLimits limits,
            EntrySettings settings,
            Runnable wake,
            NanoClock clock) {
        this.clock = clock;
        this.revocationsFirst = revocationsFirst;
        this.timeoutCause = timeoutCause;
        this.settings = settings;
        this.ids = ids;
        this.status = status;
        this.requestBytesMax = requestBytesMax;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        this.limits = limits;
        this.small = new Lane(limits.proposalsMax(), limits.proposalBytesMax(), wake);
        this.large = new Lane(limits.proposalsMax(), limits.proposalBytesMax(), wake);
    }

    @Override
    public void propose(InternalRaftRequest.Builder request, Completion<StoreResponse> completion) {
        // Revocations may have priority, because they free space.
        long lagMax = (revocationsFirst && request.hasLeaseRevoke() ? 2 : 1) * limits.applyLagMax();
        if (status.committedIndex() - status.appliedIndex() > lagMax) {
            completion.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        long id = ids.next();
        // Keeps the other fields of the header: the caller may have set the user name and auth revision.
        request.getHeaderBuilder().setID(id);
        settings.writeInto(request);
        ByteString data = request.build().toByteString();
        if (data.size() > requestBytesMax) {
            completion.fail(EtcdError.REQUEST_TOO_LARGE);
            return;
        }
        long now = clock.nanos();
        Proposal proposal = new Proposal(id, data, completion, now, now + timeoutNanos);
        inFlight.put(id, proposal);
        if (!(data.size() < limits.largeBytes() ? small : large).queue.offer(proposal)) {
            fail(id, EtcdError.TOO_MANY_REQUESTS);
        } else if (stopped) {
            fail(id, EtcdError.STOPPED);
        }
        // The Raft loop may be blocked by the disk, so the callers bound the uncounted memory themselves.
        if (small.queue.bytes() + large.queue.bytes() > SWEEP_BYTES
                && unsweptBytes.addAndGet(data.size()) > SWEEP_BYTES) {
            unsweptBytes.set(0);
            failAbandoned(now);
        }
    }

    /** Drops the queued requests whose callers have given up, because their port no longer counts them. Any thread. */
    private void failAbandoned(long nowNanos) {
        for (Proposal waiting : inFlight.values()) {
            if (waiting.deadlineNanos - nowNanos > 0 && waiting.completion.isAbandoned() && waiting.claim() != null) {
                fail(waiting.id, EtcdError.REQUEST_CANCELED);
            }
        }
    }

    /**
     * Takes the next requests to propose. Raft loop only.
     *
     * @return the encoded requests; empty when none is queued, or only large ones for which the window has no room
     */
    List<ByteString> take(int countMax, long bytesMax, long nowNanos) {
        List<ByteString> batch = new ArrayList<>(Math.min(countMax, small.queue.size()));
        take(small, batch, countMax, bytesMax, nowNanos);
        if (!large.queue.isEmpty()) {
            // With a limit of its own, so that small requests cannot starve it either.
            take(large, batch, batch.size() + countMax, Math.min(bytesMax, roomInWindow(nowNanos)), nowNanos);
        }
        return batch;
    }

    private void take(Lane lane, List<ByteString> batch, int countMax, long bytesMax, long nowNanos) {
        // Kept until the next tick, answered requests and their calls would be copied by each young collection.
        while (!lane.taken.isEmpty() && isSettled(lane.taken.element())) {
            lane.taken.remove();
        }
        long bytes = 0;
        Proposal next;
        while (bytes < bytesMax && batch.size() < countMax && (next = lane.queue.poll()) != null) {
            if (isSettled(next)) {
                continue;
            }
            if (next.deadlineNanos - nowNanos <= 0) {
                fail(next.id, EtcdError.DEADLINE_EXCEEDED);
                continue;
            }
            if (next.completion.isAbandoned()) {
                fail(next.id, EtcdError.REQUEST_CANCELED);
                continue;
            }
            ByteString data = next.claim();
            if (data != null) {
                next.takenNanos = nowNanos;
                lane.taken.add(next);
                batch.add(data);
                bytes += next.bytes;
            }
        }
    }

    private long roomInWindow(long nowNanos) {
        large.taken.removeIf(this::isSettled);
        long room = limits.largeWindowBytes();
        for (Proposal proposal : large.taken) {
            room -= nowNanos - proposal.takenNanos < WINDOW_NANOS ? proposal.bytes : 0;
        }
        return room;
    }

    /** Whether any request is queued. */
    boolean hasQueued() {
        return !small.queue.isEmpty() || !large.queue.isEmpty();
    }

    /** Fails requests whose deadline has passed, whether queued or taken. Raft loop only. */
    void expire(long nowNanos) {
        expireTaken(small, nowNanos);
        expireTaken(large, nowNanos);
        if (hasQueued()) {
            failAbandoned(nowNanos);
        }
        expireQueued(small, nowNanos);
        expireQueued(large, nowNanos);
    }

    /** Like {@link #expire}, for any thread. The Raft loop removes the requests from their lanes when it runs again. */
    public void failOverdue(long nowNanos) {
        for (Proposal waiting : inFlight.values()) {
            if (waiting.deadlineNanos - nowNanos <= 0) {
                fail(waiting.id, EtcdError.TIMEOUT);
            }
        }
    }

    private void expireTaken(Lane lane, long nowNanos) {
        while (isOver(lane.taken.peek(), nowNanos)) {
            Proposal oldest = lane.taken.remove();
            fail(oldest.id, timeoutCause.of(oldest.startNanos));
        }
    }

    /** Also removes settled requests, which must not fill the queue until there is a leader again. */
    private void expireQueued(Lane lane, long nowNanos) {
        lane.queue.removeIf(this::isSettled);
        Proposal oldest;
        while (isOver(lane.queue.peek(), nowNanos) && (oldest = lane.queue.poll()) != null) {
            // The request is certainly not in the log. After the TIMEOUT of one that was taken, it may still be
            // applied.
            fail(oldest.id, EtcdError.DEADLINE_EXCEEDED);
        }
    }

    private boolean isOver(@Nullable Proposal proposal, long nowNanos) {
        return proposal != null && (isSettled(proposal) || proposal.deadlineNanos - nowNanos <= 0);
    }

    /**
     * Removes a request whose entry has been applied and returns its completion; null if it was not proposed here.
     * Apply loop only.
     */
    public @Nullable Completion<StoreResponse> settle(long id) {
        Proposal proposal = inFlight.remove(id);
        return proposal == null ? null : proposal.completion;
    }

    /** Fails all pending and all later requests. */
    public void stop() {
        stopped = true;
        for (Long id : List.copyOf(inFlight.keySet())) {
            fail(id, EtcdError.STOPPED);
        }
    }

    /** How long a request may wait for a quorum. */
    long timeoutNanos() {
        return timeoutNanos;
    }

    /** The number of pending requests. */
    public int pending() {
        return inFlight.size();
    }

    private boolean isSettled(Proposal proposal) {
        return !inFlight.containsKey(proposal.id);
    }

    private void fail(long id, EtcdError error) {
        Proposal proposal = inFlight.remove(id);
        if (proposal != null) {
            proposal.claim();
            proposal.completion.fail(error);
        }
    }

    /** The fill level of the queue of small requests. */
    public QueueView queue() {
        return small.queue;
    }

    public QueueView largeQueue() {
        return large.queue;
    }
}
