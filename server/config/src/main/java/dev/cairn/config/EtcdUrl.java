package dev.cairn.config;

import dev.cairn.gotext.GoText;
import dev.cairn.gotext.HostPort;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Immutable. An address of a listener or member: {@code http}, {@code https}, {@code unix} or {@code unixs}, without a
 * path.
 *
 * @param host without brackets; for {@code unix} the path of the socket
 * @param port -1 for {@code unix}
 * @param text the URL as given, with its scheme in lower case, as it is shown to other members and clients
 */
public record EtcdUrl(String scheme, String host, int port, String text) implements Comparable<EtcdUrl> {
    /** True for {@code https} and {@code unixs}. */
    public boolean tls() {
        return scheme.equals("https") || scheme.equals("unixs");
    }

    public boolean unixSocket() {
        return scheme.startsWith("unix");
    }

    /** By text, as etcd sorts. */
    @Override
    public int compareTo(EtcdUrl other) {
        return text.compareTo(other.text);
    }

    // Compares the text only, which determines all other components. The methods that a record generates would make the
    // JDK create classes at every start.

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EtcdUrl url && text.equals(url.text);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    @Override
    public String toString() {
        return text;
    }

    public static List<String> texts(List<EtcdUrl> urls) {
        return urls.stream().map(EtcdUrl::text).toList();
    }

    /** Reads a comma-separated list. The result is sorted, because lists of URLs are compared as sets. */
    static List<EtcdUrl> parseList(String text) throws ConfigException {
        List<EtcdUrl> urls = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            urls.add(parse(part));
        }
        Collections.sort(urls);
        return List.copyOf(urls);
    }

    /** Reads one URL of a member: a scheme that etcd knows, host and port, no path. */
    public static EtcdUrl parse(String given) throws ConfigException {
        String text = given.trim();
        int colon = text.indexOf(':');
        int slash = text.indexOf('/');
        String scheme = colon >= 0 && (slash < 0 || colon < slash) ? text.substring(0, colon) : "";
        if (colon == 0) {
            throw new ConfigException("parse " + GoText.quote(text) + ": missing protocol scheme");
        }
        if (!scheme.isEmpty() && !isScheme(scheme)) {
            throw new ConfigException(
                    "parse " + GoText.quote(text) + ": first path segment in URL cannot contain colon");
        }
        String lower = scheme.toLowerCase(Locale.ROOT);
        String normal = lower + text.substring(scheme.length());
        return switch (lower) {
            case "http", "https" -> http(lower, normal);
            case "unix", "unixs" -> unix(lower, normal);
            default -> {
                checkEscapes(text);
                throw new ConfigException("URL scheme must be http, https, unix, or unixs: " + text);
            }
        };
    }

    private static void checkEscapes(String text) throws ConfigException {
        for (int at = text.indexOf('%'); at >= 0; at = text.indexOf('%', at + 1)) {
            String escape = text.substring(at, Math.min(text.length(), at + 3));
            if (!escape.matches("%[0-9a-fA-F]{2}")) {
                throw new ConfigException(
                        "parse " + GoText.quote(text) + ": invalid URL escape " + GoText.quote(escape));
            }
        }
    }

    private static boolean isScheme(String scheme) {
        for (int i = 0; i < scheme.length(); i++) {
            char c = scheme.charAt(i);
            boolean letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
            boolean other = (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
            if (!letter && !(other && i > 0)) {
                return false;
            }
        }
        return true;
    }

    private static EtcdUrl http(String scheme, String text) throws ConfigException {
        int begin = scheme.length() + "://".length();
        String hostPort = text.startsWith("://", scheme.length()) ? HostPort.inUrl(text, begin) : "";
        int colon = hostPort.lastIndexOf(':');
        String portText = colon < 0 ? "" : hostPort.substring(colon + 1);
        for (int i = 0; i < portText.length(); i++) {
            if (portText.charAt(i) < '0' || portText.charAt(i) > '9') {
                throw new ConfigException("parse " + GoText.quote(text) + ": invalid port "
                        + GoText.quote(":" + portText) + " after host");
            }
        }
        HostPort parts = HostPort.parse(hostPort);
        if (parts == null) {
            throw new ConfigException("URL address does not have the form \"host:port\": " + text);
        }
        if (text.startsWith("/", HostPort.authorityEnd(text, begin))) {
            throw new ConfigException("URL must not contain a path: " + text);
        }
        int port = portText.isEmpty() ? 0 : portText.length() > 9 ? Integer.MAX_VALUE : Integer.parseInt(portText);
        return new EtcdUrl(scheme, parts.host(), port, text);
    }

    private static EtcdUrl unix(String scheme, String text) {
        String rest = text.substring(scheme.length() + 1);
        return new EtcdUrl(scheme, rest.startsWith("//") ? rest.substring(2) : rest, -1, text);
    }
}
