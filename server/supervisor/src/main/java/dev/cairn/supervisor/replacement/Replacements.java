package dev.cairn.supervisor.replacement;

import com.google.protobuf.ByteString;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.apply.Alarms;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.PeerActivity;
import dev.cairn.member.membership.RaftGroup;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.membership.Replaced;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.protocol.ReplaceResponse.Kind;
import dev.cairn.supervisor.replacement.ReplacementMachine.Adding;
import dev.cairn.supervisor.replacement.ReplacementMachine.Answered;
import dev.cairn.supervisor.replacement.ReplacementMachine.Applied;
import dev.cairn.supervisor.replacement.ReplacementMachine.Confirmed;
import dev.cairn.supervisor.replacement.ReplacementMachine.Confirming;
import dev.cairn.supervisor.replacement.ReplacementMachine.Dialled;
import dev.cairn.supervisor.replacement.ReplacementMachine.Dialling;
import dev.cairn.supervisor.replacement.ReplacementMachine.Disarming;
import dev.cairn.supervisor.replacement.ReplacementMachine.Event;
import dev.cairn.supervisor.replacement.ReplacementMachine.Failed;
import dev.cairn.supervisor.replacement.ReplacementMachine.Removing;
import dev.cairn.supervisor.replacement.ReplacementMachine.State;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The side of a repair that a healthy peer runs: it removes the requesting member, disarms its alarms, and adds a
 * learner in its place. For a member that joins, it only adds the learner. This class refuses the requests that it can
 * judge without a quorum, and runs a {@link ReplacementMachine} for each of the others.
 *
 * <p>Thread-safe; never blocks. It serves one REPLACE request at a time, and tells other senders to wait. Dry runs are
 * not limited.
 */
public final class Replacements {
    private static final Logger LOG = LoggerFactory.getLogger(Replacements.class);

    /**
     * The parts of a running member that repairs use.
     *
     * @param alarms returns the active alarms of a member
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
            LongFunction<List<AlarmType>> alarms,
            Proposer proposer,
            LongFunction<@Nullable Refusal> difference,
            Host host,
            RepairMetrics metrics) {}

    /** The services that repairs need from outside the member's core. Thread-safe; never blocks. */
    public interface Host {
        /**
         * Why this member cannot take part in a replacement now, for example because its store is not verified; null if
         * it can.
         */
        @Nullable
        String replacementRefusal();

        NanoClock clock();

        long wallClockMillis();

        String directoryIds();

        /** Finds out whether this peer URL leads to the process with this token. Calls {@code reply} once, soon. */
        void leadsTo(String url, String process, Consumer<Boolean> reply);

        void audit(String call, String subject, String outcome);

        /** Runs the comparisons of hashes for repairs. An implementation without threads replaces the core's pool. */
        default Executor checks(Executor pool) {
            return pool;
        }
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
     * @param mayAdd whether the sender has the authority that adding a member needs
     * @param reply called once, on any thread; each step ends within the timeout of a request
     */
    public void serve(
            ReplaceRequest request, Predicate<Member> mayAsk, boolean mayAdd, Consumer<ReplaceResponse> reply) {
        Serving serving = new Serving(request, mayAsk, mayAdd, reply);
        long clusterId = request.identity().clusterId();
        Cluster.View view = parts.cluster().view();
        int connected = rules.sources(view, 0).size();
        if (parts.config().replica() && Replica.isActiveIn(parts.cluster())) {
            // A replica changes no membership. This response leaves the decision to the other peers, like that of etcd.
            reply.accept(ReplaceResponse.UNKNOWN);
        } else if (clusterId != 0 && clusterId != local.clusterId()) {
            Refusal refusal = Obstacle.OTHER_CLUSTER.with(MemberIdentity.hex(clusterId));
            logObjection(request, refusal);
            reply.accept(ReplaceResponse.of(Kind.WAIT, refusal));
        } else if (!parts.status().hasLeader()) {
            serving.refuse(Obstacle.NO_QUORUM.with("the peer has no leader"));
        } else if (connected <= view.voters().size() / 2) {
            // Refuse at once. A linearizable read would wait until its timeout, while the requesting member stays
            // stopped although the quorum may need it.
            serving.refuse(
                    Obstacle.NO_QUORUM.with(connected + " of " + view.voters().size() + " voters are connected"));
        } else if (!parts.config().allowReplacements()) {
            logObjection(request, Obstacle.FORBIDDEN.with());
            serving.refuse(Obstacle.FORBIDDEN.with());
        } else if (request.mode() != Mode.REPLACE || busy.compareAndSet(false, true)) {
            serving.enter(new Confirming());
        } else {
            serving.refuse(Obstacle.PEER_IS_BUSY.with());
        }
    }

    /** This member's answer to a {@code PresenceRound}. */
    public Presence presence() {
        List<String> advertised = EtcdUrl.texts(parts.config().initialAdvertisePeerUrls());
        return Presence.running(
                parts.cluster(), advertised, host.directoryIds(), parts.status().hasLeader());
    }

    private void logObjection(ReplaceRequest request, Refusal refusal) {
        metrics.refused.increment();
        LOG.atWarn()
                .setMessage(activity(request) + ": refused a request")
                .addKeyValue("name", request.name())
                .addKeyValue("reason", refusal.text())
                .log();
    }

    private static String activity(ReplaceRequest request) {
        return request.joins() ? "join" : "repair";
    }

    /** One request. Its steps run one after the other, on the threads that complete them. */
    private final class Serving implements ReplacementMachine.Checks {
        private final ReplaceRequest request;
        private final long oldId;
        private final Predicate<Member> mayAsk;
        private final boolean mayAdd;
        private final Consumer<ReplaceResponse> reply;

        Serving(ReplaceRequest request, Predicate<Member> mayAsk, boolean mayAdd, Consumer<ReplaceResponse> reply) {
            this.request = request;
            this.oldId = request.identity().memberId();
            this.mayAsk = mayAsk;
            this.mayAdd = mayAdd;
            this.reply = reply;
        }

        private void handle(State state, Event event) {
            enter(new ReplacementMachine(local, request, this).step(state, event));
        }

        void enter(State state) {
            switch (state) {
                case Confirming confirming -> confirm(confirming);
                case Dialling dialling -> dial(dialling, 0);
                case Removing removing -> remove(removing);
                case Disarming disarming -> disarm(disarming);
                case Adding adding -> add(adding);
                case Answered answered -> answer(answered);
            }
        }

        private void confirm(Confirming state) {
            parts.reads()
                    .await(Completion.of(
                            _ -> handle(
                                    state,
                                    new Confirmed(
                                            parts.cluster().view(),
                                            parts.alarms().apply(oldId))),
                            error -> handle(state, new Failed(error))));
        }

        private void dial(Dialling state, int index) {
            host.leadsTo(state.urls().get(index), request.process(), reached -> {
                if (reached || index + 1 == state.urls().size()) {
                    handle(state, new Dialled(reached));
                } else {
                    dial(state, index + 1);
                }
            });
        }

        private void remove(Removing state) {
            boolean routine = isRoutine(parts.cluster().view());
            ByteString context = new Replaced(state.old(), host.wallClockMillis(), true, routine).encode();
            Completion<Cluster.View> then = then(state, "MemberRemove", "removed a member", oldId, () -> {
                metrics.memberRemoved.increment();
                FailPoint.REPAIR_AFTER_REMOVE.hit();
            });
            parts.raft().change(ConfChangeType.REMOVE_NODE, oldId, context, then);
        }

        private boolean isRoutine(Cluster.View view) {
            Member old = view.member(oldId);
            return request.empty()
                    && old != null
                    && old.published()
                    && !old.equals(RepairIds.awaitingPromotion(local.clusterId(), view));
        }

        private void disarm(Disarming state) {
            String done = "disarmed a " + state.alarm() + " alarm";
            parts.proposer()
                    .propose(
                            Alarms.proposal(AlarmRequest.AlarmAction.DEACTIVATE, oldId, state.alarm()),
                            then(state, "Alarm", done, oldId, metrics.alarmDisarmed::increment));
        }

        private void add(Adding state) {
            long id = state.learner().id();
            Completion<Cluster.View> then = then(state, "MemberAdd", "added a learner", id, () -> {
                metrics.learnerAdded.increment();
                FailPoint.REPAIR_AFTER_ADD.hit();
            });
            ByteString context = MemberFormat.encodeChange(MemberFormat.Change.requestedBy(state.learner()));
            parts.raft().change(ConfChangeType.ADD_LEARNER_NODE, id, context, then);
        }

        /** Audits and logs the outcome of a proposal, and passes it to the machine. */
        private <T> Completion<T> then(State state, String call, String done, long memberId, Runnable after) {
            String subject = MemberIdentity.hex(memberId) + " " + activity(request) + " of " + request.name();
            return Completion.of(
                    result -> {
                        host.audit(call, subject, "OK");
                        LOG.atInfo()
                                .setMessage(activity(request) + ": " + done)
                                .addKeyValue("name", request.name())
                                .addKeyValue("member-id", MemberIdentity.hex(memberId))
                                .log();
                        after.run();
                        handle(state, new Applied());
                    },
                    error -> {
                        host.audit(call, subject, error.message());
                        handle(state, new Failed(error));
                    });
        }

        private void answer(Answered state) {
            if (state.isObjection()) {
                logObjection(request, state.response().refusal());
            }
            if (request.mode() == Mode.REPLACE) {
                busy.set(false);
            }
            send(state.response());
        }

        void refuse(Refusal refusal) {
            send(ReplaceResponse.of(Kind.WAIT, refusal));
        }

        /**
         * Sends the response. A WAIT also says whether the old ID is removed. That needs no quorum, because a removal
         * that this peer has applied is committed.
         */
        private void send(ReplaceResponse response) {
            boolean removed = response.kind() == Kind.WAIT
                    && parts.cluster().view().removed().contains(oldId);
            reply.accept(removed ? response.afterRemoval(host.directoryIds()) : response);
        }

        @Override
        public boolean isSender(Member member) {
            return mayAsk.test(member);
        }

        @Override
        public boolean mayAddMembers() {
            return mayAdd;
        }

        @Override
        public @Nullable Refusal refusal(Cluster.View view, Member old) {
            Refusal byRules = view.member(old.id()) == null
                    ? rules.successorRefusal(view, old)
                    : rules.removalRefusal(view, old, request.mode() != Mode.REPLACE, isRoutine(view));
            if (byRules != null) {
                return byRules;
            }
            String own = host.replacementRefusal();
            if (own != null) {
                return Obstacle.OTHER.with(own);
            }
            return request.mode() == Mode.COMPARE ? parts.difference().apply(old.id()) : null;
        }

        @Override
        public List<Member> sources(Cluster.View view, Member old) {
            return rules.sources(view, old.id());
        }

        @Override
        public String directoryIds() {
            return host.directoryIds();
        }
    }
}
