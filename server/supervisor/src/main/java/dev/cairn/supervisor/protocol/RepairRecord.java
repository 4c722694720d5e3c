package dev.cairn.supervisor.protocol;

import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.util.List;

/**
 * What a member keeps outside its log and store, so that it can ask for a repair without them, and resume one after a
 * crash. Immutable.
 *
 * @param reason why the latest repair has begun
 * @param identity the cluster ID and the member ID; both are 0 if they are not known. From the step SETTING_ASIDE on,
 *     the member ID is that of the successor.
 * @param members this member and the others; empty if they are not known
 */
public record RepairRecord(Step step, RepairReason reason, MemberIdentity identity, List<Member> members) {
    /** The record of a directory that has none. */
    public static final RepairRecord NONE =
            new RepairRecord(Step.NONE, RepairReason.NONE, new MemberIdentity(0, 0), List.of());

    /** A repair takes the steps from NONE to JOINING in order, and then returns to NONE. */
    public enum Step {
        /** The member starts with the files that it has. */
        NONE,
        /**
         * The member has asked for its replacement, and may have been removed. Its files are in place, and each start
         * tries to open them.
         */
        ASKING,
        /** The cluster has a new ID for the member. Some of the old files may still be in place. */
        SETTING_ASIDE,
        /** The old files are set aside. Those in their place belong to the new ID, which has not run yet. */
        JOINING,
        /**
         * With {@code --auto-join}: the member bootstraps the cluster of this record, and may not have a log yet. Data
         * directories hold this name.
         */
        FOUNDING,
        /** With {@code --auto-join}: the files in place are those of a member that its cluster has removed. */
        REMOVED
    }

    public RepairRecord {
        members = List.copyOf(members);
    }

    /** Whether the files are intact, and the cluster has gone on without them. */
    public boolean isOutdated() {
        return reason.cause() == RepairReason.Cause.OUTDATED || reason.cause() == RepairReason.Cause.DIVERGED;
    }

    /** The recorded members; none if the record is about other files than those with these IDs. */
    public List<Member> membersOf(MemberIdentity files) {
        return identity.equals(files) ? members : List.of();
    }

    public RepairRecord at(Step next) {
        return new RepairRecord(next, reason, identity, members);
    }
}
