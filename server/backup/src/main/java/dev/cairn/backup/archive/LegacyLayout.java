package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.storage.directory.BackupLink;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The names that earlier releases gave to backups, which are still read and never written. Stateless.
 * {@link LegacyBranches} finds the cluster to which such files belong, and {@link LegacyChecks} keeps a restore from
 * mixing them up.
 *
 * <pre>
 * BACKUP-DIR/CLUSTER/                          the oldest releases had no bootstrap ID
 *   TIME-REVISION[-INDEX][-LINE].db            no line if the archive was switched off; the oldest have no index
 *   archive/REVISION-LINE-MEMBER-MILLIS.log    the same name in a bucket; the header also has the line
 *   archive/conflict-LINE-LINE                 a cluster and its copy have written these lines at the same time
 * </pre>
 *
 * <p>These files name no timeline. A <i>line</i> is an archive without a gap, and each member's directory had its own.
 * So a segment continues only full backups of its line, and an older line may have the newest state. The name of a
 * segment never shows its end, so legacy files prove neither a gap in a bucket nor how far the bucket reaches. Earlier
 * releases ignore the files that name a timeline.
 */
public final class LegacyLayout {
    /** The timeline that a listing gives to legacy files. */
    static final long NO_TIMELINE = 0;

    private static final Pattern FULL =
            Pattern.compile("(\\d{8}T\\d{6}Z)-(\\d{19})(?:-(\\d{19}))?(?:-([0-9a-f]{16}))?\\.db");
    private static final Pattern SEGMENT = Pattern.compile("(\\d{19})-([0-9a-f]{16})-([0-9a-f]{16})-(\\d{1,18})\\.log");

    /** A cluster ID alone selects all its bootstraps. With this suffix it selects only the legacy directory. */
    private static final String NO_BOOTSTRAP_ID = '-' + BackupDirectory.hex(0);

    private LegacyLayout() {}

    static boolean isBackup(String name) {
        return FULL.matcher(name).matches() || SEGMENT.matcher(name).matches();
    }

    /** Returns null if it is not the legacy name of a full backup. */
    static @Nullable Full fullNamed(Path directory, String fileName) {
        Matcher name = FULL.matcher(fileName);
        if (!name.matches()) {
            return null;
        }
        OptionalLong line = name.group(4) == null
                ? OptionalLong.empty()
                : OptionalLong.of(Long.parseUnsignedLong(name.group(4), 16));
        String index = name.group(3) == null ? "0" : name.group(3);
        return Full.parse(directory.resolve(fileName), name.group(1), name.group(2), index, line, NO_TIMELINE);
    }

    /** Returns null if it is not the legacy name of a segment. */
    static @Nullable Segment segmentNamed(Path directory, String fileName) {
        Matcher name = SEGMENT.matcher(fileName);
        if (!name.matches()) {
            return null;
        }
        long line = Long.parseUnsignedLong(name.group(2), 16);
        Path file = directory.resolve(fileName);
        return Segment.parse(file, name.group(1), line, NO_TIMELINE, name.group(3), name.group(4), null);
    }

    /** The legacy files of a catalog. */
    static Catalog files(Catalog catalog) {
        return catalog.timelines(timeline -> timeline == NO_TIMELINE);
    }

    /** The files of a catalog that name a timeline. */
    public static Catalog otherFiles(Catalog catalog) {
        return catalog.timelines(timeline -> timeline != NO_TIMELINE);
    }

    /** The files of one line in a branch. An operator may name a line in place of a branch. */
    public static Catalog line(Branch branch, long line) {
        return files(branch.files()).lines(OptionalLong.of(line)::equals);
    }

    /** The ID that stands in for the timeline of a directory's legacy files: the last ID in its name. */
    static long timelineOf(BackupDirectory directory) {
        String name = directory.name();
        return BackupDirectory.isBootstrapDirectory(name)
                ? Long.parseUnsignedLong(name.substring(name.length() - 16), 16)
                : name.hashCode();
    }

    /** The name of the directory that a cluster has used before it had a bootstrap ID. */
    public static String directoryOf(long cluster) {
        return BackupLink.directoryOf(cluster);
    }

    /** The name with which an operator selects only this directory. */
    public static String selectorOf(String directory) {
        return BackupDirectory.isClusterId(directory) ? directory + NO_BOOTSTRAP_ID : directory;
    }

    /** The inverse of {@link #selectorOf}. No bootstrap has the ID 0, so other names are returned as they are. */
    public static String selectedBy(String selector) {
        return selector.replaceFirst(NO_BOOTSTRAP_ID + "$", "");
    }
}
