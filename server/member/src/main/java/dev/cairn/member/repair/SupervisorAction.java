package dev.cairn.member.repair;

/** What {@link SupervisorMachine} has {@link Supervisor} do. The actions of a transition run in order. Immutable. */
sealed interface SupervisorAction {
    /** The actions without arguments. */
    enum Do implements SupervisorAction {
        /** Opens the files and starts the member. Leads to {@code Started} or {@code Failed}. */
        START,
        /** Lets the member serve clients. */
        SERVE,
        /** Closes the member if it runs, locks the directory, and listens at the peer URLs. */
        STOP,
        /** Locks the directory while no member has run. */
        LOCK,
        /** Releases the directory and the ports. */
        UNLOCK,
        /** Begins a round of requests ({@link Repair}) at once. */
        ASK,
        /** Fails the start, because {@code --force-new-cluster} would use files that a repair has given up. */
        REFUSE_FORCED_START
    }

    /**
     * Records the current members, which a damaged store could not tell later. A failure is only logged.
     *
     * @param keepsRequest whether an earlier request stays on record, because a peer may still grant it
     */
    record RecordMembers(boolean keepsRequest) implements SupervisorAction {}

    /** Records the request durably. Only then may it be sent, so that a crash cannot lose the right to a successor. */
    record RecordRequest(RepairRecord record) implements SupervisorAction {}

    /** Records the ID and the members that a peer has reported. */
    record RecordIdentity(RepairRecord record) implements SupervisorAction {}

    /** Makes room in {@code set-aside}, and records the new ID. From here on the old files are never opened. */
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
