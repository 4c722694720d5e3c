package dev.cairn.supervisor;

import dev.cairn.supervisor.join.CopyCheck;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;

/**
 * The actions that {@link SupervisorMachine} asks {@link Supervisor} to perform. The actions of a transition run in
 * order. Immutable.
 */
sealed interface SupervisorAction {
    /** The actions without arguments. */
    enum Do implements SupervisorAction {
        /** Opens the files and starts the member. Leads to {@code Started} or {@code Failed}. */
        START,
        /** Leads to {@code Failed} without opening the files, which are those of a removed member. */
        SKIP_START,
        /** Lets the member serve clients. */
        SERVE,
        /** Closes the member if it runs, locks the directory, and listens at the peer URLs. */
        STOP,
        /** Locks the directory before the member has been started. */
        LOCK,
        /** Releases the directory and the ports. */
        UNLOCK,
        /** Begins a round of requests ({@link Repair}) at once. */
        ASK,
        /**
         * Answers the questions of the listed peers from then on, and begins a {@code PresenceRound} at once.
         * Fails the start if the flags do not list this member.
         */
        ASK_PRESENCE,
        /** Begins a round at once that leads to {@code ListChecked}. */
        ASK_LISTING,
        /** Records durably that the member ID is removed. */
        RECORD_REMOVAL,
        /** Fails the start, because {@code --force-new-cluster} would use files that a repair has given up. */
        REFUSE_FORCED_START
    }

    /**
     * Records the current members, because they cannot be read from the store once it is damaged. A failure is only
     * logged.
     *
     * @param keepsRequest whether an earlier request stays on record, because a peer may still grant it
     */
    record RecordMembers(boolean keepsRequest) implements SupervisorAction {}

    /**
     * Records the request durably, which must happen before it is sent. Otherwise a member that crashes and then finds
     * itself removed would not know that it may ask for a successor.
     */
    record RecordRequest(RepairRecord record) implements SupervisorAction {}

    /** Begins a round of requests that the cluster of this record add the member. */
    record AskToJoin(RepairRecord cluster) implements SupervisorAction {}

    /** Begins a round of this check at once. */
    record Check(CopyCheck check) implements SupervisorAction {}

    /** Reports why the member stays out of its cluster. */
    record Retire(Refusal refusal) implements SupervisorAction {}

    /** Fails the start. */
    record RefuseStart(Refusal refusal) implements SupervisorAction {}

    /** Records the ID and the members that a peer has reported, or those of the cluster that the member bootstraps. */
    record RecordIdentity(RepairRecord record) implements SupervisorAction {}

    /** Clears {@code set-aside}, and records the new ID. From here on, the old files are never opened again. */
    record RecordSuccessor(RepairRecord record) implements SupervisorAction {}

    /**
     * Moves the old files to {@code set-aside}. Leads to {@code FilesMoved}.
     *
     * @param deletable whether they are proved to be a damaged copy of this cluster's history
     */
    record MoveFiles(boolean deletable) implements SupervisorAction {}

    /** Reports the refusal, and begins the next round a second later. */
    record Wait(Refusal refusal) implements SupervisorAction {}

    /** Reports why there is no repair. */
    record GiveUp(Refusal refusal) implements SupervisorAction {}
}
