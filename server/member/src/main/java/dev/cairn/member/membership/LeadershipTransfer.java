package dev.cairn.member.membership;

import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.proto.EtcdError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Transfers leadership on request or before a stop, with etcd's checks. Thread-safe. */
public final class LeadershipTransfer {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

    private static final long LINGER_MILLIS_MAX = 2000;

    private final Cluster cluster;
    private final MemberStatus status;
    private final RaftGroup raft;

    public LeadershipTransfer(Cluster cluster, MemberStatus status, RaftGroup raft) {
        this.cluster = cluster;
        this.status = status;
        this.raft = raft;
    }

    /**
     * Completes with the member's ID once it is the leader, or at once if it is already. Fails with NOT_LEADER,
     * BAD_LEADER_TRANSFEREE, or as {@link RaftGroup#transferLeadership} does. Never blocks.
     */
    public void moveTo(long memberId, Completion<Long> completion) {
        if (!status.isLeader()) {
            completion.fail(EtcdError.NOT_LEADER);
            return;
        }
        Member member = cluster.view().member(memberId);
        if (member == null || member.learner()) {
            completion.fail(EtcdError.BAD_LEADER_TRANSFEREE);
            return;
        }
        raft.transferLeadership(memberId, completion);
    }

    /**
     * Transfers leadership if this member is the leader and another voter is connected. If the successor does not take
     * over within two election timeouts, or hands back because it stops too, the next voter is tried. The last one gets
     * the rest of the limit. After each transfer, this blocks for half an election timeout, up to two seconds.
     *
     * @param successor chooses among the other voters; returns null if none is connected
     * @param limit for all attempts together
     */
    public void handOver(Function<List<Member>, @Nullable Member> successor, Duration limit, long electionMillis) {
        long self = cluster.localId();
        List<Member> others = cluster.view().voters().stream()
                .filter(member -> member.id() != self)
                .toList();
        if (!status.isLeader() || others.isEmpty()) {
            LOG.atInfo()
                    .setMessage(
                            others.isEmpty()
                                    ? "skipped leadership transfer for single voting member cluster"
                                    : "skipped leadership transfer; local server is not leader")
                    .addKeyValue("local-member-id", MemberIdentity.hex(self))
                    .addKeyValue("current-leader-member-id", MemberIdentity.hex(status.leader()))
                    .log();
            return;
        }
        List<Member> untried = new ArrayList<>(others);
        long deadlineNanos = System.nanoTime() + limit.toNanos();
        long briefNanos = TimeUnit.MILLISECONDS.toNanos(2 * electionMillis);
        do {
            Member next = successor.apply(untried);
            if (next == null) {
                LOG.warn("leadership transfer failed: no other voter is connected");
                return;
            }
            untried.remove(next);
            // The core abandons a transfer after an election timeout, so only the last one gets more time.
            long restNanos = deadlineNanos - System.nanoTime();
            boolean last = successor.apply(untried) == null;
            if (transfer(next, last ? restNanos : Math.min(briefNanos, restNanos)) || !status.isLeader()) {
                linger(electionMillis);
            }
        } while (status.isLeader() && !untried.isEmpty() && deadlineNanos - System.nanoTime() > 0);
    }

    private boolean transfer(Member next, long limitNanos) {
        long self = cluster.localId();
        LOG.atInfo()
                .setMessage("leadership transfer starting")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("current-leader-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .log();
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        raft.transferLeadership(next.id(), Completion.of(leader -> done.complete(true), error -> done.complete(false)));
        boolean moved = false;
        try {
            moved = done.get(limitNanos, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // Logged as a failure below.
        }
        (moved ? LOG.atInfo() : LOG.atWarn())
                .setMessage(moved ? "leadership transfer finished" : "leadership transfer failed")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .addKeyValue("transferee-member-id", MemberIdentity.hex(next.id()))
                .log();
        return moved;
    }

    /**
     * Until the other members know the new leader, they forward proposals to this one, which passes them on. They never
     * repeat them, so a stop at once would make their clients wait for the request timeout.
     */
    private static void linger(long electionMillis) {
        try {
            Thread.sleep(Math.min(electionMillis / 2, LINGER_MILLIS_MAX));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
