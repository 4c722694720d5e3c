package dev.cairn.mvcc.backend.lmdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Preallocates LMDB's lock file, a memory-mapped file that contains the reader table. LMDB only sets the file's length.
 * Disk space is allocated when a reader first touches a page, and if the disk is full then, a signal kills the process.
 * Therefore the space is allocated in advance by writing zeros.
 */
final class LockFile {
    static final String NAME = "lock.mdb";

    /**
     * The size for {@link LmdbEnvironment#READER_SLOTS}: 192 bytes for the header and the first slot, and 64 bytes for
     * each further slot.
     */
    private static final int BYTES = 8192;

    private static final FileAttribute<?> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

    private LockFile() {}

    /**
     * Allocates the space. The environment in the directory must not be open in this process, because closing the file
     * here would release its locks.
     *
     * @throws IOException when there is no space
     */
    static void allocate(Path directory) throws IOException {
        Set<StandardOpenOption> options = Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try (FileChannel channel = FileChannel.open(directory.resolve(NAME), options, OWNER_ONLY);
                FileLock alone = channel.tryLock(0, 1, false)) {
            if (alone == null) {
                // Another process has the environment open and uses the content of the file.
                return;
            }
            // The first process that opens an environment rewrites the header and treats all reader slots as free.
            ByteBuffer zeros = ByteBuffer.allocate(BYTES);
            while (zeros.hasRemaining()) {
                channel.write(zeros, zeros.position());
            }
        }
    }
}
