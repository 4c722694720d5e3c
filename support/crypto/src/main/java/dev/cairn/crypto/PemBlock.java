package dev.cairn.crypto;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateParsingException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemReader;

/**
 * One block of a PEM file. Immutable, except for the content, which belongs to the caller.
 *
 * <p>As in etcd, text around the blocks is ignored, and a block counts only if it begins its line: an operator may have
 * retired a certificate by indenting it. Unlike in etcd, no block is passed over in silence, unless it is a comment.
 *
 * @param type the label, such as {@code CERTIFICATE}
 * @param line the line where the block begins, counted from 1
 * @param isEncrypted whether the content is encrypted with a password
 */
public record PemBlock(String type, byte[] content, int line, boolean isEncrypted) {
    private static final Pattern BEGIN = Pattern.compile("-----BEGIN ([^\n-]*)-----");
    private static final Pattern END = Pattern.compile("-----END [^\n-]*-----");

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
        List<PemBlock> blocks = new ArrayList<>();
        int line = 1;
        String lead = "";
        // The reader gets one block at a time, because it would skip an indented one, and stop at a damaged one.
        for (String part : text(file).split("(?=-----BEGIN )", -1)) {
            Matcher begin = BEGIN.matcher(part);
            if (begin.lookingAt() && !lead.contains("#")) {
                try {
                    blocks.add(block(begin.group(1), lead, part, line));
                } catch (MalformedPemException e) {
                    damaged.putIfAbsent(begin.group(1), e);
                }
            }
            line += (int) part.chars().filter(c -> c == '\n').count();
            lead = part.substring(part.lastIndexOf('\n') + 1);
        }
        return blocks;
    }

    /** @param lead what stands before the block in its line */
    private static PemBlock block(String type, String lead, String text, int line) throws MalformedPemException {
        String subject = "line " + line + ": the " + type;
        // Nobody sees a byte order mark, so it is never meant to retire a block.
        if (!lead.isEmpty() && !lead.equals("\ufeff")) {
            throw new MalformedPemException(subject + " is indented or quoted, or does not begin its line");
        }
        PemObject object;
        try (PemReader reader = new PemReader(new StringReader(text))) {
            object = reader.readPemObject();
        } catch (IOException | DecoderException e) {
            object = null;
        }
        if (object == null) {
            throw new MalformedPemException(
                    subject + " that begins here is not lines of base64, followed by \"-----END " + type + "-----\"");
        }
        return new PemBlock(
                type,
                object.getContent(),
                line,
                type.startsWith("ENCRYPTED") || text.contains("Proc-Type: 4,ENCRYPTED"));
    }

    /** The text with line feeds as its line ends. */
    private static String text(byte[] file) {
        return new String(file, StandardCharsets.UTF_8).replaceAll("\r\n?", "\n");
    }

    /** Whether the label is that of a certificate. openssl may have appended trust settings to the content. */
    public boolean isCertificate() {
        return List.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE").contains(type);
    }

    /** The first DER element of the content, without anything after it. */
    public byte[] firstElement() throws CertificateParsingException {
        return new Der(content).next().encoded();
    }
}
