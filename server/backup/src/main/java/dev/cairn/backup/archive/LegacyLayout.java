package dev.cairn.backup.archive;

import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import java.nio.file.Path;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the names that earlier releases gave to backups, which are still read and never written. The results are the
 * same records as for today's names. Stateless.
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
final class LegacyLayout {
    private static final Pattern FULL =
            Pattern.compile("(\\d{8}T\\d{6}Z)-(\\d{19})(?:-(\\d{19}))?(?:-([0-9a-f]{16}))?\\.db");
    private static final Pattern SEGMENT = Pattern.compile("(\\d{19})-([0-9a-f]{16})-([0-9a-f]{16})-(\\d{1,18})\\.log");

    private LegacyLayout() {}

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
        return Full.parse(
                directory.resolve(fileName), name.group(1), name.group(2), index, line, BackupDirectory.NO_TIMELINE);
    }

    /** Returns null if it is not the legacy name of a segment. */
    static @Nullable Segment segmentNamed(Path directory, String fileName) {
        Matcher name = SEGMENT.matcher(fileName);
        if (!name.matches()) {
            return null;
        }
        long line = Long.parseUnsignedLong(name.group(2), 16);
        Path file = directory.resolve(fileName);
        return Segment.parse(
                file, name.group(1), line, BackupDirectory.NO_TIMELINE, name.group(3), name.group(4), null);
    }
}
