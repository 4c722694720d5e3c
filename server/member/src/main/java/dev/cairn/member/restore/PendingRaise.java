package dev.cairn.member.restore;

import dev.cairn.files.RegularFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Says that a restored member's revision is provisional. It is a file beside the log, which etcd ignores. It stays
 * there, and means nothing once the store has left that revision. Immutable.
 *
 * @param restored the revision to which all members were restored
 * @param seen the highest revision that this member knows to have been used
 */
public record PendingRaise(long restored, long seen) {
    /** No store has revision 0. */
    public static final PendingRaise NONE = new PendingRaise(0, 0);

    private static final String FILE = "pending-raise";
    private static final Pattern TEXT = Pattern.compile("(\\d{1,19}) (\\d{1,19})\n");

    /** @param restored at least {@link RevisionBump#MARGIN} above the revisions of the source */
    public static PendingRaise of(long restored) {
        return new PendingRaise(restored, Math.max(0, restored - RevisionBump.MARGIN));
    }

    /** The same, for a member that knows of this revision too. */
    public PendingRaise above(long revision) {
        return new PendingRaise(restored, Math.max(seen, revision));
    }

    public static PendingRaise load(Path log) throws IOException {
        Path file = log.resolve(FILE);
        if (!Files.exists(file)) {
            return NONE;
        }
        Matcher numbers = TEXT.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        if (!numbers.matches()) {
            throw new IOException(file + " is damaged; delete it if the restored cluster has served already");
        }
        return new PendingRaise(Long.parseUnsignedLong(numbers.group(1)), Long.parseUnsignedLong(numbers.group(2)));
    }

    public void store(Path log) throws IOException {
        RegularFiles.replace(log.resolve(FILE), (restored + " " + seen + "\n").getBytes(StandardCharsets.ISO_8859_1));
    }
}
