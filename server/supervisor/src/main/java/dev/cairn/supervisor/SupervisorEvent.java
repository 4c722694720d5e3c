package dev.cairn.supervisor;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StopReason;
import dev.cairn.supervisor.join.CopyCheck;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@link Supervisor} observes, as inputs of {@link SupervisorMachine}. Immutable. */
sealed interface SupervisorEvent {
    /**
     * The record has been read.
     *
     * @param check what the peers must confirm before the files are opened; null if nothing
     */
    record Loaded(RepairRecord.Step step, @Nullable CopyCheck check) implements SupervisorEvent {}

    /**
     * A round of a {@link CopyCheck} has ended.
     *
     * @param refusal null if the member may start
     */
    record Checked(@Nullable Refusal refusal) implements SupervisorEvent {}

    /** A {@link PresenceRound} has ended. */
    record RoundEnded(PresenceRound.Outcome outcome) implements SupervisorEvent {}

    /** A retired member has asked its former peers whether the intended members name it again. */
    record ListChecked(boolean isListed) implements SupervisorEvent {}

    /** The log and the store are open. */
    record Started() implements SupervisorEvent {}

    /** A quorum has accepted the member. */
    record Published() implements SupervisorEvent {}

    /**
     * Occurs every three seconds while the member serves.
     *
     * @param damage the wrong checksum that the scrub has found; null if it has found none
     */
    record Tick(@Nullable String damage) implements SupervisorEvent {}

    /**
     * The member did not start, or cannot go on.
     *
     * @param failure null if its peers have told the running member of its removal
     */
    record Failed(StopReason reason, @Nullable Throwable failure, Directory directory) implements SupervisorEvent {}

    /** Every connected voter has passed the dry run of a member that serves. */
    record Approved(Directory directory) implements SupervisorEvent {}

    /**
     * A round of requests has ended without a change.
     *
     * @param idIsRemoved whether a peer has applied the removal of the member ID
     */
    record Refused(Refusal refusal, boolean idIsRemoved) implements SupervisorEvent {}

    /** A peer knows the member by another ID, or with other peer URLs. */
    record Identified(MemberIdentity identity, List<Member> members) implements SupervisorEvent {}

    /**
     * The cluster has added a member with this ID in place of the old ID, which is removed, or for a member that joins.
     *
     * @param peerDirectoryIds the directory IDs that the peer knows
     */
    record Replaced(MemberIdentity identity, List<Member> members, String peerDirectoryIds)
            implements SupervisorEvent {}

    /** The peers know no such member, and no repair has removed it. So an operator has, and there is no successor. */
    record Rejected(Refusal refusal) implements SupervisorEvent {}

    /** The files on disk have changed since the member stopped, so a volume was mounted meanwhile. */
    record VolumeChanged() implements SupervisorEvent {}

    /** The old files are in {@code set-aside}, and the record has the step JOINING. */
    record FilesMoved() implements SupervisorEvent {}

    /**
     * The facts about the data directory that decide whether the member may stop for a repair.
     *
     * @param record the content of {@code repair.json}
     * @param directoryIds the IDs in the data directory if the member has served from it; otherwise empty
     * @param blank whether the directory has no files at all
     * @param used whether the store had data when the member started
     * @param members the members that the failed start or run knew
     * @param unfit why the files cannot be set aside or replaced here; null if they can
     */
    record Directory(
            RepairRecord record,
            String directoryIds,
            boolean blank,
            boolean used,
            List<Member> members,
            @Nullable Refusal unfit) {}
}
