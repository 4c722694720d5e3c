package dev.cairn.member.repair;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.ReadGate;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last step of a repair: the learner that has replaced a voter proposes its own promotion. That needs no user's
 * token and works with any leader. Other learners are left alone. Thread-safe; never blocks.
 *
 * <p>The learner has caught up when a linearizable read takes less than an election timeout: it then applies what is
 * committed no later than that.
 */
public final class SelfPromotion {
    private static final Logger LOG = LoggerFactory.getLogger(SelfPromotion.class);

    /** The interval at which {@link #check} is to be called. */
    public static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private final Cluster cluster;
    private final long self;
    private final RaftGroup raft;
    private final ReadGate reads;
    private final NanoClock clock;
    private final long lagNanosMax;
    private final RepairMetrics metrics;
    private final AtomicBoolean busy = new AtomicBoolean();

    public SelfPromotion(
            Cluster cluster,
            RaftGroup raft,
            ReadGate reads,
            NanoClock clock,
            long electionTimeoutMillis,
            RepairMetrics metrics) {
        this.cluster = cluster;
        this.self = cluster.identity().memberId();
        this.raft = raft;
        this.reads = reads;
        this.clock = clock;
        this.lagNanosMax = TimeUnit.MILLISECONDS.toNanos(electionTimeoutMillis);
        this.metrics = metrics;
    }

    /**
     * Begins an attempt if one is due and none is under way. For a member that has published its name.
     *
     * @param mayVote false for a replica
     */
    public void check(boolean mayVote) {
        Member member = cluster.view().member(self);
        boolean due = mayVote && member != null && member.learner() && RepairIds.awaitsPromotion(cluster, self);
        metrics.active.set(due);
        if (due && busy.compareAndSet(false, true)) {
            long begunNanos = clock.nanos();
            reads.await(Completion.of(index -> promote(clock.nanos() - begunNanos), error -> busy.set(false)));
        }
    }

    private void promote(long lagNanos) {
        if (lagNanos > lagNanosMax || !RepairIds.awaitsPromotion(cluster, self)) {
            busy.set(false);
            return;
        }
        FailPoint.REPAIR_BEFORE_PROMOTE.hit();
        Member voter = new Member(self, List.of(), false, "", List.of());
        raft.change(
                ConfChangeType.ADD_NODE,
                self,
                MemberFormat.encodeChange(new MemberFormat.Change(voter, true)),
                Completion.of(
                        members -> {
                            metrics.promoted.increment();
                            LOG.atInfo()
                                    .setMessage("repair: finished; this member votes again")
                                    .addKeyValue("local-member-id", MemberIdentity.hex(self))
                                    .log();
                            busy.set(false);
                        },
                        error -> busy.set(false)));
    }
}
