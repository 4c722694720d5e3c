package dev.cairn.wal;

import dev.cairn.files.Directories;
import dev.cairn.files.FileFailures;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/** Opens the files of segments. Tests provide an implementation whose channels fail. */
interface WalFiles {
    /** Uses the real file system. */
    WalFiles REAL = (file, options) -> FileChannel.open(
            file, options, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));

    /** Opens a file. A new file can be read and written only by its owner. */
    FileChannel open(Path file, Set<? extends OpenOption> options) throws IOException;

    /** Creates a directory and its parents. Only their owner can access them. */
    static void createDirectories(Path directory) throws IOException {
        Files.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /** Makes the name of a file or directory durable. */
    static void syncParent(Path file) throws IOException {
        Directories.sync(Objects.requireNonNull(file.toAbsolutePath().getParent(), "file has no parent directory"));
    }

    /** Renames a directory durably. The target must be missing or an empty directory. */
    static void replaceEmptyDirectory(Path source, Path target) throws IOException {
        try {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException e) {
            throw new IOException(
                    "cannot create the write-ahead log: " + target + ": " + FileFailures.reason(e)
                            + "; if that is a mount point, set --wal-dir to a directory inside it",
                    e);
        }
        syncParent(target);
    }

    /** Deletes a directory that contains only files. Does nothing if there is no such directory. */
    static void deleteFlatDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Files.delete(file);
            }
        }
        Files.delete(directory);
    }
}
