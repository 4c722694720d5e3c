package dev.cairn.member.diagnosis;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;

/** Names and figures as findings and events show them. Stateless. */
public final class Texts {
    private Texts() {}

    /** The ID of a member that has not published a name. */
    public static String name(MemberOverview member) {
        return name(member.getId(), member.getName());
    }

    static String name(long id, String published) {
        return published.isEmpty() ? MemberIdentity.hex(id) : published;
    }

    /** Rounded down to a unit of which it has at least two. */
    public static String duration(Duration time) {
        if (time.toDays() >= 2) {
            return time.toDays() + " days";
        }
        if (time.toHours() >= 2) {
            return time.toHours() + " h";
        }
        if (time.toMinutes() >= 2) {
            return time.toMinutes() + " min";
        }
        return time.toSeconds() >= 2 ? time.toSeconds() + " s" : time.toMillis() + " ms";
    }

    /** Such as {@code 1.9 GB of 2.1 GB (90 %)}. */
    static String share(long bytes, long allBytes) {
        return HumanBytes.text(bytes) + " of " + HumanBytes.text(allBytes) + " (" + Math.round(100.0 * bytes / allBytes)
                + " %)";
    }
}
