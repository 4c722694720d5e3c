package dev.cairn.wal;

import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;

/**
 * Removes a torn tail from a log. Stateless; the log must not be open.
 *
 * <p>A crash may leave part of the last batch on the disk. This batch was never reported as durable, so it can be
 * removed. Before that, the segment is copied to {@code <name>.broken}. Any other error is not repaired but thrown as
 * {@link WalException.Damaged}.
 */
public final class WalRepair {
    private WalRepair() {}

    /** Truncates the log after its last complete record. Returns false if the log is not torn. */
    public static boolean repair(Path directory) throws IOException {
        List<WalSegmentName> segments = WalDirectory.segments(directory);
        if (segments.isEmpty()) {
            throw new WalException.NotFound("no log in " + directory);
        }
        Path file = directory.resolve(segments.getLast().fileName());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            if (!SegmentFile.lock(channel)) {
                throw new WalException.Locked(file);
            }
            long end = tornAt(file, channel);
            if (end < 0) {
                return false;
            }
            keep(file, channel);
            channel.truncate(end);
            channel.force(true);
            return true;
        }
    }

    /** The offset at which the segment is torn; negative if it is complete. */
    private static long tornAt(Path file, FileChannel channel) throws IOException {
        SegmentScan scan = new SegmentScan(file, channel, new ChainedCrc(), true, true);
        try {
            while (scan.next()) {
                // Only the position of the end matters here.
            }
            return -1;
        } catch (WalException.Torn e) {
            return e.offset();
        }
    }

    /** Copies the file through the open channel: opening it again and closing it would release the lock. */
    private static void keep(Path file, FileChannel channel) throws IOException {
        Path copy = file.resolveSibling(file.getFileName() + WalFormat.BROKEN_SUFFIX);
        Files.deleteIfExists(copy);
        try (FileChannel target =
                WalFiles.REAL.open(copy, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE))) {
            for (long at = 0; at < channel.size(); ) {
                at += channel.transferTo(at, channel.size() - at, target);
            }
            target.force(true);
        }
        Directories.syncParent(file);
    }
}
