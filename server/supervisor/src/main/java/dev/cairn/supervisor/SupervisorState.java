package dev.cairn.supervisor;

import dev.cairn.supervisor.protocol.RepairRecord;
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
     * @param record the content of {@code repair.json}, which has the step ASKING
     * @param directoryIds the IDs in the data directory if the member has served from it; otherwise empty
     * @param identifications how often the peers have responded with IDENTIFIED
     */
    record Request(RepairRecord record, String directoryIds, int identifications) {}

    /**
     * No file is open, and the record has not been read.
     *
     * @param damage the wrong checksum that an earlier run has found in the present files; null if none has
     */
    record Closed(@Nullable String damage) implements SupervisorState {}

    /** The member has {@code --auto-join}, and its {@code CopyCheck} has not passed yet. Its directory is locked. */
    record Checking(long sinceNanos, @Nullable String damage) implements SupervisorState {}

    /** The log and the store are being opened. */
    record Starting(@Nullable String damage) implements SupervisorState {}

    /** The member takes part in Raft, but no quorum has accepted it yet, so it serves no clients. */
    record Unpublished(long startedNanos, @Nullable String damage) implements Running {}

    /** The member serves clients. */
    record Serving(long startedNanos) implements Running {}

    /** The member serves clients although it knows of damage, and sends dry runs until one passes. */
    record Damaged(long startedNanos, String damage) implements Running {}

    /**
     * The member has asked, but its ID is not known to be removed. Unless the repair is granted soon, the member tries
     * its files again.
     *
     * @param reopenNanos from this time on, a refusal makes the member reopen its files, unless it is the first refusal
     * @param startedNanos when the last run began; null if the start failed, so that the member cannot help a quorum
     * @param refused whether one round has been refused already
     */
    record Asking(
            Request request,
            @Nullable String damage,
            long reopenNanos,
            @Nullable Long startedNanos,
            boolean refused) implements Stopped {}

    /**
     * A peer has applied the removal of the member ID. The member can never vote with these files again, so they stay
     * closed.
     */
    record Removed(Request request) implements Stopped {}

    /**
     * The member has {@code --auto-join}, belongs to no cluster, and looks for one. Its directory is locked.
     *
     * @param wasRemoved whether the files in place are those of a removed member, which never bootstraps a cluster
     * @param isBlank whether the directory has no files at all
     * @param directoryIds the IDs in the data directory if the member has served from it; otherwise empty
     * @param aloneNanos since when no round has found a peer that runs a cluster
     * @param disagreementNanos since when every round has found a peer with another list; null if the last has not
     */
    record Seeking(
            boolean wasRemoved,
            boolean isBlank,
            String directoryIds,
            long aloneNanos,
            @Nullable Long disagreementNanos) implements SupervisorState {}

    /**
     * The member has {@code --auto-join}, and was removed while it served. It waits until the intended members name it.
     * The process stays, because a service manager would restart it, and a cluster without that list would admit it.
     */
    record Retired() implements SupervisorState {}

    /** The member has {@code --auto-join}, and its files are a copy. It stays down for as long as the process runs. */
    record Copy() implements SupervisorState {}

    /** The cluster has a new ID for the member, and the old files are being moved. */
    record SettingAside() implements SupervisorState {}

    /**
     * The member has ended for good.
     *
     * @param failure null if the member does not belong to its cluster any more
     */
    record Ended(@Nullable Throwable failure) implements SupervisorState {}
}
