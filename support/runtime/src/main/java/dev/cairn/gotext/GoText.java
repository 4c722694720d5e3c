package dev.cairn.gotext;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;

/** Formats bytes and strings like Go does in its messages. Stateless. */
public final class GoText {
    private static final int CHARACTER_BYTES_MAX = 4;

    private GoText() {}

    /** Returns one byte in single quotes, as the character with that number. */
    public static String character(byte value) {
        int c = value & 0xff;
        return switch (c) {
            case '\'' -> "'\\''";
            case '"' -> "'\"'";
            default -> "'" + escaped(c) + "'";
        };
    }

    /** Returns the text in double quotes, with escapes for quotes, backslashes and control characters. */
    public static String quote(String text) {
        StringBuilder quoted = new StringBuilder(text.length() + 2).append('"');
        text.codePoints().forEach(c -> quoted.append(escaped(c)));
        return quoted.append('"').toString();
    }

    /** Returns bytes as a string in double quotes. Bytes that are not UTF-8 are shown as numbers. */
    public static String quote(byte[] bytes) {
        StringBuilder quoted = new StringBuilder(bytes.length + 2).append('"');
        for (int at = 0; at < bytes.length; ) {
            int length = 1;
            while (length <= CHARACTER_BYTES_MAX && !isCharacter(bytes, at, length)) {
                length++;
            }
            if (length > CHARACTER_BYTES_MAX) {
                quoted.append(String.format("\\x%02x", bytes[at]));
                at++;
            } else {
                int c = new String(bytes, at, length, StandardCharsets.UTF_8).codePointAt(0);
                quoted.append(escaped(c));
                at += length;
            }
        }
        return quoted.append('"').toString();
    }

    private static boolean isCharacter(byte[] bytes, int at, int length) {
        if (at + length > bytes.length) {
            return false;
        }
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes, at, length))
                    .hasRemaining();
        } catch (CharacterCodingException e) {
            return false;
        }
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
}
