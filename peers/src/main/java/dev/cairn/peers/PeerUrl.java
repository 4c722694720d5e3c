package dev.cairn.peers;

import java.util.ArrayList;
import java.util.List;

/**
 * A URL at which other members can reach a member. Immutable.
 *
 * @param tls whether the scheme is {@code https} or {@code unixs}
 * @param unixSocket whether {@code host} is the path of a Unix domain socket
 * @param host without brackets
 * @param port 0 for a Unix domain socket
 * @param text the original URL
 */
public record PeerUrl(boolean tls, boolean unixSocket, String host, int port, String text) {
    /**
     * Parses {@code http://host:port}, {@code https://host:port}, {@code unix://path} or {@code unixs://path}.
     *
     * @throws IllegalArgumentException if the URL has another form
     */
    public static PeerUrl parse(String text) {
        int colon = text.indexOf("://");
        String scheme = colon < 0 ? "" : text.substring(0, colon);
        String rest = colon < 0 ? text : text.substring(colon + "://".length());
        return switch (scheme) {
            case "http", "https" -> address(scheme.equals("https"), text);
            case "unix", "unixs" -> {
                if (rest.isEmpty()) {
                    throw new IllegalArgumentException("no path in peer URL " + text);
                }
                yield new PeerUrl(scheme.equals("unixs"), true, rest, 0, text);
            }
            default -> throw new IllegalArgumentException("URL scheme must be http, https, unix, or unixs: " + text);
        };
    }

    /**
     * Parses several URLs.
     *
     * @throws IllegalArgumentException if there are none, or if one is invalid
     */
    public static List<PeerUrl> parseAll(List<String> texts) {
        if (texts.isEmpty()) {
            throw new IllegalArgumentException("member has no peer URLs");
        }
        List<PeerUrl> urls = new ArrayList<>(texts.size());
        for (String text : texts) {
            urls.add(parse(text));
        }
        return List.copyOf(urls);
    }

    /**
     * Parsed by hand: the JDK's parser returns no host for names that are not valid Internet host names, such as
     * {@code etcd_1}.
     */
    private static PeerUrl address(boolean tls, String text) {
        int begin = text.indexOf("://") + "://".length();
        int end = begin;
        while (end < text.length() && "/?#".indexOf(text.charAt(end)) < 0) {
            end++;
        }
        String given = text.substring(begin, end);
        String authority = given.substring(given.lastIndexOf('@') + 1);
        int colon = authority.lastIndexOf(':');
        String host = colon < 0 ? "" : authority.substring(0, colon);
        boolean bracketed = host.startsWith("[") && host.endsWith("]");
        String name = bracketed ? host.substring(1, host.length() - 1) : host;
        int port = colon < 0 ? 0 : port(authority.substring(colon + 1));
        if (name.isEmpty()
                || port == 0
                || !bracketed && name.indexOf(':') >= 0
                || name.chars().anyMatch(c -> c <= ' ')) {
            throw new IllegalArgumentException("peer URL must have a host and a port: " + text);
        }
        return new PeerUrl(tls, false, name, port, text);
    }

    /** Returns 0 for an invalid port. */
    private static int port(String digits) {
        int port = digits.matches("[0-9]{1,5}") ? Integer.parseInt(digits) : 0;
        return port <= 0xffff ? port : 0;
    }

    /** The value of a request's {@code Host} header. */
    String authority() {
        if (unixSocket) {
            return "localhost";
        }
        return (host.indexOf(':') >= 0 ? '[' + host + ']' : host) + ':' + port;
    }

    @Override
    public String toString() {
        return text;
    }
}
