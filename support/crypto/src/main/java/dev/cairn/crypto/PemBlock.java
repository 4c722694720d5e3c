package dev.cairn.crypto;

import dev.cairn.files.ByteOrderMark;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One block of a PEM file. Immutable, except for the content, which belongs to the caller.
 *
 * <p>Files are accepted in all forms that editors and scripts produce: with any line ends, also as literal {@code \n},
 * with indented or very long lines, with a byte order mark, in UTF-16, and with several blocks on one line. Text around
 * the blocks is ignored, and so is a block whose first line is a comment. A damaged block is always reported with its
 * line.
 *
 * @param type the label, such as {@code CERTIFICATE}
 * @param headers the lines before the content; empty in most files
 * @param line the line where the block begins, counted from 1
 * @param inset whether its line begins with blanks, quotes or the name of a variable, so that Go does not see it
 */
public record PemBlock(String type, String headers, byte[] content, int line, boolean inset) {
    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([^\n-]*)-----");
    private static final Pattern END = Pattern.compile("-----END [^\n-]*-----");

    /** What may stand before a block in its line: blanks, quotes, a byte order mark, or the name of a variable. */
    private static final Pattern LEAD =
            Pattern.compile("[\\s\"'\u00ef\u00bb\u00bf\ufeff]*|[\\s\"{]*[\\w.-]+\"?\\s*[=:][\\s\"']*");

    /** Nobody sees a byte order mark, so it is never meant to retire a block. */
    private static final Pattern PLAIN_LEAD = Pattern.compile("[\u00ef\u00bb\u00bf\ufeff]*");

    /** An error in a file, with its line. */
    public static final class MalformedPemException extends Exception {
        private static final long serialVersionUID = 1L;

        MalformedPemException(String message) {
            super(message);
        }
    }

    /** Returns all blocks of a file in order. */
    public static List<PemBlock> in(byte[] file) throws MalformedPemException {
        Map<String, MalformedPemException> damaged = new LinkedHashMap<>();
        List<PemBlock> blocks = read(file, damaged);
        if (!damaged.isEmpty()) {
            throw damaged.values().iterator().next();
        }
        return blocks;
    }

    /**
     * Like {@link #in(byte[])}, but passes over a damaged block if the file has a valid one of its type, as Go does.
     *
     * @param skipped is told what is wrong with such a block
     */
    public static List<PemBlock> in(byte[] file, Consumer<String> skipped) throws MalformedPemException {
        Map<String, MalformedPemException> damaged = new LinkedHashMap<>();
        List<PemBlock> blocks = read(file, damaged);
        for (Map.Entry<String, MalformedPemException> each : damaged.entrySet()) {
            if (blocks.stream().noneMatch(block -> block.type.equals(each.getKey()))) {
                throw each.getValue();
            }
            skipped.accept(String.valueOf(each.getValue().getMessage()));
        }
        return blocks;
    }

    /** Whether the last block of a file has no end, as while the file is being written. */
    public static boolean isCutOff(byte[] file) {
        String text = text(file);
        return !END.matcher(text).find(Math.max(0, text.lastIndexOf("-----BEGIN ")));
    }

    /** @param damaged receives the first error for each type */
    private static List<PemBlock> read(byte[] file, Map<String, MalformedPemException> damaged) {
        String text = text(file);
        int afterBlock = 0;
        List<PemBlock> blocks = new ArrayList<>();
        Matcher begin = BEGIN.matcher(text);
        int line = 1;
        int counted = 0;
        while (begin.find()) {
            line += lines(text, counted, begin.start());
            counted = begin.start();
            String type = begin.group(1);
            int lineStart = Math.max(afterBlock, text.lastIndexOf('\n', begin.start()) + 1);
            if (!LEAD.matcher(text).region(lineStart, begin.start()).matches()) {
                // An operator retires a certificate like this, and etcd does not trust it.
                continue;
            }
            boolean followsBlock = afterBlock > 0 && lineStart == afterBlock;
            boolean inset = !followsBlock
                    && !PLAIN_LEAD
                            .matcher(text)
                            .region(lineStart, begin.start())
                            .matches();
            int end = text.indexOf("-----", begin.end());
            String last = "-----END " + type + "-----";
            try {
                if (end < 0 || !text.startsWith(last, end)) {
                    throw new MalformedPemException(
                            "line " + line + ": the " + type + " that begins here does not end with \"" + last + "\"");
                }
                afterBlock = end + last.length();
                blocks.add(block(type, text.substring(begin.end(), end), line, inset));
            } catch (MalformedPemException e) {
                damaged.putIfAbsent(type, e);
            }
            begin.region(Math.max(afterBlock, begin.end()), text.length());
        }
        return blocks;
    }

    private static PemBlock block(String type, String body, int line, boolean inset) throws MalformedPemException {
        // Headers end with the last line that has a colon, as base64 has none.
        int colon = body.lastIndexOf(':');
        int content = colon < 0 ? 0 : body.indexOf('\n', colon) + 1;
        StringBuilder letters = new StringBuilder(body.length());
        for (int i = content; i < body.length(); i++) {
            char c = body.charAt(i);
            if (!Character.isWhitespace(c)) {
                if (!isBase64(c)) {
                    throw new MalformedPemException("line " + (line + lines(body, 0, i)) + ": the " + type
                            + " has a character that is not base64 (0x" + Integer.toHexString(c) + ")");
                }
                letters.append(c);
            }
        }
        try {
            return new PemBlock(
                    type, body.substring(0, content), Base64.getDecoder().decode(letters.toString()), line, inset);
        } catch (IllegalArgumentException e) {
            throw new MalformedPemException("line " + line + ": the " + type + " that begins here is incomplete");
        }
    }

    /** Decodes the file and converts all line ends to line feeds. */
    private static String text(byte[] file) {
        return new String(file, ByteOrderMark.charset(file, StandardCharsets.ISO_8859_1))
                .replace("\\r", "\r")
                .replace("\\n", "\n")
                .replace("\r\n", "\n")
                .replace('\r', '\n');
    }

    private static int lines(String text, int from, int to) {
        return (int) text.substring(from, to).chars().filter(c -> c == '\n').count();
    }

    private static boolean isBase64(char c) {
        return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || "+/=".indexOf(c) >= 0;
    }

    /** Whether the label is that of a certificate. openssl may have appended trust settings to the content. */
    public boolean isCertificate() {
        return List.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE").contains(type);
    }

    /** The first DER element of the content, without anything after it. */
    public byte[] firstElement() throws CertificateParsingException {
        return new Der(content).next().encoded();
    }

    /** Whether the content is encrypted with a password. */
    public boolean isEncrypted() {
        return type.startsWith("ENCRYPTED") || headers.contains("ENCRYPTED");
    }
}
