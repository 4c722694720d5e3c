package dev.cairn.member.repair;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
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
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.Replaced;
import dev.cairn.member.repair.ReplaceRequest.Mode;
import dev.cairn.member.repair.ReplaceResponse.Kind;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The side of a repair that a healthy peer runs, whether it leads or not: it removes the member that asks, disarms its
 * CORRUPT alarm, and adds a learner in its place. Before each step it confirms with a quorum that it knows the current
 * membership, and derives the step from that alone. So it keeps no state between requests.
 *
 * <p>Thread-safe; never blocks. It serves one request at a time, besides dry runs, and tells others to wait.
 */
public final class Replacements {
    private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);

    /**
     * The parts of a running member that repairs use.
     *
     * @param proposer has the permissions of root
     * @param difference see {@link HashComparison#difference}
     */
    public record Parts(
            ServerConfig config,
            Cluster cluster,
            MemberStatus status,
            RaftGroup raft,
            ReadGate reads,
            PeerActivity peers,
            Alarms alarms,
            Proposer proposer,
            LongFunction<@Nullable String> difference,
            Host host,
            RepairMetrics metrics) {}

    /** What lies outside the member's core. Thread-safe; never blocks. */
    public interface Host {
        /** Why this member cannot take part in a replacement now, above all by sending its store; null if it can. */
        @Nullable
        String replacementRefusal();

        NanoClock clock();

        long wallClockMillis();

        String directoryIds();

        void audit(String call, String subject, String outcome);
    }

    private final Host host;
    private final Parts parts;
    private final MemberIdentity local;
    private final RepairRules rules;
    private final RepairMetrics metrics;
    private final AtomicBoolean busy = new AtomicBoolean();

    public Replacements(Parts parts) {
        this.parts = parts;
        host = parts.host();
        local = parts.cluster().identity();
        rules = new RepairRules(parts);
        metrics = parts.metrics();
    }

    /**
     * @param mayAsk whether the sender of the request has proved to be a given member
     * @param reply called once, on any thread; each step ends within the timeout of a request
     */
    public void serve(ReplaceRequest request, Predicate<Member> mayAsk, Consumer<ReplaceResponse> reply) {
        long clusterId = request.identity().clusterId();
        Cluster.View view = parts.cluster().view();
        int connected = rules.sources(view, 0).size();
        if (clusterId != 0 && clusterId != local.clusterId()) {
            String own = MemberIdentity.hex(clusterId);
            reply.accept(refuse(request, "this member belongs to cluster " + own + ", but its peer does not"));
        } else if (!parts.status().hasLeader()) {
            reply.accept(ReplaceResponse.of(Kind.WAIT, ReplaceResponse.NO_QUORUM + "the peer has no leader"));
        } else if (connected <= view.voters().size() / 2) {
            // At once, because the member that asks may be needed for the quorum.
            String count = connected + " of " + view.voters().size() + " voters are connected";
            reply.accept(ReplaceResponse.of(Kind.WAIT, ReplaceResponse.NO_QUORUM + count));
        } else if (!parts.config().allowReplacements()) {
            reply.accept(refuse(request, "a peer has --allow-replacements=false"));
        } else if (request.mode() != Mode.REPLACE || busy.compareAndSet(false, true)) {
            new Serving(request, mayAsk, reply).next();
        } else {
            reply.accept(ReplaceResponse.of(Kind.WAIT, "the peer is busy with another request for a repair"));
        }
    }

    private ReplaceResponse refuse(ReplaceRequest request, String reason) {
        metrics.refused.increment();
        LOG.atWarn()
                .setMessage("repair: refused a request")
                .addKeyValue("name", request.name())
                .addKeyValue("reason", reason)
                .log();
        return ReplaceResponse.of(Kind.WAIT, reason);
    }

    /** One request. Its steps run one after the other, on the threads that complete them. */
    private final class Serving {
        private final ReplaceRequest request;
        private final long oldId;
        private final Predicate<Member> mayAsk;
        private final Consumer<ReplaceResponse> reply;

        Serving(ReplaceRequest request, Predicate<Member> mayAsk, Consumer<ReplaceResponse> reply) {
            this.request = request;
            this.oldId = request.identity().memberId();
            this.mayAsk = mayAsk;
            this.reply = reply;
        }

        void next() {
            parts.reads()
                    .await(Completion.of(
                            index -> step(parts.cluster().view()),
                            error -> postpone(ReplaceResponse.NO_QUORUM + error.message())));
        }

        private void step(Cluster.View view) {
            Member subject = subject(view);
            if (subject == null) {
                end(ReplaceResponse.of(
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
                } else if (mayChange(view, subject, rules.successorRefusal(view, subject)) && !disarm()) {
                    add(view, subject);
                }
            } else if (present && oldIsRemoved && !subject.started()) {
                // The successor, whether a repair or an operator has added it.
                if (request.mode() != Mode.REPLACE && isAlarmed()) {
                    end(answer(Kind.READY, view, subject));
                } else if (!disarm()) {
                    end(answer(Kind.JOIN, view, subject));
                }
            } else if (oldIsRemoved && !wasReplaced(view)) {
                end(ReplaceResponse.of(Kind.REMOVED, "member " + RepairRules.label(subject) + " has taken its place"));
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

        /** Ends the request unless the membership is to be changed now. */
        private boolean mayChange(Cluster.View view, Member old, @Nullable String ruleRefusal) {
            String obstacle = ruleRefusal != null ? ruleRefusal : host.replacementRefusal();
            if (obstacle == null && request.mode() == Mode.COMPARE) {
                obstacle = parts.difference().apply(old.id());
            }
            if (obstacle != null) {
                postpone(obstacle);
            } else if (request.mode() != Mode.REPLACE) {
                end(answer(Kind.READY, view, old));
            }
            return obstacle == null && request.mode() == Mode.REPLACE;
        }

        private void remove(Cluster.View view, Member old) {
            if (!mayChange(view, old, rules.removalRefusal(view, old, request.mode() != Mode.REPLACE))) {
                return;
            }
            boolean staysLearner = old.learner() && !old.equals(RepairIds.awaitingPromotion(local.clusterId(), view));
            Member described = new Member(old.id(), old.peerUrls(), staysLearner, old.name(), List.of());
            ByteString context = new Replaced(described, host.wallClockMillis(), true).encode();
            Completion<Cluster.View> then = then("MemberRemove", "removed a member", oldId, () -> {
                metrics.memberRemoved.increment();
                FailPoint.REPAIR_AFTER_REMOVE.hit();
            });
            parts.raft().change(ConfChangeType.REMOVE_NODE, oldId, context, then);
        }

        private boolean isAlarmed() {
            return parts.alarms().isActive(oldId, AlarmType.CORRUPT);
        }

        /** The alarm would stop the whole cluster, although the data that it is about has left. */
        private boolean disarm() {
            if (!isAlarmed()) {
                return false;
            }
            parts.proposer()
                    .propose(
                            Alarms.proposal(AlarmRequest.AlarmAction.DEACTIVATE, oldId, AlarmType.CORRUPT),
                            then("Alarm", "disarmed a CORRUPT alarm", oldId, metrics.alarmDisarmed::increment));
            return true;
        }

        private void add(Cluster.View view, Member old) {
            long id = old.learner() || request.replica()
                    ? RepairIds.forLearner(old.id())
                    : RepairIds.forVoter(local.clusterId(), view);
            // The learner publishes its name itself: a member with a name counts as started.
            ByteString context = MemberFormat.encode(new Member(id, old.peerUrls(), true, "", List.of()));
            Completion<Cluster.View> then = then("MemberAdd", "added a learner", id, () -> {
                metrics.learnerAdded.increment();
                FailPoint.REPAIR_AFTER_ADD.hit();
            });
            parts.raft().change(ConfChangeType.ADD_LEARNER_NODE, id, context, then);
        }

        private <T> Completion<T> then(String call, String done, long memberId, Runnable after) {
            String subject = MemberIdentity.hex(memberId) + " repair of " + request.name();
            return Completion.of(
                    result -> {
                        host.audit(call, subject, "OK");
                        LOG.atInfo()
                                .setMessage("repair: " + done)
                                .addKeyValue("name", request.name())
                                .addKeyValue("member-id", MemberIdentity.hex(memberId))
                                .log();
                        after.run();
                        next();
                    },
                    error -> {
                        host.audit(call, subject, error.message());
                        postpone("a proposal of the peer has failed: " + error.message());
                    });
        }

        private ReplaceResponse answer(Kind kind, Cluster.View view, Member subject) {
            List<Member> members =
                    new ArrayList<>(kind == Kind.READY ? rules.sources(view, subject.id()) : view.members());
            if (kind != Kind.READY && !members.contains(subject)) {
                members.add(subject);
            }
            MemberIdentity identity = new MemberIdentity(local.clusterId(), subject.id());
            return new ReplaceResponse(kind, "", identity, members, host.directoryIds());
        }

        private void postpone(String reason) {
            end(ReplaceResponse.of(Kind.WAIT, reason));
        }

        private void end(ReplaceResponse answer) {
            if (request.mode() == Mode.REPLACE) {
                busy.set(false);
            }
            reply.accept(answer);
        }
    }
}
