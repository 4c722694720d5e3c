package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Keys as one line of text that is safe to print: UTF-8, with {@code %XX} for percent signs, control and format
 * characters, and the bytes beyond ASCII of a key that is not UTF-8. Stateless.
 */
public final class KeyText {
    private static final HexFormat ESCAPES = HexFormat.of().withPrefix("%").withUpperCase();

    private static final int DESCRIBED_BYTES_MAX = 100;

    private KeyText() {}

    public static String of(ByteString key) {
        boolean unicode = key.isValidUtf8();
        Charset charset = unicode ? StandardCharsets.UTF_8 : StandardCharsets.ISO_8859_1;
        StringBuilder text = new StringBuilder(key.size());
        key.toString(charset).codePoints().forEach(point -> {
            if (point != '%' && (unicode || point <= '~') && isVisible(point)) {
                text.appendCodePoint(point);
            } else {
                ESCAPES.formatHex(text, Character.toString(point).getBytes(charset));
            }
        });
        return text.toString();
    }

    private static boolean isVisible(int point) {
        return switch (Character.getType(point)) {
            case Character.CONTROL, Character.FORMAT, Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> false;
            default -> true;
        };
    }

    /** The reverse of {@link #of}. A percent sign without two hexadecimal digits stands for itself. */
    public static ByteString parse(String text) {
        byte[] given = text.getBytes(StandardCharsets.UTF_8);
        ByteString.Output key = ByteString.newOutput(given.length);
        for (int at = 0; at < given.length; at++) {
            if (given[at] == '%'
                    && at + 2 < given.length
                    && HexFormat.isHexDigit(given[at + 1])
                    && HexFormat.isHexDigit(given[at + 2])) {
                key.write(HexFormat.fromHexDigit(given[at + 1]) << 4 | HexFormat.fromHexDigit(given[at + 2]));
                at += 2;
            } else {
                key.write(given[at]);
            }
        }
        return key.toByteString();
    }

    /** One character for each byte, so that the searches of {@link String} work on bytes. */
    public static String raw(ByteString bytes) {
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }

    /** The start of a key for a report of damage: as text if it is printable ASCII, else in hexadecimal. */
    public static String describe(ByteString key) {
        ByteString start = key.size() > DESCRIBED_BYTES_MAX ? key.substring(0, DESCRIBED_BYTES_MAX) : key;
        boolean text = true;
        for (int i = 0; i < start.size(); i++) {
            text &= start.byteAt(i) >= ' ' && start.byteAt(i) < 127;
        }
        String printed =
                text ? "'" + start.toStringUtf8() + "'" : HexFormat.of().formatHex(start.toByteArray());
        return "key " + printed + (start.size() < key.size() ? "... (" + key.size() + " bytes)" : "");
    }
}
