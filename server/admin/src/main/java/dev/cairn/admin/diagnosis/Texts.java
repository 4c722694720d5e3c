package dev.cairn.admin.diagnosis;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.cairnpb.Latency;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.cairnpb.Tally;
import dev.cairn.telemetry.logging.HumanBytes;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Names and figures as findings and events show them. Stateless. */
public final class Texts {
    private Texts() {}

    /** The name of the member, or its ID if it has not published a name. */
    public static String name(MemberOverview member) {
        return name(member.getId(), member.getName());
    }

    static String name(long id, String published) {
        return published.isEmpty() ? MemberIdentity.hex(id) : printable(published);
    }

    /**
     * Escapes as {@code %XX} the characters that a terminal would act on. Unlike in a key, {@code %} itself is not
     * escaped, so escaping a text twice changes nothing.
     */
    public static String printable(String text) {
        return Stream.of(text.split("%", -1))
                .map(part -> KeyText.of(ByteString.copyFromUtf8(part)))
                .collect(Collectors.joining("%"));
    }

    static String latency(Latency calls) {
        return calls.getCount() + ", p50 " + calls.getP50Micros() / 1000 + " ms, p99 " + calls.getP99Micros() / 1000
                + " ms";
    }

    static String tally(Tally tally) {
        return tally.getCount() + " x \"" + tally.getText() + "\""
                + (tally.getDetail().isEmpty() ? "" : " (" + tally.getDetail() + ")");
    }

    /**
     * Formats a duration, rounded down, in the largest unit of which it has at least two: 90 seconds are {@code 90 s},
     * and 150 seconds are {@code 2 min}.
     */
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
