package dev.cairn.backup.archive;

import dev.cairn.files.Directories;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Formats and parses the names of the files in the backup directory of one bootstrap of a cluster. Immutable.
 *
 * <pre>
 * BACKUP-DIR/CLUSTER-BOOTSTRAP/
 *                            one directory per bootstrap
 *   20261122T031500Z-0000000000000004711-0000000000000005120-tTIMELINE.db
 *                            full backup: time in UTC, newest revision, index of the last log entry, timeline
 *   MEMBER.part              a full backup that this member is writing, or has not finished
 *   archive/0000000000000004712-tTIMELINE-MEMBER-1795317300123.log
 *                            segment: first revision that it may contain, timeline, and the member and time of its
 *                            creation. In a bucket, its last revision and the index of its last settings follow.
 *   archive/timeline-..., archive/conflict-..., archive/abandoned-...
 *                            {@link Marker}s
 *   archive/continues-..., archive/restored-..., archive/forced-...
 *                            {@link BackupLink}s to other directories
 *   archive/key              the ID of the key with which the last full backup was uploaded
 * </pre>
 *
 * <p>IDs have 16 hex digits and revisions have 19 decimal digits, so that names sort by their content. Files with other
 * names are neither read nor removed, unless they are of the {@link LegacyLayout}.
 */
public final class BackupDirectory {
    private static final Pattern FULL = Pattern.compile("(\\d{8}T\\d{6}Z)-(\\d{19})-(\\d{19})-t([0-9a-f]{16})\\.db");
    private static final Pattern SEGMENT =
            Pattern.compile("(\\d{19})-t([0-9a-f]{16})-([0-9a-f]{16})-(\\d{1,18})(?:-(\\d{19})-(\\d{19}))?\\.log");
    private static final Pattern BOOTSTRAP_DIRECTORY = Pattern.compile("[0-9a-f]{16}(-[0-9a-f]{16})?");
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'");

    /** All files that name a timeline share this line, because within a branch any of them may continue another. */
    private static final long COMMON_LINE = 0;

    /** Sorts after the names of all segments, and before those of all markers and links. */
    public static final String AFTER_SEGMENTS = "a";

    /** The timeline of the files of earlier releases, whose names have none. */
    public static final long NO_TIMELINE = 0;

    private final Path top;
    private final Path path;
    private final Path archive;

    private BackupDirectory(Path top, Path path) {
        this.top = top;
        this.path = path;
        this.archive = path.resolve("archive");
    }

    /**
     * A full backup, as its file name describes it.
     *
     * @param time when the content was read, rounded up to a whole second
     * @param revision the newest revision in the backup
     * @param index the last log entry in the backup; 0 if the name does not include it
     * @param line only segments of this line can continue the backup; empty if none can
     */
    public record Full(Path file, Instant time, long revision, long index, OptionalLong line, long timeline) {
        /** Returns null if a part of the name is out of range. */
        static @Nullable Full parse(
                Path file, String time, String revision, String index, OptionalLong line, long timeline) {
            try {
                Instant at = LocalDateTime.parse(time, TIME).toInstant(ZoneOffset.UTC);
                Full full = new Full(file, at, number(revision), number(index), line, timeline);
                return full.revision < 0 || full.index < 0 ? null : full;
            } catch (DateTimeException e) {
                return null;
            }
        }

        /** Whether an earlier release wrote the file, so that its name has no timeline. */
        public boolean isLegacy() {
            return timeline == NO_TIMELINE;
        }

        public Position position() {
            return new Position(index, revision);
        }

        /** The earliest time at which the backup may have been begun. */
        public long begunMillis() {
            return time.minusSeconds(1).toEpochMilli();
        }
    }

    /**
     * A segment of the archive, as its file name describes it.
     *
     * @param after the segment contains revisions after this one
     * @param created when the segment was created, by the clock of its writer. If a member creates two segments that
     *     begin at the same revision, the second has the higher value even if the clock was set back.
     * @param end where the segment ends; null if the name does not include it
     * @param limit the position at which the branch leaves the segment's timeline. Readers ignore everything after it.
     */
    public record Segment(
            Path file,
            long after,
            long line,
            long timeline,
            long member,
            long created,
            @Nullable Position end,
            Position limit) {
        /** Returns null if the first revision is out of range. */
        static @Nullable Segment parse(
                Path file,
                String first,
                long line,
                long timeline,
                String member,
                String created,
                @Nullable Position end) {
            long after = number(first) - 1;
            long memberId = Long.parseUnsignedLong(member, 16);
            return after < 0
                    ? null
                    : new Segment(file, after, line, timeline, memberId, Long.parseLong(created), end, Position.OPEN);
        }

        /** Whether an earlier release wrote the file, so that its name has no timeline. */
        public boolean isLegacy() {
            return timeline == NO_TIMELINE;
        }

        /** The ID that the name and the header have in the place of the timeline. */
        long namedTimeline() {
            return isLegacy() ? line : timeline;
        }

        public Writer writer() {
            return new Writer(line, timeline, member);
        }

        /** Whether this segment was begun before the full backup was. */
        public boolean precedes(Full full) {
            return after < full.revision() || (after == full.revision() && created < full.begunMillis());
        }

        /** The lowest name that a segment of the same writer and first revision has if it was created at that time. */
        public String nameAt(long millis) {
            return segmentStem(after, (isLegacy() ? "" : "t") + hex(namedTimeline()), member, millis);
        }

        public Segment limitedTo(Position newLimit) {
            return new Segment(file, after, line, timeline, member, created, end, newLimit);
        }

        /** Returns this segment under the name that it has in a bucket, which includes its end. */
        public Segment uploaded(Position last) {
            if (isLegacy()) {
                return this;
            }
            String name = stem() + '-' + decimal(last.revision()) + '-' + decimal(last.index()) + ".log";
            return new Segment(file.resolveSibling(name), after, line, timeline, member, created, last, limit);
        }

        /** The part of the name that is the same in a directory and in a bucket. */
        public String stem() {
            return nameAt(created);
        }
    }

    /**
     * A member within one line and timeline. Each segment of a writer is complete up to the revision at which its next
     * one begins, unless there is a gap.
     */
    public record Writer(long line, long timeline, long member) {}

    /** The directory of a bootstrap within a backup directory. */
    public static BackupDirectory of(Path top, long cluster, long bootstrapId) {
        return named(top, BackupLink.directoryOf(cluster, bootstrapId));
    }

    /** The directory of this name within a backup directory. */
    public static BackupDirectory named(Path top, String name) {
        return new BackupDirectory(top, top.resolve(name));
    }

    /**
     * Creates the missing directories below the backup directory. The backup directory itself must exist, so that
     * nothing is written to the mount point of a file system that is not mounted.
     */
    public void prepare() throws IOException {
        requireTop();
        makeDirectory(path);
        makeDirectory(archive());
    }

    /** Fails if the backup directory is missing, which a listing does not tell from an empty one. */
    public void requireTop() throws NoSuchFileException {
        if (!Files.isDirectory(top)) {
            throw new NoSuchFileException(top.toString(), null, "backup directory does not exist");
        }
    }

    private static void makeDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            Directories.syncParent(directory);
        } catch (FileAlreadyExistsException e) {
            // Another member or an earlier run has created it.
            if (!Files.isDirectory(directory)) {
                throw e;
            }
        }
    }

    /** The directory of the full backups. */
    public Path path() {
        return path;
    }

    /** The name of the directory of the bootstrap. */
    public String name() {
        return nameOf(path);
    }

    /** The ID that stands in for the timeline of this directory's legacy files: the last ID in its name. */
    public long legacyTimeline() {
        String name = name();
        return isBootstrapDirectory(name)
                ? Long.parseUnsignedLong(name.substring(name.length() - 16), 16)
                : name.hashCode();
    }

    /** The value of {@code --backup-dir}. */
    public Path top() {
        return top;
    }

    /** The directory of the segments. */
    public Path archive() {
        return archive;
    }

    /**
     * The temporary file for a member's next full backup. Each attempt overwrites it, so there is at most one per
     * member.
     */
    public Path part(long member) {
        return path.resolve(hex(member) + ".part");
    }

    /** The file name of a finished full backup. */
    public Path full(Instant time, long revision, long index, long timeline) {
        String at = TIME.format(LocalDateTime.ofInstant(time, ZoneOffset.UTC));
        return path.resolve(at + '-' + decimal(revision) + '-' + decimal(index) + "-t" + hex(timeline) + ".db");
    }

    /** The file name of a new segment. */
    public Path segment(SegmentHeader header) {
        String timeline = 't' + hex(header.timeline());
        return archive().resolve(segmentStem(header.after(), timeline, header.member(), header.created()) + ".log");
    }

    private static String segmentStem(long after, String timeline, long member, long created) {
        return segmentPrefix(after) + '-' + timeline + '-' + hex(member) + '-' + created;
    }

    /** The file of a link. */
    public Path file(BackupLink link) {
        return archive().resolve(link.name());
    }

    /** Durably creates the empty file of a marker or a link in the directory of the segments. */
    public void mark(String name) throws IOException {
        prepare();
        Files.write(archive().resolve(name), new byte[0]);
        Directories.sync(archive());
    }

    /** The path of a file relative to the backup directory. It begins with the directory of the bootstrap. */
    public String relative(Path file) {
        return top.relativize(file).toString().replace(file.getFileSystem().getSeparator(), "/");
    }

    /** Whether the directory of a bootstrap could have this name. */
    public static boolean isBootstrapDirectory(String name) {
        return BOOTSTRAP_DIRECTORY.matcher(name).matches();
    }

    /** Whether this name is a cluster ID without a bootstrap ID. */
    public static boolean isClusterId(String name) {
        return isBootstrapDirectory(name) && name.indexOf('-') < 0;
    }

    /** The prefix of the names of all segments that begin right after this revision. */
    public static String segmentPrefix(long after) {
        return decimal(after + 1);
    }

    /** Passes on the names in a local directory, in no particular order; none if the directory does not exist. */
    public static void forEachName(Path level, Consumer<String> names) throws IOException {
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(level)) {
            entries.forEach(entry -> names.accept(nameOf(entry)));
        } catch (NoSuchFileException e) {
            // Nothing has been written there yet.
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    /** Parses a file name. Returns null if it is not the name of a segment. */
    public @Nullable Segment segmentNamed(String fileName) {
        Matcher name = SEGMENT.matcher(fileName);
        if (!name.matches()) {
            return LegacyLayout.segmentNamed(archive, fileName);
        }
        Position end = name.group(5) == null ? null : new Position(number(name.group(6)), number(name.group(5)));
        if (end != null && (end.index() < 0 || end.revision() < 0)) {
            return null;
        }
        long timeline = Long.parseUnsignedLong(name.group(2), 16);
        Path file = archive.resolve(fileName);
        return Segment.parse(file, name.group(1), COMMON_LINE, timeline, name.group(3), name.group(4), end);
    }

    /** Parses a file name. Returns null if it is not the name of a full backup. */
    public @Nullable Full fullNamed(String fileName) {
        Matcher name = FULL.matcher(fileName);
        if (!name.matches()) {
            return LegacyLayout.fullNamed(path, fileName);
        }
        long timeline = Long.parseUnsignedLong(name.group(4), 16);
        Path file = path.resolve(fileName);
        return Full.parse(file, name.group(1), name.group(2), name.group(3), OptionalLong.of(COMMON_LINE), timeline);
    }

    /** Returns -1 when the 19 digits exceed the range of a revision. */
    private static long number(String digits) {
        try {
            return Long.parseLong(digits);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName());
    }

    private static String decimal(long revision) {
        String digits = Long.toString(revision);
        return "0".repeat(Math.max(0, 19 - digits.length())) + digits;
    }

    /** Formats an ID for file names. */
    public static String hex(long id) {
        return HexFormat.of().toHexDigits(id);
    }
}
