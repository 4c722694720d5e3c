package dev.cairn.storage.directory;

import dev.cairn.files.Directories;
import dev.cairn.files.RegularFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Says that the backups of a bootstrap follow those in another directory. It is the name of an empty file among the
 * segments, so a listing shows it. Links decide which directories a path selects. They never choose between two
 * clusters, and never decide what is removed. Immutable.
 *
 * <pre>
 * continues-DIRECTORY
 * restored-DIRECTORY-MILLIS-REVISION
 * forced-DIRECTORY-MILLIS-REVISION
 * listed-ID
 * </pre>
 *
 * @param time when the new cluster was made; {@link Instant#MIN} unless the link {@link #isToPredecessor}
 * @param revision that of the new cluster at that time; 0 unless the link {@link #isToPredecessor}
 */
public record BackupLink(Kind kind, String directory, Instant time, long revision) {
    /** How a bootstrap relates to the cluster of the other directory. */
    public enum Kind {
        /** It is that cluster, which wrote there before it had its present bootstrap ID. */
        CONTINUES,
        /** It was made from that cluster's data, and may be a clone. */
        RESTORED,
        /** Like {@link #RESTORED}. Earlier releases wrote it after {@code --force-new-cluster}. */
        FORCED,
        /**
         * It runs at the peer URLs and with the token from which this member ID follows, which stands in place of a
         * directory. Its own IDs may be others, after it has grown, or has been repaired or restored.
         */
        LISTED
    }

    /** Lies beside the log of a member, so whatever replaces the log removes it. It contains the name of one link. */
    private static final String FILE = "backup-link";

    private static final int FILE_BYTES_MAX = 128;
    private static final String DIRECTORY = "([0-9a-f]{16}(?:-[0-9a-f]{16})?)";
    private static final Pattern NAME = Pattern.compile("continues-" + DIRECTORY + "|(restored|forced)-" + DIRECTORY
            + "-(\\d{1,15})-(\\d{1,18})|listed-([0-9a-f]{16})");

    /** The name of the directory with the backups of a bootstrap. */
    public static String directoryOf(long cluster, long bootstrapId) {
        return String.format("%016x-%016x", cluster, bootstrapId);
    }

    /** The name of the directory that a cluster without a bootstrap ID has written. */
    public static String directoryOf(long cluster) {
        return String.format("%016x", cluster);
    }

    public static BackupLink continues(String directory) {
        return new BackupLink(Kind.CONTINUES, directory, Instant.MIN, 0);
    }

    /** @param initialId the ID that a member of {@code --initial-cluster} would have in a new cluster */
    public static BackupLink listed(long initialId) {
        return new BackupLink(Kind.LISTED, directoryOf(initialId), Instant.MIN, 0);
    }

    /** Returns null for any other name. */
    public static @Nullable BackupLink parse(String name) {
        Matcher parts = NAME.matcher(name);
        if (!parts.matches()) {
            return null;
        }
        if (parts.group(6) != null) {
            return listed(Long.parseUnsignedLong(parts.group(6), 16));
        }
        return parts.group(1) != null
                ? continues(parts.group(1))
                : new BackupLink(
                        Kind.valueOf(parts.group(2).toUpperCase(Locale.ROOT)),
                        parts.group(3),
                        Instant.ofEpochMilli(Long.parseLong(parts.group(4))),
                        Long.parseLong(parts.group(5)));
    }

    /** Whether the other directory is that of an earlier cluster. */
    public boolean isToPredecessor() {
        return kind == Kind.RESTORED || kind == Kind.FORCED;
    }

    public String name() {
        String name = kind.name().toLowerCase(Locale.ROOT) + '-' + directory;
        return isToPredecessor() ? name + '-' + time.toEpochMilli() + '-' + revision : name;
    }

    /** The link that a member keeps in the directory of its log; null if there is none, or if it is damaged. */
    public static @Nullable BackupLink load(Path log) throws IOException {
        Path file = log.resolve(FILE);
        return Files.exists(file) && Files.size(file) <= FILE_BYTES_MAX
                ? parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip())
                : null;
    }

    /** Keeps this link in the directory of a log, durably. */
    public void store(Path log) throws IOException {
        RegularFiles.sync(Files.writeString(log.resolve(FILE), name() + '\n'));
        Directories.sync(log);
    }
}
