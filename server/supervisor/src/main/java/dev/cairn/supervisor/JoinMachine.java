package dev.cairn.supervisor;

import static dev.cairn.supervisor.SupervisorMachine.to;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.SupervisorAction.AskToJoin;
import dev.cairn.supervisor.SupervisorAction.Do;
import dev.cairn.supervisor.SupervisorAction.MoveFiles;
import dev.cairn.supervisor.SupervisorAction.RecordIdentity;
import dev.cairn.supervisor.SupervisorAction.RecordRequest;
import dev.cairn.supervisor.SupervisorAction.RecordSuccessor;
import dev.cairn.supervisor.SupervisorAction.RefuseStart;
import dev.cairn.supervisor.SupervisorAction.Retire;
import dev.cairn.supervisor.SupervisorAction.Wait;
import dev.cairn.supervisor.SupervisorEvent.Identified;
import dev.cairn.supervisor.SupervisorMachine.Transition;
import dev.cairn.supervisor.SupervisorState.Asking;
import dev.cairn.supervisor.SupervisorState.Checking;
import dev.cairn.supervisor.SupervisorState.Closed;
import dev.cairn.supervisor.SupervisorState.Copy;
import dev.cairn.supervisor.SupervisorState.Ended;
import dev.cairn.supervisor.SupervisorState.Request;
import dev.cairn.supervisor.SupervisorState.Seeking;
import dev.cairn.supervisor.SupervisorState.SettingAside;
import dev.cairn.supervisor.SupervisorState.Starting;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairReason.Cause;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The transitions of {@link SupervisorMachine} for a member with {@code --auto-join} that belongs to no cluster: it is
 * empty, or its files are those of a removed member. It also has those of the {@code CopyCheck}. Stateless.
 *
 * <p>Each second, a Seeking member makes a {@link PresenceRound}. If the verdict is ASK, it then sends the round of
 * requests that a repair sends ({@link Repair}), marked as those of a member that joins.
 *
 * <p>A process cannot learn a new list. So it exits if its list may be out of date, and its next start reads the flags
 * again.
 */
final class JoinMachine {
    private static final long DISAGREEMENT_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** The kubelet restarts a container without a delay if it has run for ten minutes. Peers then stay in reach. */
    private static final long ALONE_NANOS = TimeUnit.MINUTES.toNanos(11);

    private JoinMachine() {}

    /** @param refusal null if the member may start */
    static Transition checked(Checking state, @Nullable Refusal refusal, long nowNanos) {
        if (refusal == null) {
            return to(new Starting(state.damage()), Do.UNLOCK, Do.START);
        }
        if (refusal.obstacle() == Obstacle.OLD_COPY || refusal.obstacle() == Obstacle.COPY_OF_PEER) {
            return to(new Copy(), new Retire(refusal));
        }
        boolean exits = nowNanos - state.sinceNanos() >= ALONE_NANOS;
        return exits ? to(new Ended(null), new RefuseStart(refusal)) : to(state, new Wait(refusal));
    }

    /** Returns null for a verdict that cannot occur. */
    static @Nullable Transition roundEnded(Seeking state, PresenceRound.Outcome outcome, long nowNanos) {
        return switch (outcome.verdict()) {
            case BOOTSTRAP -> state.wasRemoved() ? null : start(Step.FOUNDING, outcome.identity(), outcome.members());
            case JOIN -> enter(state, outcome.identity(), outcome.members());
            case ASK ->
                to(
                        after(state, outcome, nowNanos),
                        new AskToJoin(
                                new RepairRecord(Step.NONE, RepairReason.NONE, outcome.identity(), outcome.members())));
            case WAIT -> postpone(after(state, outcome, nowNanos), outcome.refusal(), nowNanos);
        };
    }

    /** The state after this round, with the times for which its findings have lasted. */
    private static Seeking after(Seeking state, PresenceRound.Outcome outcome, long nowNanos) {
        Long disagreementNanos = outcome.refusal().obstacle() == Obstacle.LISTS_DIFFER
                ? Objects.requireNonNullElse(state.disagreementNanos(), nowNanos)
                : null;
        long aloneNanos = outcome.peerRuns() ? nowNanos : state.aloneNanos();
        return new Seeking(state.wasRemoved(), state.isBlank(), state.directoryIds(), aloneNanos, disagreementNanos);
    }

    private static Transition postpone(Seeking state, Refusal refusal, long nowNanos) {
        Long disagreementNanos = state.disagreementNanos();
        boolean exits = nowNanos - state.aloneNanos() >= ALONE_NANOS
                || (disagreementNanos != null && nowNanos - disagreementNanos >= DISAGREEMENT_NANOS);
        return exits ? to(new Ended(null), new RefuseStart(refusal)) : to(state, new Wait(refusal));
    }

    /** The cluster has an ID for the member. No file is deleted. */
    static Transition enter(Seeking state, MemberIdentity identity, List<Member> members) {
        if (state.isBlank()) {
            return start(Step.JOINING, identity, members);
        }
        RepairRecord successor = new RepairRecord(Step.SETTING_ASIDE, RepairReason.NONE, identity, members);
        return to(new SettingAside(), new RecordSuccessor(successor), new MoveFiles(false));
    }

    /** The record takes effect like a log: from here on, the member never reports that it is empty. */
    private static Transition start(Step step, MemberIdentity identity, List<Member> members) {
        RepairRecord record = new RepairRecord(step, RepairReason.NONE, identity, members);
        return to(new Closed(null), new RecordIdentity(record), Do.UNLOCK);
    }

    /** The cluster has a member at its URLs, so it asks for the repair of that member. */
    static Transition repair(Seeking state, Identified identified, long nowNanos) {
        RepairRecord record =
                new RepairRecord(Step.ASKING, Cause.EMPTY.reason(), identified.identity(), identified.members());
        long reopenNanos = nowNanos + SupervisorMachine.PATIENCE_AFTER_START_NANOS;
        Asking next = new Asking(new Request(record, state.directoryIds(), 1), null, reopenNanos, null, false);
        return to(next, new RecordRequest(record), Do.ASK);
    }
}
