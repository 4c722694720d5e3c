package dev.cairn.member.repair;

import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Member;
import java.util.List;

/**
 * The member has no data, although its cluster already runs and expects no new member at its URLs. Thrown with
 * {@code --repair-empty-data-dir}. With {@code --auto-join}, every start without data throws it, before any peer is
 * asked.
 */
public final class EmptiedDirectoryException extends StartException {
    private final transient List<Member> members;

    public EmptiedDirectoryException(List<Member> members) {
        super(RepairReason.Cause.EMPTY.reason().text());
        this.members = members;
    }

    /** The members of the cluster, as one of them has reported them. */
    List<Member> members() {
        return members;
    }
}
