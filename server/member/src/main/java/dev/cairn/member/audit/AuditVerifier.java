package dev.cairn.member.audit;

import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Follows the chain of hashes through an audit file and its rotated files. Confined to one thread. */
public final class AuditVerifier {
    private final @Nullable String expectedHash;
    private boolean expectedFound;
    private AuditFormat.@Nullable Line last;
    private long first;
    private long gaps;

    /**
     * An intact chain.
     *
     * @param first above 1 if rotation has deleted older lines; the hash of that line cannot be checked
     * @param gaps the lines that report calls which the audit had no room for
     */
    public record Result(long first, long last, String hash, long gaps) {}

    private AuditVerifier(@Nullable String expectedHash) {
        this.expectedHash = expectedHash;
    }

    /**
     * @param expectedHash a hash that was noted elsewhere, and shows a chain that was cut short or written anew
     * @throws IOException if the chain is broken; the message names file and line
     */
    public static Result verify(Path file, @Nullable String expectedHash) throws IOException {
        AuditVerifier verifier = new AuditVerifier(expectedHash);
        NavigableMap<Long, Path> rotated = AuditFile.rotated(file);
        verifier.first = rotated.isEmpty() ? 1 : rotated.firstKey();
        for (Path each : rotated.values()) {
            verifier.read(each);
        }
        verifier.read(file);
        if (expectedHash != null && !verifier.expectedFound) {
            throw new IOException("no line has the hash " + expectedHash + ": lines were removed or rewritten");
        }
        AuditFormat.Line end = Objects.requireNonNullElse(verifier.last, AuditFormat.Line.BEFORE_FIRST);
        return new Result(verifier.first, end.sequence(), end.hash(), verifier.gaps);
    }

    private void read(Path file) throws IOException {
        try (Reader in = new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8)) {
            char[] block = new char[1 << 16];
            StringBuilder text = new StringBuilder();
            long number = 1;
            for (int count = in.read(block); count >= 0; count = in.read(block)) {
                for (int i = 0; i < count; i++) {
                    if (block[i] == '\n' || text.length() > AuditFormat.LINE_BYTES_MAX) {
                        check(text.toString().strip(), file + ":" + number++);
                        text.setLength(0);
                    } else if (block[i] != '\uFEFF' || !text.isEmpty()) {
                        text.append(block[i]);
                    }
                }
            }
            // A running member may be in the middle of the last line.
            String rest = text.toString().strip();
            if (last == null || AuditFormat.Line.parse(rest) != null) {
                check(rest, file + ":" + number);
            }
        }
    }

    private void check(String text, String place) throws IOException {
        if (text.isEmpty()) {
            return;
        }
        AuditFormat.Line line = AuditFormat.Line.parse(text);
        if (line == null) {
            throw new IOException(place + ": not a line of an audit; use the file as the member wrote it, in UTF-8");
        }
        long due = last == null ? first : last.sequence() + 1;
        if (line.sequence() != due) {
            throw new IOException(place + ": found seq " + line.sequence() + " instead of " + due
                    + ": lines or rotated files are missing");
        }
        AuditFormat.Line before = due == 1 ? AuditFormat.Line.BEFORE_FIRST : last;
        if (before != null && !before.hashWith(line.body()).equals(line.hash())) {
            throw new IOException(place + ": wrong hash: this line or the one before was changed");
        }
        expectedFound |= line.hash().equals(expectedHash);
        gaps += line.body().contains("\"call\":\"" + AuditLog.DROPPED + '"') ? 1 : 0;
        last = line;
    }
}
