package dev.cairn.supervisor.replacement;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.membership.RepairIds;
import dev.cairn.member.membership.Replaced;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.protocol.ReplaceResponse.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a healthy peer serves one {@link ReplaceRequest}, whether it leads or not. It is a function from a state
 * and an event to the next state, which says what {@link Replacements} does next. Immutable.
 *
 * <p>Before each change, the peer confirms its view of the membership with a quorum, and derives the change from that
 * view alone. So it keeps no state between requests, and any peer can continue what another has begun.
 *
 * <p>For example, peer A removes the old ID and then crashes. The member repeats its request to peer B. B finds the old
 * ID as a <i>vacancy</i>, and adds the learner. B then confirms again, finds a member at the same URLs that has never
 * started, and responds with JOIN.
 *
 * <h2>After Confirmed</h2>
 *
 * The first row that applies counts. A dry run is a request in the mode CHECK or COMPARE.
 *
 * <pre>
 * the membership has                           request             next state
 * no member or vacancy with the ID or URLs     does not join       Answered: REMOVED
 *                                              is not entitled     Answered: WAIT
 *                                              a rule objects      Answered: WAIT
 *                                              CHECK               Dialling
 *                                              COMPARE             Answered: READY
 *                                              REPLACE             Adding
 * one, but its name or certificate is another                      Answered: WAIT
 * a learner at the URLs that has never started joins               Answered: JOIN
 * the ID and URLs as a member                  a rule objects      Answered: WAIT
 *                                              CHECK               Dialling
 *                                              COMPARE             Answered: READY
 *                                              REPLACE             Removing
 * the ID and URLs as a vacancy, which is a     a rule objects      Answered: WAIT
 *   member that a repair has removed and       dry run             Answered: READY
 *   not replaced yet                           the ID has an alarm Disarming
 *                                              REPLACE             Adding
 * the ID as removed, and a member at its URLs  the ID has an alarm Disarming; in a dry run Answered: READY
 *   that has never started                                         Answered: JOIN
 * the ID as removed by an operator, and a                          Answered: REMOVED
 *   started member at its URLs
 * the URLs under another ID, or the ID with                        Answered: IDENTIFIED
 *   other URLs
 * </pre>
 *
 * The {@link RepairRules} require that the intended members do not exclude the member, that
 * the other voters form a quorum and have been connected for 5 s, that no other
 * repair is under way, that {@code --max-learners} allows another learner, and that the member was not repaired just
 * before. For REPLACE, the member must also be disconnected. In addition, the peer must have verified its own store,
 * and for COMPARE the hashes of the other voters must be equal. A member sends REPLACE only after every connected voter
 * has passed CHECK, and one has passed COMPARE ({@code Repair}).
 *
 * <h2>Invariants</h2>
 *
 * {@link #step} checks these after each transition.
 *
 * <ol>
 *   <li>A dry run proposes nothing.
 *   <li>Only the ID in the request is removed, and never the peer's own.
 *   <li>Alarms are disarmed, a learner is added and JOIN is sent only after the removal of that ID has been applied,
 *       unless the sender joins and so has no ID.
 *   <li>No learner is added and no JOIN is sent while the old ID has an alarm.
 * </ol>
 */
public final class ReplacementMachine {
    /** Each state is also the action that the peer takes on entering it. */
    sealed interface State {}

    /** The peer makes a linearizable read. */
    record Confirming() implements State {}

    /**
     * The peer fetches the token of the member from its peer URLs.
     *
     * @param ready the response if one of the URLs leads to the member
     */
    record Dialling(List<String> urls, ReplaceResponse ready) implements State {}

    /**
     * @param old the member to remove, as the removal records it: without client URLs, and marked as a learner only if
     *     its successor is to stay a learner
     */
    record Removing(Member old) implements State {}

    record Disarming(AlarmType alarm) implements State {}

    record Adding(Member learner) implements State {}

    /**
     * @param isObjection whether the sender has failed to show that it is the member; the peer logs such requests
     */
    record Answered(ReplaceResponse response, boolean isObjection) implements State {}

    sealed interface Event {}

    /** @param alarms the active alarms of the ID in the request */
    record Confirmed(Cluster.View view, List<AlarmType> alarms) implements Event {}

    record Dialled(boolean reached) implements Event {}

    record Applied() implements Event {}

    record Failed(EtcdError error) implements Event {}

    /** What the peer knows besides its membership. No method blocks. */
    interface Checks {
        /** Whether the sender of the request has proved to be this member. */
        boolean isSender(Member member);

        /** Whether the sender has the authority that adding a member needs. */
        boolean mayAddMembers();

        /** Why this member or vacancy may not be replaced now, or this new member not be added; null if it may. */
        @Nullable
        Refusal refusal(Cluster.View view, Member old);

        /** The connected voters, except for the member {@code old}. */
        List<Member> sources(Cluster.View view, Member old);

        String directoryIds();
    }

    private final MemberIdentity local;
    private final ReplaceRequest request;
    private final long oldId;
    private final Checks checks;

    ReplacementMachine(MemberIdentity local, ReplaceRequest request, Checks checks) {
        this.local = local;
        this.request = request;
        this.oldId = request.joins() ? 0 : request.identity().memberId();
        this.checks = checks;
    }

    /** @throws IllegalStateException if the event cannot occur in this state, or an invariant is broken */
    State step(State state, Event event) {
        State next = transition(state, event);
        if (next == null) {
            throw new IllegalStateException("repair: " + event + " cannot occur in " + state);
        }
        checkInvariants(event, next);
        return next;
    }

    /** Returns null for a pair that cannot occur. */
    private @Nullable State transition(State state, Event event) {
        return switch (event) {
            case Confirmed(Cluster.View view, List<AlarmType> alarms)
            when state instanceof Confirming -> confirmed(view, alarms);
            case Failed(EtcdError error)
            when state instanceof Confirming -> refuse(Kind.WAIT, Obstacle.NO_QUORUM.with(error.message()));
            case Dialled(boolean reached)
            when state instanceof Dialling(List<String> urls, ReplaceResponse ready) ->
                reached
                        ? new Answered(ready, false)
                        : refuse(Kind.WAIT, Obstacle.CANNOT_BE_DIALLED.with(String.join(",", urls)));
            case Applied _ when isProposing(state) -> new Confirming();
            case Failed(EtcdError error)
            when isProposing(state) -> refuse(Kind.WAIT, Obstacle.PROPOSAL_FAILED.with(error.message()));
            case Confirmed _, Dialled _, Applied _, Failed _ -> null;
        };
    }

    private static boolean isProposing(State state) {
        return switch (state) {
            case Removing _, Disarming _, Adding _ -> true;
            case Confirming _, Dialling _, Answered _ -> false;
        };
    }

    private State confirmed(Cluster.View view, List<AlarmType> alarms) {
        Member subject = subject(view);
        if (subject == null && request.joins()) {
            return forNewcomer(view);
        }
        if (subject == null) {
            return refuse(Kind.REMOVED, Obstacle.NO_SUCH_MEMBER.with(String.join(",", request.peerUrls())));
        }
        Refusal objection = objection(view, subject);
        if (objection != null) {
            return new Answered(ReplaceResponse.of(Kind.WAIT, objection), true);
        }
        boolean present = view.member(subject.id()) != null;
        if (request.joins() && present && subject.learner() && !subject.started()) {
            return new Answered(response(Kind.JOIN, view, subject), false);
        }
        if (subject.id() == oldId && subject.peerUrls().equals(request.peerUrls())) {
            Refusal refusal = checks.refusal(view, subject);
            if (refusal != null) {
                return refuse(Kind.WAIT, refusal);
            }
            return present ? forMember(view, subject) : forVacancy(view, subject, alarms);
        }
        boolean oldIsRemoved = view.removed().contains(oldId);
        if (present && oldIsRemoved && !subject.started()) {
            // The subject is the successor, whether a repair or an operator has added it.
            if (alarms.isEmpty()) {
                return new Answered(response(Kind.JOIN, view, subject), false);
            }
            return isDryRun()
                    ? new Answered(response(Kind.READY, view, subject), false)
                    : new Disarming(alarms.getFirst());
        }
        if (oldIsRemoved
                && view.replaced().stream()
                        .noneMatch(earlier -> earlier.member().id() == oldId)) {
            return refuse(Kind.REMOVED, Obstacle.PLACE_IS_TAKEN.with(Refusal.label(subject)));
        }
        return new Answered(response(Kind.IDENTIFIED, view, subject), false);
    }

    private State forNewcomer(Cluster.View view) {
        List<String> urls = request.peerUrls();
        if (!Reconfiguration.isUsable(urls)) {
            return refuse(Kind.WAIT, Obstacle.CANNOT_BE_DIALLED.with(String.join(",", urls)));
        }
        long id = request.replica() ? RepairIds.forReplica(urls, view) : RepairIds.forVoter(local.clusterId(), view);
        Member learner = new Member(id, urls, true, "", List.of());
        if (!checks.isSender(learner.withAttributes(request.name(), List.of()))) {
            Refusal objection = Obstacle.OTHER_CERTIFICATE.with(Refusal.label(learner));
            return new Answered(ReplaceResponse.of(Kind.WAIT, objection), true);
        }
        if (!checks.mayAddMembers()) {
            return new Answered(ReplaceResponse.of(Kind.WAIT, Obstacle.NOT_ENTITLED.with()), true);
        }
        Refusal refusal = checks.refusal(view, learner);
        if (refusal != null) {
            return refuse(Kind.WAIT, refusal);
        }
        return isDryRun() ? passDryRun(view, learner) : new Adding(learner);
    }

    /**
     * Dials the member, even if it is connected. A member can vote over connections that it opens itself, but a learner
     * receives the store at the peer URL.
     */
    private State passDryRun(Cluster.View view, Member subject) {
        ReplaceResponse ready = response(Kind.READY, view, subject);
        boolean dials = request.mode() == Mode.CHECK && !request.process().isEmpty();
        return dials ? new Dialling(subject.peerUrls(), ready) : new Answered(ready, false);
    }

    private State forMember(Cluster.View view, Member old) {
        if (isDryRun()) {
            return passDryRun(view, old);
        }
        boolean staysLearner = old.learner() && !old.equals(RepairIds.awaitingPromotion(local.clusterId(), view));
        return new Removing(new Member(old.id(), old.peerUrls(), staysLearner, old.name(), List.of()));
    }

    private State forVacancy(Cluster.View view, Member old, List<AlarmType> alarms) {
        if (isDryRun()) {
            return new Answered(response(Kind.READY, view, old), false);
        }
        if (!alarms.isEmpty()) {
            // An alarm affects the whole cluster, and nobody else would disarm the alarm of a removed member.
            return new Disarming(alarms.getFirst());
        }
        long id = old.learner() || request.replica()
                ? RepairIds.forLearner(old.id())
                : RepairIds.forVoter(local.clusterId(), view);
        // Add the learner without a name, because a member with a name counts as started. It publishes its name later.
        return new Adding(new Member(id, old.peerUrls(), true, "", List.of()));
    }

    private boolean isDryRun() {
        return request.mode() != Mode.REPLACE;
    }

    /** The member or vacancy with the ID of the request, or else with one of its URLs. */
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

    /** Why the sender cannot be accepted as this member; null if it can. */
    private @Nullable Refusal objection(Cluster.View view, Member subject) {
        String label = Refusal.label(subject);
        if (subject.id() == local.memberId()) {
            return Obstacle.ASKED_ITSELF.with(label);
        }
        if (subject.started() && !subject.name().equals(request.name())) {
            return Obstacle.OTHER_NAME.with(label, subject.name());
        }
        return checks.isSender(named(view, subject)) ? null : Obstacle.OTHER_CERTIFICATE.with(label);
    }

    /**
     * Gives a successor that has not started the name of its predecessor, for the check of the certificate. The
     * successor has no name of its own yet, and the certificate may identify it only by name.
     */
    private static Member named(Cluster.View view, Member subject) {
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

    private ReplaceResponse response(Kind kind, Cluster.View view, Member subject) {
        List<Member> members = new ArrayList<>(kind == Kind.READY ? checks.sources(view, subject) : view.members());
        if (kind != Kind.READY && !members.contains(subject)) {
            members.add(subject);
        }
        MemberIdentity identity = new MemberIdentity(local.clusterId(), subject.id());
        return new ReplaceResponse(kind, Refusal.NONE, identity, members, checks.directoryIds(), false);
    }

    private static Answered refuse(Kind kind, Refusal refusal) {
        return new Answered(ReplaceResponse.of(kind, refusal), false);
    }

    private void checkInvariants(Event event, State next) {
        check(!isDryRun() || !isProposing(next), "a dry run proposes a change");
        if (next instanceof Removing removing) {
            check(removing.old().id() == oldId && oldId != local.memberId(), "another member is removed");
        }
        boolean succeeds = next instanceof Adding
                || (next instanceof Answered answered && answered.response().kind() == Kind.JOIN);
        if (!request.joins() && (succeeds || next instanceof Disarming)) {
            Confirmed confirmed = (Confirmed) event;
            check(confirmed.view().removed().contains(oldId), "the old ID is still a member");
            check(!succeeds || confirmed.alarms().isEmpty(), "an alarm of the old ID is left behind");
        }
    }

    private static void check(boolean holds, String violation) {
        if (!holds) {
            throw new IllegalStateException("repair: broken invariant: " + violation);
        }
    }
}
