package dev.cairn.member.loop;

import com.google.protobuf.ByteString;
import dev.cairn.loops.Mailbox;
import dev.cairn.loops.NanoClock;
import dev.cairn.loops.QueueView;
import dev.cairn.member.membership.ChangeListener;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.EntrySettings;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.raft.RaftNode;
import dev.cairn.raft.RaftStatus;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeType;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Requests from services to the Raft core itself: configuration changes, the progress of the members, transfer of
 * leadership.
 *
 * <p>Any thread may call it. The Raft loop carries out the requests and completes them. It completes a configuration
 * change only after the core has applied it too, because until then the core would drop the next change. The apply loop
 * reports the result of each change. Each completion is called exactly once.
 *
 * <p>Bounded: more than 256 pending requests are refused with TOO_MANY_REQUESTS. No request waits longer than the
 * request timeout.
 */
public final class RaftControl implements RaftGroup, ChangeListener {
    private static final class Change {
        private final ConfChange change;
        private final Completion<Cluster.View> completion;
        private final long deadlineNanos;
        /** The result, set by the apply loop before the Raft loop settles the change. */
        private volatile @Nullable Applied applied;

        Change(ConfChange change, Completion<Cluster.View> completion, long deadlineNanos) {
            this.change = change;
            this.completion = completion;
            this.deadlineNanos = deadlineNanos;
        }
    }

    private record Applied(Cluster.View members, @Nullable EtcdError refusal) {}

    private record StatusQuery(long index, Completion<RaftStatus> completion, long deadlineNanos) {}

    private static final class Transfer {
        private final long toMember;
        private final Completion<Long> completion;
        private final long deadlineNanos;
        private boolean asked;

        Transfer(long toMember, Completion<Long> completion, long deadlineNanos) {
            this.toMember = toMember;
            this.completion = completion;
            this.deadlineNanos = deadlineNanos;
        }
    }

    private final int waitingMax;
    private final EntrySettings settings;
    private final RequestIds ids;
    private final StatusBoard status;
    private final long timeoutNanos;
    private final Runnable onRemoved;
    private final ConcurrentHashMap<Long, Change> changes = new ConcurrentHashMap<>();
    private final Mailbox<Change> newChanges;
    private final Mailbox<StatusQuery> newQueries;
    private final Mailbox<Transfer> newTransfers;
    /** Confined to the Raft loop, like the transfers. */
    private final List<StatusQuery> queries = new ArrayList<>();

    private final List<Transfer> transfers = new ArrayList<>();
    private volatile boolean stopped;
    private final NanoClock clock;

    /**
     * @param timeoutMillis how long a request may wait
     * @param onRemoved runs on the apply loop when this member has been removed from the cluster; must not block
     * @param wake wakes the Raft loop
     */
    public RaftControl(
            LoopLimits limits,
            EntrySettings settings,
            RequestIds ids,
            StatusBoard status,
            long timeoutMillis,
            Runnable onRemoved,
            Runnable wake,
            NanoClock clock) {
        this.clock = clock;
        this.settings = settings;
        this.ids = ids;
        this.status = status;
        this.timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        this.onRemoved = onRemoved;
        this.waitingMax = limits.changesMax();
        newChanges = new Mailbox<>(waitingMax, Long.MAX_VALUE, change -> 1, wake);
        newQueries = new Mailbox<>(waitingMax, Long.MAX_VALUE, query -> 1, wake);
        newTransfers = new Mailbox<>(waitingMax, Long.MAX_VALUE, transfer -> 1, wake);
    }

    @Override
    public void change(ConfChangeType type, long memberId, ByteString context, Completion<Cluster.View> completion) {
        long id = ids.next();
        ConfChange proposed = new ConfChange(id, type, memberId, settings.writeInto(type, context));
        Change change = new Change(proposed, completion, deadline());
        if (changes.size() >= waitingMax) {
            completion.fail(EtcdError.TOO_MANY_REQUESTS);
            return;
        }
        changes.put(id, change);
        if (!newChanges.offer(change)) {
            fail(change, EtcdError.TOO_MANY_REQUESTS);
        } else if (stopped) {
            fail(change, EtcdError.STOPPED);
        }
    }

    @Override
    public void status(Completion<RaftStatus> completion) {
        offer(newQueries, new StatusQuery(status.committedIndex(), completion, deadline()), completion);
    }

    @Override
    public void transferLeadership(long toMember, Completion<Long> completion) {
        offer(newTransfers, new Transfer(toMember, completion, deadline()), completion);
    }

    @Override
    public void applied(long changeId, Cluster.View members, @Nullable EtcdError refusal) {
        Change change = changes.get(changeId);
        if (change != null) {
            change.applied = new Applied(members, refusal);
        }
    }

    @Override
    public void removedSelf() {
        onRemoved.run();
    }

    /**
     * Processes the pending queries and transfers. Raft loop only.
     *
     * @param leader the leader known to the core, or 0
     */
    int doWork(RaftNode raft, long leader, long appliedIndex) {
        if (stopped) {
            stop();
        }
        return reportStatus(raft, appliedIndex) + transfer(raft, leader);
    }

    /** Takes the next configuration change to propose; null when none is still wanted. Raft loop only. */
    @Nullable
    ConfChange takeChange(long nowNanos) {
        Change next;
        while ((next = newChanges.poll()) != null) {
            if (next.deadlineNanos - nowNanos <= 0) {
                fail(next, EtcdError.TIMEOUT);
            } else if (next.completion.isAbandoned()) {
                fail(next, EtcdError.REQUEST_CANCELED);
            } else if (changes.containsKey(next.change.id())) {
                return next.change;
            }
        }
        return null;
    }

    /** Completes the request for a configuration change that the core has now applied. Raft loop only. */
    void settle(ConfChange made) {
        Change change = changes.get(made.id());
        Applied applied = change == null ? null : change.applied;
        if (change == null || applied == null || !changes.remove(made.id(), change)) {
            return;
        }
        if (applied.refusal() != null) {
            change.completion.fail(applied.refusal());
        } else {
            change.completion.complete(applied.members());
        }
    }

    /** Fails requests whose deadline has passed. Raft loop only. */
    void expire(long nowNanos) {
        failOverdue(nowNanos);
        Change head = newChanges.peek();
        while (head != null && !changes.containsKey(head.change.id())) {
            newChanges.poll();
            head = newChanges.peek();
        }
        for (Iterator<StatusQuery> all = queries.iterator(); all.hasNext(); ) {
            StatusQuery query = all.next();
            if (query.deadlineNanos() - nowNanos <= 0) {
                all.remove();
                query.completion().fail(EtcdError.TIMEOUT_WAITING_FOR_APPLY);
            }
        }
        for (Iterator<Transfer> all = transfers.iterator(); all.hasNext(); ) {
            Transfer transfer = all.next();
            if (transfer.deadlineNanos - nowNanos <= 0) {
                all.remove();
                transfer.completion.fail(EtcdError.TIMEOUT_LEADER_TRANSFER);
            }
        }
    }

    /** Fails overdue changes, and overdue requests that the Raft loop has not taken. Any thread. */
    public void failOverdue(long nowNanos) {
        for (Change change : changes.values()) {
            if (change.deadlineNanos - nowNanos <= 0) {
                fail(change, EtcdError.TIMEOUT);
            }
        }
        StatusQuery query;
        while ((query = newQueries.peek()) != null && query.deadlineNanos() - nowNanos <= 0) {
            if (newQueries.withdraw(query)) {
                query.completion().fail(EtcdError.TIMEOUT_WAITING_FOR_APPLY);
            }
        }
        Transfer transfer;
        while ((transfer = newTransfers.peek()) != null && transfer.deadlineNanos - nowNanos <= 0) {
            if (newTransfers.withdraw(transfer)) {
                transfer.completion.fail(EtcdError.TIMEOUT_LEADER_TRANSFER);
            }
        }
    }

    /** Fails pending changes and all later requests. The Raft loop fails the others in its next round. Any thread. */
    public void refuse() {
        stopped = true;
        for (Change change : List.copyOf(changes.values())) {
            fail(change, EtcdError.STOPPED);
        }
    }

    /** Fails all pending and all later requests. Called by the Raft loop, or after it has ended. */
    public void stop() {
        refuse();
        takeNew();
        queries.forEach(query -> query.completion().fail(EtcdError.STOPPED));
        queries.clear();
        transfers.forEach(transfer -> transfer.completion.fail(EtcdError.STOPPED));
        transfers.clear();
    }

    private int reportStatus(RaftNode raft, long appliedIndex) {
        takeNew();
        int work = 0;
        for (Iterator<StatusQuery> all = queries.iterator(); all.hasNext(); ) {
            StatusQuery query = all.next();
            if (query.index() <= appliedIndex) {
                all.remove();
                work++;
                query.completion().complete(raft.status());
            }
        }
        return work;
    }

    private int transfer(RaftNode raft, long leader) {
        int work = 0;
        for (Iterator<Transfer> all = transfers.iterator(); all.hasNext(); ) {
            Transfer transfer = all.next();
            if (leader == transfer.toMember) {
                all.remove();
                work++;
                transfer.completion.complete(leader);
            } else if (leader != 0 && !transfer.asked) {
                transfer.asked = true;
                work++;
                raft.transferLeader(leader, transfer.toMember);
            }
        }
        return work;
    }

    private void takeNew() {
        StatusQuery query;
        while ((query = newQueries.poll()) != null) {
            queries.add(query);
        }
        Transfer transfer;
        while ((transfer = newTransfers.poll()) != null) {
            transfers.add(transfer);
        }
    }

    private <T> void offer(Mailbox<T> queue, T request, Completion<?> completion) {
        if (!queue.offer(request)) {
            completion.fail(EtcdError.TOO_MANY_REQUESTS);
        } else if (stopped && queue.withdraw(request)) {
            completion.fail(EtcdError.STOPPED);
        }
    }

    private void fail(Change change, EtcdError error) {
        if (changes.remove(change.change.id(), change)) {
            change.completion.fail(error);
        }
    }

    private long deadline() {
        return clock.nanos() + timeoutNanos;
    }

    /** The fill level of the queue of configuration changes. */
    public QueueView queue() {
        return newChanges;
    }
}
