package dev.cairn.gotext;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Words network errors as Go does, because operators and their alerts search logs for those words. Stateless. */
public final class GoNetErrors {
    /** Netty's native transport begins an error with the call that has failed. */
    private static final Pattern SYSTEM_CALL = Pattern.compile("^\\w+\\(\\.\\.\\) failed[^:]*: ");

    /** Netty appends the address to the error of a connection attempt, in the form {@code name/address:port}. */
    private static final Pattern DIAL = Pattern.compile("(?<reason>[^:]+): [\\w.-]*/(?<address>[\\w.:%\\[\\]]+:\\d+)");

    private GoNetErrors() {}

    /** Rewords the message of one of Netty's exceptions. Other messages are returned as they are. */
    public static String of(String message) {
        String text = SYSTEM_CALL.matcher(message).replaceFirst("");
        Matcher dial = DIAL.matcher(text);
        if (!dial.matches()) {
            return text;
        }
        String reason = dial.group("reason").toLowerCase(Locale.ROOT);
        return "dial tcp " + dial.group("address") + ": "
                + (reason.startsWith("connection timed out") ? "i/o timeout" : "connect: " + reason);
    }
}
