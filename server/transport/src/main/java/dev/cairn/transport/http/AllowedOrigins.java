package dev.cairn.transport.http;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The origins of {@code --cors}, whose pages may call a port. Immutable. */
final class AllowedOrigins {
    private final Set<String> origins = new HashSet<>();

    /** @param given a star stands for all origins */
    AllowedOrigins(List<String> given) {
        given.forEach(origin -> origins.add(asBrowsersSendIt(origin)));
    }

    /** Browsers send lower case, and leave out the scheme's default port. */
    private static String asBrowsersSendIt(String origin) {
        String lower = origin.toLowerCase(Locale.ROOT);
        String defaultPort = lower.startsWith("https://") ? ":443" : ":80";
        return lower.startsWith("http") && lower.endsWith(defaultPort)
                ? lower.substring(0, lower.length() - defaultPort.length())
                : lower;
    }

    /** The value of {@code Access-Control-Allow-Origin} for a request; null if its origin is not allowed. */
    @Nullable
    String grantFor(HttpRequest request) {
        if (origins.contains("*")) {
            return "*";
        }
        String origin = request.header("origin");
        return origin != null && origins.contains(asBrowsersSendIt(origin)) ? origin : null;
    }
}
