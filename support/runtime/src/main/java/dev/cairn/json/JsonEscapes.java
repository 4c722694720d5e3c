package dev.cairn.json;

/**
 * Which characters of a JSON string are escaped, besides quotes, backslashes and control characters. Any JSON reader
 * decodes all variants alike; they differ because responses, log lines and stored values each keep their exact bytes.
 * Immutable.
 */
public enum JsonEscapes {
    /** Responses, as Go's encoder writes them: also the characters that are special in HTML. */
    HTML_SAFE("<>&\u2028\u2029", false),

    /** The v2 key API of etcd 3.4: also the replacement character, which stands for bytes that are not UTF-8. */
    V2_KEYS("<>&\u2028\u2029\ufffd", false),

    /** Log lines: nothing else, but half of a surrogate pair becomes the replacement character. */
    LOG("", false),

    /** Files and the output of tools. */
    PLAIN("\u2028\u2029", true),

    /** Stored members and the log entries that change them. */
    MEMBERS("<>&='\u2028\u2029", true);

    private static final char LINE_SEPARATOR = '\u2028';

    private final String also;
    private final boolean namesBackspaceAndFormFeed;

    /** Bit {@code c} is set if the character {@code c}, below 64, is escaped. */
    private final long lowCharacters;

    JsonEscapes(String also, boolean namesBackspaceAndFormFeed) {
        this.also = also;
        this.namesBackspaceAndFormFeed = namesBackspaceAndFormFeed;
        long bits = 0xffff_ffffL | 1L << '"';
        for (char c : also.toCharArray()) {
            bits |= c < Long.SIZE ? 1L << c : 0;
        }
        this.lowCharacters = bits;
    }

    /** Returns the text as a JSON string. */
    public String quote(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2);
        quote(text, quoted);
        return quoted.toString();
    }

    /** Appends the text as a JSON string. */
    public void quote(String text, StringBuilder out) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (isEscaped(c)) {
                escape(c, out);
            } else if (this != LOG || !Character.isSurrogate(c)) {
                out.append(c);
            } else if (i + 1 < text.length() && Character.isSurrogatePair(c, text.charAt(i + 1))) {
                out.append(c).append(text.charAt(++i));
            } else {
                escape('\ufffd', out);
            }
        }
        out.append('"');
    }

    private boolean isEscaped(char c) {
        if (c < Long.SIZE) {
            return (lowCharacters >>> c & 1) != 0;
        }
        return c == '\\' || (c >= LINE_SEPARATOR && also.indexOf(c) >= 0);
    }

    private void escape(char c, StringBuilder out) {
        char name = switch (c) {
            case '"', '\\' -> c;
            case '\n' -> 'n';
            case '\r' -> 'r';
            case '\t' -> 't';
            case '\b' -> namesBackspaceAndFormFeed ? 'b' : 'u';
            case '\f' -> namesBackspaceAndFormFeed ? 'f' : 'u';
            default -> 'u';
        };
        out.append('\\').append(name);
        if (name == 'u') {
            for (int shift = 12; shift >= 0; shift -= 4) {
                out.append(Character.forDigit(c >> shift & 15, 16));
            }
        }
    }
}
