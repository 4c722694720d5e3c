package dev.cairn.member.repair;

import dev.cairn.member.api.StartException;
import dev.cairn.member.membership.Member;
import java.util.List;

/** With {@code --repair-empty-data-dir}: the member has no data, and its cluster does not expect a new member at its URLs. */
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
