package dev.cairn.supervisor.replacement;

import static dev.cairn.supervisor.replacement.HashComparison.PENDING;

import com.google.protobuf.ByteString;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.request.Completion;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.supervisor.files.PromotionMarker;
import dev.cairn.supervisor.protocol.Refusal;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last step of a repair, a replacement or a join: the learner that is to vote proposes its own promotion. That
 * needs no user's token, and works with any leader. Other learners are not promoted. Thread-safe; never blocks.
 *
 * <p>The learner has caught up when a linearizable read takes no longer than an election timeout, because such a read
 * waits until the learner has applied everything that was committed. Its hash must then equal that of every connected
 * voter. Otherwise it may have copied a wrong store, and promoting it could give that store a majority.
 *
 * <p>A learner that the intended members exclude is not promoted. Its addition may be committed just after the list,
 * but then its read shows the list. So whoever declares a list, and then removes the members outside it, knows that no
 * other will vote. The leader removes such a learner, which would block all joins and repairs.
 */
public final class SelfPromotion {
    private static final Logger LOG = LoggerFactory.getLogger(SelfPromotion.class);

    /** The interval at which {@link #check} is to be called. */
    public static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Tells this removal from an operator's, which has no context. */
    private static final ByteString UNINTENDED = ByteString.copyFromUtf8("unintended");

    private final Replacements.Parts parts;
    private final long self;
    private final boolean marked;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile boolean logged;

    /** @param marked whether the member has a {@link PromotionMarker}, and was no voter at its start */
    public SelfPromotion(Replacements.Parts parts, boolean marked) {
        this.marked = marked;
        this.parts = parts;
        this.self = parts.cluster().localId();
    }

    /** Whether the member awaits its promotion although it may lack {@code --auto-repair}. */
    public boolean isMarked() {
        return marked;
    }

    /** Begins an attempt if one is due and none is under way. */
    public void check(boolean published) {
        boolean due = !parts.config().replica() && awaitsPromotion();
        parts.metrics().active.set(due || (!published && parts.metrics().active.value() != 0));
        if (due && published && busy.compareAndSet(false, true)) {
            long begunNanos = parts.host().clock().nanos();
            parts.reads().await(Completion.of(index -> promote(begunNanos), error -> busy.set(false)));
        } else if (parts.status().isLeader() && unintendedLearner() != null && busy.compareAndSet(false, true)) {
            parts.reads().await(Completion.of(index -> removeUnintended(), error -> busy.set(false)));
        }
    }

    private boolean awaitsPromotion() {
        Member member = parts.cluster().view().member(self);
        return (marked && member != null && member.learner()) || RepairIds.awaitsPromotion(parts.cluster(), self);
    }

    private @Nullable Member unintendedLearner() {
        Cluster.View view = parts.cluster().view();
        Member learner = view.intended().isDeclared()
                ? RepairIds.awaitingPromotion(parts.cluster().identity().clusterId(), view)
                : null;
        return learner != null && view.intended().excludes(learner.peerUrls()) ? learner : null;
    }

    private void removeUnintended() {
        Member learner = unintendedLearner();
        if (learner == null) {
            busy.set(false);
            return;
        }
        Completion<Cluster.View> then = Completion.of(
                members -> {
                    parts.host().audit("MemberRemove", MemberIdentity.hex(learner.id()) + " not intended", "OK");
                    busy.set(false);
                },
                error -> busy.set(false));
        parts.raft().change(ConfChangeType.REMOVE_NODE, learner.id(), UNINTENDED, then);
    }

    private void promote(long begunNanos) {
        long lagMillis = TimeUnit.NANOSECONDS.toMillis(parts.host().clock().nanos() - begunNanos);
        boolean lags = lagMillis > parts.config().electionTimeoutMillis();
        Refusal obstacle = lags ? PENDING : parts.difference().apply(self);
        if (obstacle != null && !obstacle.equals(PENDING) && !logged) {
            logged = true;
            LOG.error("repair: this member stays a learner; {}", obstacle);
        }
        if (obstacle != null || !awaitsPromotion() || unintendedLearner() != null) {
            busy.set(false);
            return;
        }
        FailPoint.REPAIR_BEFORE_PROMOTE.hit();
        var change = new MemberFormat.Change(new Member(self, List.of(), false, "", List.of()), true);
        Completion<Cluster.View> then = Completion.of(members -> promoted(), error -> busy.set(false));
        parts.raft().change(ConfChangeType.ADD_NODE, self, MemberFormat.encodeChange(change), then);
    }

    private void promoted() {
        Cluster.View view = parts.cluster().view();
        Member member = view.member(self);
        // A store from etcd has no record of replacements. Without --auto-join, nothing but a repair leads here.
        boolean repaired = !parts.config().autoJoin() || member == null || RepairRules.isSuccessor(view, member);
        parts.host().audit("MemberPromote", MemberIdentity.hex(self) + (repaired ? " repair" : " join"), "OK");
        parts.metrics().promoted.increment();
        LOG.atInfo()
                .setMessage(
                        repaired ? "repair: finished; this member votes again" : "join: finished; this member votes")
                .addKeyValue("local-member-id", MemberIdentity.hex(self))
                .log();
        busy.set(false);
    }
}
