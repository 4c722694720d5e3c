package dev.cairn.member.repair;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.member.api.Proposer;
import dev.cairn.member.api.ReadGate;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Replaced;
import dev.cairn.member.repair.ReplaceAnswer.Kind;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.telemetry.metrics.Counter;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The side of a repair that a healthy peer runs, whether it leads or not: it removes the member that asks, disarms its
 * CORRUPT alarm, and adds a learner in its place. Before each step it confirms with a quorum that it knows the current
 * membership, and derives the step from that alone. So it keeps no state between requests.
 *
 * <p>Thread-safe; never blocks. It serves one request at a time, and tells others to wait.
 */
public final class Replacements {
    private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);

    /**
     * The parts of the member that serves.
     *
     * @param proposer proposes with the permissions of root
     */
    public record Parts(
            Cluster cluster, MemberStatus status, RaftGroup raft, ReadGate reads, Alarms alarms, Proposer proposer) {}

    private final Parts parts;
    private final MemberIdentity local;
    private final RepairRules rules;
    private final RepairMetrics metrics;
    private final AtomicBoolean busy = new AtomicBoolean();

    public Replacements(Parts parts, RepairRules rules, RepairMetrics metrics) {
        this.parts = parts;
        this.local = parts.cluster().identity();
        this.rules = rules;
        this.metrics = metrics;
    }

    /**
     * @param mayAsk whether the sender of the request has proved to be a given member
     * @param reply called once, on any thread; each step ends within the timeout of a request
     */
    public void serve(ReplaceRequest request, Predicate<Member> mayAsk, Consumer<ReplaceAnswer> reply) {
        long clusterId = request.identity().clusterId();
        if (clusterId != 0 && clusterId != local.clusterId()) {
            reply.accept(refuse(
                    request,
                    "this member belongs to cluster " + MemberIdentity.hex(clusterId) + ", but its peer to cluster "
                            + MemberIdentity.hex(local.clusterId())));
        } else if (!parts.status().hasLeader()) {
            reply.accept(ReplaceAnswer.of(Kind.WAIT, "no quorum without this member: the peer has no leader"));
        } else if (busy.compareAndSet(false, true)) {
            new Serving(request, mayAsk, reply).next();
        } else {
            reply.accept(ReplaceAnswer.of(Kind.WAIT, "the peer is busy with another request for a repair"));
        }
    }

    private ReplaceAnswer refuse(ReplaceRequest request, String reason) {
        metrics.refused.increment();
        LOG.atWarn()
                .setMessage("repair: refused a request")
                .addKeyValue("name", request.name())
                .addKeyValue("reason", reason)
                .log();
        return ReplaceAnswer.of(Kind.WAIT, reason);
    }

    /** One request. Its steps run one after the other, on the threads that complete them. */
    private final class Serving {
        private final ReplaceRequest request;
        private final long oldId;
        private final Predicate<Member> mayAsk;
        private final Consumer<ReplaceAnswer> reply;

        Serving(ReplaceRequest request, Predicate<Member> mayAsk, Consumer<ReplaceAnswer> reply) {
            this.request = request;
            this.oldId = request.identity().memberId();
            this.mayAsk = mayAsk;
            this.reply = reply;
        }

        void next() {
            parts.reads()
                    .await(Completion.of(
                            index -> step(parts.cluster().view()),
                            error -> postpone("no quorum without this member: " + error.message())));
        }

        private void step(Cluster.View view) {
            Member subject = subject(view);
            if (subject == null) {
                end(ReplaceAnswer.of(
                        Kind.REMOVED, "no member has the peer URLs " + String.join(",", request.peerUrls())));
                return;
            }
            String objection = objection(view, subject);
            boolean present = view.member(subject.id()) != null;
            boolean oldIsRemoved = view.removed().contains(oldId);
            if (objection != null) {
                end(refuse(request, objection));
            } else if (subject.id() == oldId && subject.peerUrls().equals(request.peerUrls())) {
                if (present) {
                    remove(view, subject);
                } else if (!disarm()) {
                    add(view, subject);
                }
            } else if (present && oldIsRemoved && !subject.started()) {
                // The successor, whether a repair or an operator has added it.
                if (!disarm()) {
                    end(answer(Kind.JOIN, view, subject));
                }
            } else if (oldIsRemoved && !wasReplaced(view)) {
                end(ReplaceAnswer.of(Kind.REMOVED, "member " + RepairRules.label(subject) + " has taken its place"));
            } else {
                end(answer(Kind.IDENTIFIED, view, subject));
            }
        }

        /** The member with the ID of the request, or else with its URLs. It may be a removed one without a successor. */
        private @Nullable Member subject(Cluster.View view) {
            List<Member> known = new ArrayList<>(view.members());
            view.replaced().stream().filter(Replaced::vacant).forEach(vacancy -> known.add(vacancy.member()));
            return known.stream()
                    .filter(member -> member.id() == oldId)
                    .findFirst()
                    .or(() -> known.stream()
                            .filter(member -> member.hasAnyOf(request.peerUrls()))
                            .findFirst())
                    .orElse(null);
        }

        private boolean wasReplaced(Cluster.View view) {
            return view.replaced().stream().anyMatch(earlier -> earlier.member().id() == oldId);
        }

        /** Why the sender is not this member; null if it is. */
        private @Nullable String objection(Cluster.View view, Member subject) {
            String member = "member " + RepairRules.label(subject);
            if (subject.id() == local.memberId()) {
                return member + " is the peer that was asked";
            }
            if (subject.started() && !subject.name().equals(request.name())) {
                return member + " has the name " + subject.name();
            }
            return mayAsk.test(named(view, subject)) ? null : "the peer certificate is not that of " + member;
        }

        /** A successor has no name until it starts, but its certificate may show only the name of its predecessor. */
        private Member named(Cluster.View view, Member subject) {
            if (subject.started()) {
                return subject;
            }
            return view.replaced().stream()
                    .filter(earlier ->
                            earlier.member().started() && earlier.member().hasAnyOf(subject.peerUrls()))
                    .max(Comparator.comparingLong(Replaced::atMillis))
                    .map(earlier -> subject.withAttributes(earlier.member().name(), List.of()))
                    .orElse(subject);
        }

        private void remove(Cluster.View view, Member old) {
            String obstacle = rules.againstRemoval(view, old);
            if (obstacle != null) {
                postpone(obstacle);
                return;
            }
            boolean staysLearner = old.learner() && !old.equals(RepairIds.awaitingPromotion(local.clusterId(), view));
            Member described = new Member(old.id(), old.peerUrls(), staysLearner, old.name(), List.of());
            parts.raft()
                    .change(
                            ConfChangeType.REMOVE_NODE,
                            old.id(),
                            new Replaced(described, rules.nowMillis(), true).encode(),
                            then("removed a member", old.id(), metrics.memberRemoved, FailPoint.REPAIR_AFTER_REMOVE));
        }

        /** The alarm would stop the whole cluster, although the data that it is about has left. */
        private boolean disarm() {
            if (!parts.alarms().isActive(oldId, AlarmType.CORRUPT)) {
                return false;
            }
            AlarmRequest.Builder disarm = AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setMemberID(oldId)
                    .setAlarm(AlarmType.CORRUPT);
            parts.proposer()
                    .propose(
                            InternalRaftRequest.newBuilder().setAlarm(disarm),
                            then("disarmed a CORRUPT alarm", oldId, metrics.alarmDisarmed, null));
            return true;
        }

        private void add(Cluster.View view, Member old) {
            String obstacle = rules.againstSuccessor(view, old);
            if (obstacle != null) {
                postpone(obstacle);
                return;
            }
            long id = old.learner() || request.replica()
                    ? RepairIds.forLearner(old.id())
                    : RepairIds.forVoter(local.clusterId(), view);
            // The learner publishes its name itself: a member with a name counts as started.
            parts.raft()
                    .change(
                            ConfChangeType.ADD_LEARNER_NODE,
                            id,
                            MemberFormat.encode(new Member(id, old.peerUrls(), true, "", List.of())),
                            then("added a learner", id, metrics.learnerAdded, FailPoint.REPAIR_AFTER_ADD));
        }

        private <T> Completion<T> then(String done, long memberId, Counter counter, @Nullable FailPoint after) {
            return Completion.of(
                    result -> {
                        counter.increment();
                        LOG.atInfo()
                                .setMessage("repair: " + done)
                                .addKeyValue("name", request.name())
                                .addKeyValue("member-id", MemberIdentity.hex(memberId))
                                .log();
                        if (after != null) {
                            after.hit();
                        }
                        next();
                    },
                    error -> postpone("a proposal of the peer has failed: " + error.message()));
        }

        private ReplaceAnswer answer(Kind kind, Cluster.View view, Member subject) {
            List<Member> members = new ArrayList<>(view.members());
            if (!members.contains(subject)) {
                members.add(subject);
            }
            return new ReplaceAnswer(kind, "", new MemberIdentity(local.clusterId(), subject.id()), members);
        }

        private void postpone(String reason) {
            end(ReplaceAnswer.of(Kind.WAIT, reason));
        }

        private void end(ReplaceAnswer answer) {
            busy.set(false);
            reply.accept(answer);
        }
    }
}
