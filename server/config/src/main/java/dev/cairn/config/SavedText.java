package dev.cairn.config;

import dev.cairn.files.ByteOrderMark;
import dev.cairn.gotext.GoText;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Cleans up text that editors, browsers and shells have altered: byte order marks, no-break spaces and typographic
 * quotes. Stateless.
 */
final class SavedText {
    private static final char BYTE_ORDER_MARK = '\ufeff';
    private static final char NO_BREAK_SPACE = '\u00a0';

    /** Opening and closing typographic quotes; a pair has the same index in both texts. */
    private static final String OPENING = "\u201c\u2018\u201e\u201a\u00ab\u201d\u2019";

    private static final String CLOSING = "\u201d\u2019\u201c\u2018\u00bb\u201d\u2019";

    private SavedText() {}

    /**
     * The decoded text.
     *
     * @param guessed whether the bytes were not Unicode and were decoded as Windows-1252
     */
    record Decoded(String text, boolean guessed) {}

    /**
     * Decodes a file: UTF-8, or UTF-16 with a byte order mark. Bytes that are not valid UTF-8 are decoded as
     * Windows-1252.
     */
    static Decoded decode(byte[] bytes) {
        Charset charset = ByteOrderMark.charset(bytes, StandardCharsets.UTF_8);
        try {
            return new Decoded(
                    clean(charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString()), false);
        } catch (CharacterCodingException e) {
            return new Decoded(clean(new String(bytes, Charset.forName("windows-1252"))), true);
        }
    }

    private static String clean(String text) {
        return text.isEmpty() || text.charAt(0) != BYTE_ORDER_MARK ? text : text.substring(1);
    }

    /** Removes the typographic quotes around a value. */
    static String withoutTypographicQuotes(String value) {
        int last = value.length() - 1;
        int quote = last < 1 ? -1 : OPENING.indexOf(value.charAt(0));
        return quote >= 0 && CLOSING.charAt(quote) == value.charAt(last) ? value.substring(1, last) : value;
    }

    /**
     * Chooses between a value as it was written, which etcd would use, and its cleaned form. A file or directory that
     * exists under the written name keeps that name, because etcd may have created it.
     *
     * @throws ConfigException if both names exist
     */
    static String choose(Option<?> option, String written, String cleaned, List<ConfigNotice> notices)
            throws ConfigException {
        if (option.kind != Option.Kind.STRING) {
            return option.kind == Option.Kind.HOSTS || option.kind == Option.Kind.STRINGS
                    ? cleaned
                    : cleaned.replace(NO_BREAK_SPACE, ' ');
        }
        if (written.equals(cleaned)) {
            return written;
        }
        if (!new File(written).exists()) {
            notices.add(ConfigNotice.warn(
                    "removed quotes or blanks around a value; etcd would keep them", "option", option.name));
            return cleaned;
        }
        if (new File(cleaned).exists()) {
            throw new ConfigException(option.name + " may mean " + GoText.quote(written) + " or "
                    + GoText.quote(cleaned) + ", and both exist; rename the one that is not meant");
        }
        return written;
    }

    /**
     * Removes what {@code docker --env-file} leaves around a variable's value: blanks, the CR of a Windows line and
     * quotes.
     */
    static String ofVariable(String value) {
        String spaced = value.replace(NO_BREAK_SPACE, ' ');
        int start = spaced.length() - spaced.stripLeading().length();
        String bare = withoutTypographicQuotes(
                value.substring(start, start + spaced.strip().length()));
        int last = bare.length() - 1;
        return last > 0 && bare.charAt(0) == bare.charAt(last) && (bare.charAt(0) == '"' || bare.charAt(0) == '\'')
                ? bare.substring(1, last)
                : bare;
    }
}
