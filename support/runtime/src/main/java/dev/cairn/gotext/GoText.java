package dev.cairn.gotext;

/** Formats strings like Go does in its messages. Stateless. */
public final class GoText {
    private GoText() {}

    /** Returns the text in double quotes, with escapes for quotes, backslashes and control characters. */
    public static String quote(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
        text.codePoints().forEach(c -> quoted.append(escaped(c)));
        return quoted.append('"').toString();
    }

    private static String escaped(int c) {
        return switch (c) {
            case 0x07 -> "\\a";
            case '\b' -> "\\b";
            case '\f' -> "\\f";
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            case 0x0b -> "\\v";
            case '"' -> "\\\"";
            case '\\' -> "\\\\";
            default -> {
                if (c < ' ' || c == 0x7f) {
                    yield String.format("\\x%02x", c);
                }
                // Latin-1's control characters, no-break space and soft hyphen are shown as numbers too.
                boolean hidden = c > 0x7f && c <= 0xa0 || c == 0xad;
                yield hidden ? String.format("\\u%04x", c) : Character.toString(c);
            }
        };
    }

    /** Like Go's {@code net.JoinHostPort}: a host with colons is put in brackets. */
    public static String joinHostPort(String host, int port) {
        return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
    }
}
