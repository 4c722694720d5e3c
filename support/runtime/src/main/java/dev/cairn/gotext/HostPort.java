package dev.cairn.gotext;

import org.jspecify.annotations.Nullable;

/**
 * The two parts of {@code host:port}, in an address or a URL. They are split by hand, because the JDK's parser returns
 * no host for names that are not valid Internet host names, such as {@code etcd_1}. Each user has its own rules for the
 * parts. Immutable.
 *
 * @param host without brackets; may be empty
 * @param port as written
 */
public record HostPort(String host, String port) {
    private static final int PORT_MAX = 0xffff;

    /** Returns null if there is no port, or if the host contains colons but is not in brackets. */
    public static @Nullable HostPort parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 0) {
            return null;
        }
        String port = text.substring(colon + 1);
        if (text.startsWith("[") && text.indexOf(']') == colon - 1) {
            return new HostPort(text.substring(1, colon - 1), port);
        }
        return text.indexOf(':') == colon ? new HostPort(text.substring(0, colon), port) : null;
    }

    /** Like {@link #parse}, but also refuses other brackets in the host, as Go's {@code net.SplitHostPort} does. */
    public static @Nullable HostPort parseStrictly(String text) {
        HostPort parts = parse(text);
        return parts == null || parts.host.contains("[") || parts.host.contains("]") ? null : parts;
    }

    /**
     * The {@code host:port} of a URL, without user and password.
     *
     * @param begin the index after the URL's {@code //}
     */
    public static String inUrl(String url, int begin) {
        String authority = url.substring(begin, authorityEnd(url, begin));
        return authority.substring(authority.lastIndexOf('@') + 1);
    }

    /** The index at which the path, the query or the fragment of a URL begins; its length if it has none of them. */
    public static int authorityEnd(String url, int begin) {
        int end = begin;
        while (end < url.length() && "/?#".indexOf(url.charAt(end)) < 0) {
            end++;
        }
        return end;
    }

    /** The number at the start of the port; 0 if there is none or it is too high, as in etcd. */
    public int number() {
        int end = 0;
        while (end < port.length() && end < 5 && Character.isDigit(port.charAt(end))) {
            end++;
        }
        int number = end == 0 ? 0 : Integer.parseInt(port.substring(0, end));
        return number > PORT_MAX ? 0 : number;
    }
}
