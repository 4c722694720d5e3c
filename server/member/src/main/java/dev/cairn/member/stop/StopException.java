package dev.cairn.member.stop;

import dev.cairn.member.membership.Member;
import java.util.List;

/** The member must not start, or must stop, for a reason that it has found by itself. */
public final class StopException extends StartException {
    public static final String NO_DATA = "the data directory is empty, but the cluster already runs";

    private final transient StopReason reason;

    public StopException(StopReason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** For a reason whose text lacks only the advice. */
    public StopException(StopReason.BadFiles reason) {
        this(reason, reason.damage() + "; see " + reason.runbook().link());
    }

    public static StopException noData(List<Member> members) {
        return new StopException(new StopReason.NoData(members), NO_DATA);
    }

    public StopReason reason() {
        return reason;
    }
}
