package dev.cairn.wal;

import dev.cairn.files.Directories;
import dev.cairn.files.FileOwner;
import dev.cairn.files.RetiredFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/** Operations on the files of a log directory. Stateless. {@link #purge} may run concurrently with a writer. */
public final class WalDirectory {
    private WalDirectory() {}

    /** Whether the directory contains a log. As in etcd, this means that the member is restarting. */
    public static boolean exists(Path directory) throws IOException {
        return Files.isDirectory(directory) && !segments(directory).isEmpty();
    }

    /** Whether another process writes this log. Needs no permission to write. */
    public static boolean isInUse(Path directory) throws IOException {
        List<WalSegmentName> names = segments(directory);
        if (names.isEmpty()) {
            return false;
        }
        try (FileChannel last =
                FileChannel.open(directory.resolve(names.getLast().fileName()))) {
            return last.tryLock(0, Long.MAX_VALUE, true) == null;
        }
    }

    /**
     * Removes the oldest segments until {@code segmentsMax} are left, but none that is in use. May run on any thread,
     * concurrently with the writer.
     *
     * @param segmentsMax how many to keep; zero keeps all
     * @param firstHeldSequence at most {@link WalWriter#firstHeldSequence}. Segments from there on are not even
     *     opened, because closing them again would release the writer's lock
     * @return the removed files, oldest first
     */
    public static List<Path> purge(Path directory, int segmentsMax, long firstHeldSequence) throws IOException {
        List<Path> removed = new ArrayList<>();
        if (segmentsMax == 0) {
            return removed;
        }
        List<WalSegmentName> segments = segments(directory);
        for (WalSegmentName segment : segments.subList(0, Math.max(0, segments.size() - segmentsMax))) {
            if (segment.sequence() >= firstHeldSequence || !removeUnlessLocked(directory.resolve(segment.fileName()))) {
                break;
            }
            removed.add(directory.resolve(segment.fileName()));
        }
        return removed;
    }

    /**
     * The oldest segment to keep for the entries from an index on, as far as there is room.
     *
     * @param bytesMax the room for the segments from there on. They also take no more than is still free on the disk
     * @return its sequence; {@link Long#MAX_VALUE} if there is no room for all of them, or if the first is gone
     */
    public static long firstSequenceFor(Path directory, long index, long bytesMax) throws IOException {
        List<WalSegmentName> segments = segments(directory);
        boolean onDisk = directory.getFileSystem() == FileSystems.getDefault();
        long room = onDisk ? Math.min(bytesMax, directory.toFile().getUsableSpace()) : bytesMax;
        for (int i = segments.size() - 1; i >= 0; i--) {
            room -= Files.size(directory.resolve(segments.get(i).fileName()));
            if (room >= 0 && segments.get(i).firstIndex() <= index) {
                return segments.get(i).sequence();
            }
        }
        return Long.MAX_VALUE;
    }

    /** Makes sure that the directory of a new log exists durably, and holds nothing but an incomplete first segment. */
    static void prepare(Path directory, Path incomplete) throws IOException {
        if (Files.isDirectory(directory)) {
            for (Path file : Directories.list(directory)) {
                if (!file.equals(incomplete) && !file.endsWith(FileOwner.LOST_AND_FOUND)) {
                    throw new DirectoryNotEmptyException(directory.toString());
                }
            }
            if (!Files.isWritable(directory) && !Files.isSymbolicLink(directory)) {
                // Root may have created it. etcd replaces it too.
                try {
                    Files.delete(directory);
                } catch (FileSystemException e) {
                    throw new IOException(directory + " is not writable; give it to the user of the server", e);
                }
            }
        } else if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
            throw new NotDirectoryException(directory.toString());
        }
        if (!Files.isDirectory(directory)) {
            Directories.createPrivate(directory);
        }
        Directories.syncParent(directory);
    }

    /** All segments in order. */
    static List<WalSegmentName> segments(Path directory) throws IOException {
        return Directories.list(directory).stream()
                .flatMap(file -> WalSegmentName.parse(file).stream())
                .sorted()
                .toList();
    }

    /**
     * The segments that are needed to read the log after an index: the last one that can contain the entry at the
     * index, and all later ones.
     */
    static List<WalSegmentName> segmentsFrom(Path directory, long index) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw new WalException.NotFound("log directory " + directory + " does not exist");
        }
        List<WalSegmentName> all = segments(directory);
        int first = all.size() - 1;
        while (first >= 0 && all.get(first).firstIndex() > index) {
            first--;
        }
        if (first < 0) {
            throw new WalException.NotFound(
                    "log " + directory + " has no segment that starts at or before index " + index);
        }
        List<WalSegmentName> wanted = all.subList(first, all.size());
        for (int i = 1; i < wanted.size(); i++) {
            if (wanted.get(i).sequence() != wanted.get(i - 1).sequence() + 1) {
                throw new WalException.NotFound("log " + directory + " is missing a segment between "
                        + wanted.get(i - 1).fileName() + " and " + wanted.get(i).fileName());
            }
        }
        return wanted;
    }

    /** Removes segments that were prepared but never used. The caller must hold the lock of the log. */
    static void removeTemporaries(Path directory) throws IOException {
        for (Path file : Directories.list(directory)) {
            if (file.getFileName().toString().endsWith(WalFormat.TEMPORARY_SUFFIX)) {
                Files.delete(file);
            }
        }
    }

    private static boolean removeUnlessLocked(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            return SegmentFile.lock(channel) && RetiredFile.deleteIfExists(file);
        } catch (NoSuchFileException e) {
            // The file was removed concurrently.
            return false;
        }
    }
}
