package dev.cairn.backup.writer;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Position;
import dev.cairn.files.RegularFiles;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which a member keeps its {@link Timelines}. Confined to one thread at a time.
 *
 * <p>A new bootstrap must not inherit the timelines of the old one. So the file is in the WAL directory, and is removed
 * whenever the WAL is replaced. It also names the ID of the data directory, and is ignored after
 * {@code --force-new-cluster} has changed that ID.
 *
 * <pre>
 * directory &lt;hex&gt;
 * &lt;term&gt; &lt;ID in hex&gt; &lt;last index&gt; &lt;last revision&gt;     for each timeline
 * crc32c &lt;hex, of the lines above&gt;
 * </pre>
 */
final class TimelineFile {
    private static final Logger LOG = LoggerFactory.getLogger(TimelineFile.class);
    private static final Pattern LINE = Pattern.compile("\n(\\d{1,18}) ([0-9a-f]{16}) (\\d{1,19}) (\\d{1,19})(?=\n)");

    /** A longer file is damaged. */
    private static final int BYTES_MAX = 1 << 16;

    private final Path file;
    private final long directoryId;

    TimelineFile(Path log, long directoryId) {
        this.file = log.resolve("backup-timelines");
        this.directoryId = directoryId;
    }

    /**
     * Returns an empty list if the file is missing, is unreadable or belongs to another data directory. The member then
     * learns the timelines from its peers.
     */
    List<Timeline> read() {
        try {
            if (!Files.exists(file) || Files.size(file) > BYTES_MAX) {
                return List.of();
            }
            String text = Files.readString(file, StandardCharsets.ISO_8859_1);
            List<Timeline> found = LINE.matcher(text)
                    .results()
                    .map(line -> new Timeline(
                            Long.parseLong(line.group(1)),
                            Long.parseUnsignedLong(line.group(2), 16),
                            new Position(Long.parseUnsignedLong(line.group(3)), Long.parseUnsignedLong(line.group(4)))))
                    .toList();
            return text.equals(text(found)) ? found : List.of();
        } catch (IOException e) {
            logFailure("failed to read the timelines of backups", e);
            return List.of();
        }
    }

    /** Returns whether the timelines are now durable. A failure is only logged, because it must not stop the member. */
    boolean write(Collection<Timeline> timelines) {
        try {
            RegularFiles.replace(file, text(timelines).getBytes(StandardCharsets.ISO_8859_1));
            return true;
        } catch (IOException e) {
            logFailure("failed to store the timelines of backups", e);
            return false;
        }
    }

    private void logFailure(String message, IOException cause) {
        LOG.atWarn()
                .setMessage(message)
                .addKeyValue("path", file)
                .addKeyValue("error", GoErrors.text(cause))
                .log();
    }

    private String text(Collection<Timeline> timelines) {
        StringBuilder lines = new StringBuilder("directory " + BackupDirectory.hex(directoryId) + '\n');
        for (Timeline each : timelines) {
            lines.append(each.term() + " " + BackupDirectory.hex(each.id()) + ' '
                    + each.end().index() + ' ' + each.end().revision() + '\n');
        }
        CRC32C crc = new CRC32C();
        crc.update(lines.toString().getBytes(StandardCharsets.ISO_8859_1));
        return lines + "crc32c " + Long.toHexString(crc.getValue()) + '\n';
    }
}
