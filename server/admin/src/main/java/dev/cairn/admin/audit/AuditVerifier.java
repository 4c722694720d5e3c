package dev.cairn.admin.audit;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/** Follows the chain of hashes through an audit file and its rotated files. Confined to one thread. */
public final class AuditVerifier {
    private static final int FAULTS_MAX = 20;
    private static final int START_CHARS = 100;
    private static final Pattern START = Pattern.compile("\\{\"seq\":([0-9]{1,18}),");

    /**
     * The suffixes that the member and logrotate append to the name of a file: a number or a date. logrotate adds
     * {@code .backup} if the member has created the new file first.
     */
    private static final String ROTATED = "([.][0-9]+|-[0-9][0-9-]{7,}([.]backup)?)([.]gz)?";

    private final @Nullable String expectedHash;
    private final List<String> faults = new ArrayList<>();
    private boolean expectedFound;
    private AuditFormat.@Nullable Line last;

    /** The highest line number at which the chain may begin. */
    private long firstMax;

    private long first;
    private long gaps;

    /**
     * An intact chain.
     *
     * @param first the number of the first line. It is above 1 if rotation has deleted older lines; the hash of the
     *     first line cannot be checked then.
     * @param gaps the number of lines that report dropped records
     */
    public record Result(long first, long last, String hash, long gaps) {}

    private record Rotated(Path file, long first) {}

    private AuditVerifier(@Nullable String expectedHash) {
        this.expectedHash = expectedHash;
    }

    /** Verifies a file together with the rotated ones beside it. */
    public static Result verify(Path file, @Nullable String expectedHash) throws IOException {
        return verify(file, List.of(), 0, expectedHash);
    }

    /**
     * Verifies a file together with the rotated ones beside it and elsewhere.
     *
     * @param elsewhere rotated files that have other names or are in other directories
     * @param from the highest line number at which the chain may begin. With 0, it must begin at the first line of the
     *     oldest rotated file, or at line 1 if there is none.
     * @param expectedHash a hash that was noted elsewhere. If no line has it, the chain was cut short or rewritten.
     * @throws IOException if the chain is broken or empty; the message names the file and the line of the first faults
     */
    public static Result verify(Path file, List<Path> elsewhere, long from, @Nullable String expectedHash)
            throws IOException {
        AuditVerifier verifier = new AuditVerifier(expectedHash);
        List<Rotated> rotated = rotated(file, elsewhere);
        NavigableMap<Long, Path> own = AuditFile.rotated(file);
        // The name of a file that the member has rotated includes the number of its first line.
        long named = own.isEmpty() ? Long.MAX_VALUE : own.firstKey();
        verifier.firstMax = from > 0 ? from : rotated.isEmpty() ? 1 : named;
        for (Rotated each : rotated) {
            verifier.read(each.file());
        }
        AuditFormat.Line beforeCurrent = verifier.last;
        verifier.read(file);
        AuditFormat.Line end = verifier.last;
        // The member rotates a file only when it has a line to write. So if it did the last rotation itself, the
        // current file cannot be empty.
        Map.Entry<Long, Path> newest = own.lastEntry();
        boolean linesDue = newest != null
                && !rotated.isEmpty()
                && newest.getKey() == rotated.getLast().first();
        if (end == null || (linesDue && end.equals(beforeCurrent))) {
            verifier.faults.add(file + ": the file has no lines: they were removed, or no call was recorded yet");
        }
        if (expectedHash != null && !verifier.expectedFound) {
            verifier.faults.add("no line has the hash " + expectedHash + ": lines were removed or rewritten");
        }
        if (end == null || !verifier.faults.isEmpty()) {
            throw new IOException(String.join("\n", verifier.faults));
        }
        return new Result(verifier.first, end.sequence(), end.hash(), verifier.gaps);
    }

    /** The rotated files that are not empty, oldest first. */
    private static List<Rotated> rotated(Path current, List<Path> elsewhere) throws IOException {
        Path absolute = current.toAbsolutePath().normalize();
        Pattern names = Pattern.compile(Pattern.quote(String.valueOf(absolute.getFileName())) + ROTATED);
        Set<Path> files = new TreeSet<>();
        elsewhere.forEach(file -> files.add(file.toAbsolutePath().normalize()));
        try (DirectoryStream<Path> siblings = Files.newDirectoryStream(
                absolute.resolveSibling(""),
                file -> names.matcher(String.valueOf(file.getFileName())).matches())) {
            siblings.forEach(files::add);
        }
        files.remove(absolute);
        List<Rotated> found = new ArrayList<>();
        for (Path file : files) {
            try (InputStream in = open(file)) {
                String start = new String(in.readNBytes(START_CHARS), StandardCharsets.UTF_8);
                Matcher number = START.matcher(start);
                if (!start.isEmpty()) {
                    found.add(new Rotated(file, number.find() ? Long.parseLong(number.group(1)) : 0));
                }
            } catch (IOException e) {
                throw unreadable(file, e);
            }
        }
        found.sort(Comparator.comparingLong(Rotated::first));
        return found;
    }

    private static InputStream open(Path file) throws IOException {
        InputStream in = Files.newInputStream(file);
        try {
            return file.toString().endsWith(".gz") ? new GZIPInputStream(in) : in;
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    private static IOException unreadable(Path file, IOException cause) {
        return cause instanceof FileSystemException
                ? cause
                : new IOException(file + ": cannot be read: " + cause.getMessage(), cause);
    }

    private void read(Path file) throws IOException {
        try (Reader in = new InputStreamReader(open(file), StandardCharsets.UTF_8)) {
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
            // Ignore an incomplete last line, which a running member may still be writing.
            String rest = text.toString().strip();
            if (last == null || AuditFormat.Line.parse(rest) != null) {
                check(rest, file + ":" + number);
            }
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    /** Checks one line. Verification continues after a fault, so that an old fault does not hide later ones. */
    private void check(String text, String place) {
        if (text.isEmpty()) {
            return;
        }
        AuditFormat.Line line = AuditFormat.Line.parse(text);
        String fault = line == null
                ? "not a line of an audit; use the file as the member wrote it, in UTF-8, or compressed by gzip"
                : faultOf(line);
        if (fault != null && faults.size() < FAULTS_MAX) {
            faults.add(place + ": " + fault);
        }
        if (line != null) {
            first = last == null ? line.sequence() : first;
            expectedFound |= line.hash().equals(expectedHash);
            gaps += line.body().contains("\"call\":\"" + AuditLog.DROPPED + '"') ? 1 : 0;
            last = line;
        }
    }

    private @Nullable String faultOf(AuditFormat.Line line) {
        long due = last == null ? Math.min(firstMax, line.sequence()) : last.sequence() + 1;
        if (line.sequence() != due) {
            return "found seq " + line.sequence() + " instead of " + due + ": "
                    + (line.sequence() < due
                            ? "the chain was started again, or lines are repeated"
                            : "lines or rotated files are missing")
                    + (last == null ? "; name the older files too, or pass --from if they are gone" : "");
        }
        AuditFormat.Line before = due == 1 ? AuditFormat.Line.BEFORE_FIRST : last;
        return before == null || before.hashWith(line.body()).equals(line.hash())
                ? null
                : "wrong hash: this line or the one before was changed";
    }
}
