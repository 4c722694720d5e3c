package dev.cairn.member.repair;

import org.jspecify.annotations.Nullable;

/** The states of {@link SupervisorMachine}, which has their transitions. Immutable. */
sealed interface SupervisorState {
    /** The member runs on its files. */
    sealed interface Running extends SupervisorState {
        long startedNanos();
    }

    /** The member is stopped and asks for its replacement. Its files are locked and in place. */
    sealed interface Stopped extends SupervisorState {
        Request request();
    }

    /**
     * What a stopped member asks for.
     *
     * @param record equals {@code repair.json}, and has the step ASKING
     * @param directoryIds those of the files if they have served; otherwise empty
     * @param identifications how often the peers have given the member another ID or other members
     */
    record Request(RepairRecord record, String directoryIds, int identifications) {}

    /**
     * No file is open, and the record has not been read.
     *
     * @param damage the wrong checksum that an earlier run has found in the present files; null if none has
     */
    record Closed(@Nullable String damage) implements SupervisorState {}

    /** The log and the store are being opened. */
    record Starting(@Nullable String damage) implements SupervisorState {}

    /** The member takes part in Raft, but no quorum has accepted it yet, so it serves no clients. */
    record Unpublished(long startedNanos, @Nullable String damage) implements Running {}

    /** The member serves clients. */
    record Serving(long startedNanos) implements Running {}

    /** The member serves clients although it knows of damage, and sends dry runs until one passes. */
    record Damaged(long startedNanos, String damage) implements Running {}

    /**
     * The member ID may still be a member, so the files are tried again unless the repair is granted soon.
     *
     * @param reopenNanos from when on a refusal ends the wait
     * @param startedNanos when the last run began; null if the files did not start, so that they cannot help a quorum
     * @param refused whether one round has been refused already
     */
    record Asking(
            Request request,
            @Nullable String damage,
            long reopenNanos,
            @Nullable Long startedNanos,
            boolean refused) implements Stopped {}

    /** A peer has applied the removal of the member ID. The files can never vote again, so they stay closed. */
    record Removed(Request request) implements Stopped {}

    /** The cluster has a new ID for the member, and the old files are being moved. */
    record SettingAside() implements SupervisorState {}

    /**
     * The member has ended for good.
     *
     * @param failure null if the member does not belong to its cluster any more
     */
    record Ended(@Nullable Throwable failure) implements SupervisorState {}
}
