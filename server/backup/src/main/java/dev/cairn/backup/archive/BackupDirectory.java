package dev.cairn.backup.archive;

import dev.cairn.files.Directories;
import dev.cairn.storage.directory.Link;
import java.io.IOException;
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
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The file names in the backup directory of one founding of a cluster. Immutable; each call reads the directory again.
 *
 * <pre>
 * BACKUP-DIR/CLUSTER-FOUNDING/
 *                            one directory per founding. Earlier releases named it CLUSTER
 *   20261122T031500Z-0000000000000004711-0000000000000005120-LINE.db
 *                            full backup: time in UTC, newest revision, index of the last log entry (omitted by earlier
 *                            releases), line (omitted without an archive)
 *   MEMBER.part              a full backup that this member is writing, or has not finished
 *   archive/0000000000000004712-LINE-MEMBER-1795317300123.log
 *                            segment: first revision that it may contain, line, and the member and time of its creation
 *   archive/continues-..., archive/restored-..., archive/forced-...
 *                            {@link Link}s to other directories
 *   archive/conflict-...     a {@link Conflict}
 *   archive/key              the newest line, and the ID of the key with which it is uploaded
 * </pre>
 *
 * <p>IDs and lines have 16 hex digits and revisions have 19 decimal digits, so that names sort by their content. Files
 * with other names are neither read nor removed.
 */
public final class BackupDirectory {
    private static final Pattern FULL =
            Pattern.compile("(\\d{8}T\\d{6}Z)-(\\d{19})(?:-(\\d{19}))?(?:-([0-9a-f]{16}))?\\.db");
    private static final Pattern SEGMENT = Pattern.compile("(\\d{19})-([0-9a-f]{16})-([0-9a-f]{16})-(\\d{1,18})\\.log");
    private static final Pattern FOUNDING = Pattern.compile("[0-9a-f]{16}(-[0-9a-f]{16})?");
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'");

    private final Path top;
    private final Path path;

    private BackupDirectory(Path top, Path path) {
        this.top = top;
        this.path = path;
    }

    /**
     * A full backup.
     *
     * @param time a whole second, not before the time of the content
     * @param revision the newest revision in the backup
     * @param index the last log entry in the backup; 0 if the name does not tell
     * @param line the line of the archive that continues it; empty if there was no archive
     */
    public record Full(Path file, Instant time, long revision, long index, OptionalLong line) {}

    /**
     * A segment of the archive.
     *
     * @param after the segment contains revisions after this one
     * @param created the time of creation, by the clock of the member that created it. Among its segments that begin
     *     at one revision, a later one has a higher value even if the clock was set back.
     */
    public record Segment(Path file, long after, long line, long member, long created) {}

    /** The directory of a founding within a backup directory. */
    public static BackupDirectory of(Path top, long cluster, long founding) {
        return named(top, Link.directoryOf(cluster, founding));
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
        if (!Files.isDirectory(top)) {
            throw new NoSuchFileException(top.toString(), null, "backup directory does not exist");
        }
        makeDirectory(path);
        makeDirectory(archive());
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

    /** The directory of the segments. */
    public Path archive() {
        return path.resolve("archive");
    }

    /**
     * The temporary file for a member's next full backup. Each attempt overwrites it, so there is at most one per
     * member.
     */
    public Path part(long member) {
        return path.resolve(hex(member) + ".part");
    }

    /** The file name of a finished full backup. */
    public Path full(Instant time, long revision, long index, OptionalLong line) {
        String at = TIME.format(LocalDateTime.ofInstant(time, ZoneOffset.UTC));
        return path.resolve(at + '-' + decimal(revision) + '-' + decimal(index)
                + (line.isPresent() ? '-' + hex(line.getAsLong()) : "") + ".db");
    }

    /** The file name of a new segment. */
    public Path segment(SegmentHeader header) {
        return archive()
                .resolve(segmentPrefix(header.after()) + '-' + hex(header.line()) + '-' + hex(header.member()) + '-'
                        + header.created() + ".log");
    }

    /** All full backups, oldest first; empty when the directory does not exist. */
    public List<Full> fulls() throws IOException {
        return catalog(files(path)).fulls();
    }

    /** All segments, by revision. */
    public List<Segment> segments() throws IOException {
        return catalog(files(archive())).segments();
    }

    /** All links. */
    public List<Link> links() throws IOException {
        List<Link> links = new ArrayList<>();
        for (Path file : files(archive())) {
            Optional.ofNullable(Link.parse(nameOf(file))).ifPresent(links::add);
        }
        return links;
    }

    /** The file of a link. */
    public Path file(Link link) {
        return archive().resolve(link.name());
    }

    /** All full backups and segments. */
    public Catalog catalog() throws IOException {
        return new Catalog(fulls(), segments());
    }

    /** The full backups and segments among these files, which need not exist. */
    public Catalog catalog(Collection<Path> files) {
        List<Full> fulls = new ArrayList<>();
        List<Segment> segments = new ArrayList<>();
        for (Path file : files) {
            if (archive().equals(file.getParent())) {
                Optional.ofNullable(segmentOf(file)).ifPresent(segments::add);
            } else {
                Optional.ofNullable(fullOf(file)).ifPresent(fulls::add);
            }
        }
        return new Catalog(fulls, segments);
    }

    /** The name of a file below the backup directory, beginning with that of the founding. */
    public String relative(Path file) {
        return top.relativize(file).toString().replace(file.getFileSystem().getSeparator(), "/");
    }

    /** Whether a full backup or a segment could have this name. */
    public static boolean isBackup(String name) {
        return FULL.matcher(name).matches() || SEGMENT.matcher(name).matches();
    }

    /** Whether the directory of a founding could have this name. */
    public static boolean isFounding(String name) {
        return FOUNDING.matcher(name).matches();
    }

    /** Whether earlier releases named a directory like this: by the cluster ID alone. */
    public static boolean isUnlabelled(String name) {
        return isFounding(name) && name.indexOf('-') < 0;
    }

    /** How the names of the segments begin that contain the revisions after this one. */
    public static String segmentPrefix(long after) {
        return decimal(after + 1);
    }

    private static List<Path> files(Path directory) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            entries.forEach(files::add);
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (java.nio.file.DirectoryIteratorException e) {
            throw e.getCause();
        }
        return files;
    }

    private static @Nullable Segment segmentOf(Path file) {
        Matcher name = SEGMENT.matcher(nameOf(file));
        long first = name.matches() ? revision(name.group(1)) : 0;
        if (first <= 0) {
            return null;
        }
        return new Segment(
                file,
                first - 1,
                Long.parseUnsignedLong(name.group(2), 16),
                Long.parseUnsignedLong(name.group(3), 16),
                Long.parseLong(name.group(4)));
    }

    private static @Nullable Full fullOf(Path file) {
        Matcher name = FULL.matcher(nameOf(file));
        if (!name.matches()) {
            return null;
        }
        long revision = revision(name.group(2));
        long index = name.group(3) == null ? 0 : revision(name.group(3));
        if (revision < 0 || index < 0) {
            return null;
        }
        try {
            Instant time = LocalDateTime.parse(name.group(1), TIME).toInstant(ZoneOffset.UTC);
            String line = name.group(4);
            return new Full(
                    file,
                    time,
                    revision,
                    index,
                    line == null ? OptionalLong.empty() : OptionalLong.of(Long.parseUnsignedLong(line, 16)));
        } catch (DateTimeException e) {
            return null;
        }
    }

    /** Returns -1 when the 19 digits exceed the range of a revision. */
    private static long revision(String digits) {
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
        return String.format("%019d", revision);
    }

    /** Formats an ID for file names. */
    public static String hex(long id) {
        return String.format("%016x", id);
    }
}
