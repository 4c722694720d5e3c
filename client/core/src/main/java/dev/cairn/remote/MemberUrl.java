package dev.cairn.remote;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The URL at which a member listens for clients.
 *
 * @param host a name or an address, without brackets
 */
public record MemberUrl(boolean secure, String host, int port) {
    private static final int PORT_DEFAULT = 2379;
    private static final int PORT_MAX = 65_535;
    private static final Pattern FORM = Pattern.compile("(?i)(?:(?<scheme>https?)://)?"
            + "(?:\\[(?<address>[0-9a-f:.]+(?:%[\\w.-]+)?)]|(?<name>[\\w.-]+))" + "(?::(?<port>\\d{1,5}))?/?");

    /**
     * @param secureByDefault whether an endpoint without a scheme uses TLS
     * @throws IllegalArgumentException if the text is no endpoint
     */
    public static MemberUrl parse(String text, boolean secureByDefault) {
        Matcher parts = FORM.matcher(text.strip());
        int port = !parts.matches()
                ? 0
                : parts.group("port") == null ? PORT_DEFAULT : Integer.parseInt(parts.group("port"));
        if (port < 1 || port > PORT_MAX) {
            // What precedes an @ may be a password.
            throw new IllegalArgumentException("invalid endpoint \"" + text.replaceFirst("[^/]*@", "...@")
                    + "\": expected HOST:PORT, http://HOST:PORT or https://HOST:PORT,"
                    + " with an IPv6 address in brackets");
        }
        String scheme = parts.group("scheme");
        return new MemberUrl(
                scheme == null ? secureByDefault : scheme.equalsIgnoreCase("https"),
                Objects.requireNonNullElse(parts.group("address"), parts.group("name")),
                port);
    }

    String authority() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    @Override
    public String toString() {
        return (secure ? "https://" : "http://") + authority();
    }
}
