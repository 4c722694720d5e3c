package dev.cairn.peers;

import dev.cairn.gotext.GoText;
import dev.cairn.gotext.HostPort;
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

    private static PeerUrl address(boolean tls, String text) {
        HostPort parts = HostPort.parse(HostPort.inUrl(text, text.indexOf("://") + "://".length()));
        if (parts == null
                || parts.host().isEmpty()
                || parts.host().chars().anyMatch(c -> c <= ' ')
                || !parts.port().matches("[0-9]{1,5}")
                || parts.number() == 0) {
            throw new IllegalArgumentException("peer URL must have a host and a port: " + text);
        }
        return new PeerUrl(tls, false, parts.host(), parts.number(), text);
    }

    /** The value of a request's {@code Host} header. */
    String authority() {
        return unixSocket ? "localhost" : GoText.joinHostPort(host, port);
    }

    @Override
    public String toString() {
        return text;
    }
}
