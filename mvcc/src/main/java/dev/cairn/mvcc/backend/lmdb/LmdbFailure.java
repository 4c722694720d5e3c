package dev.cairn.mvcc.backend.lmdb;

import dev.cairn.mvcc.backend.BackendException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import jnr.constants.platform.Errno;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;

/** Translates LMDB's errors. Stateless. */
final class LmdbFailure {
    /** The disk counts as full if it has less free space than this after a failed write. LMDB writes more at once. */
    private static final long LEFT_BYTES_MAX = 1 << 20;

    private LmdbFailure() {}

    /**
     * Describes a failed write to a file. On a full disk, the kernel writes as much as fits. LMDB reports that as an
     * input/output error; only the next write fails for lack of space.
     */
    static BackendException whileWriting(String what, Path file, LmdbException failure) {
        Errno reason = reason(failure);
        if (reason != Errno.ENOSPC && !(reason == Errno.EIO && isFull(file))) {
            return new BackendException(what + ": " + failure.getMessage(), failure);
        }
        FileSystemException full = new FileSystemException(file.toString(), null, "no space left on device");
        full.addSuppressed(failure);
        return new BackendException(what + ": no space left on device", full);
    }

    /** Whether LMDB has found pages that it cannot have written. */
    static boolean isDamage(Throwable failure) {
        return failure instanceof DamagedPagesException
                || failure instanceof LmdbNativeException.PageCorruptedException
                || failure instanceof LmdbNativeException.PageNotFoundException
                || failure instanceof LmdbNativeException.PageFullException
                || failure instanceof Env.FileInvalidException
                || failure instanceof Dbi.IncompatibleException
                || failure instanceof Cursor.FullException;
    }

    /** Whether the map is larger than the process, the system or the file system allows. */
    static boolean isMapRefused(LmdbException failure) {
        return switch (reason(failure)) {
            case ENOMEM, EINVAL, EFBIG, EOVERFLOW -> true;
            default -> false;
        };
    }

    /** The system's error code; {@code __UNKNOWN_CONSTANT__} if the error does not come from the system. */
    private static Errno reason(LmdbException failure) {
        return failure instanceof LmdbNativeException told
                ? Errno.valueOf(told.resultCode())
                : Errno.__UNKNOWN_CONSTANT__;
    }

    private static boolean isFull(Path file) {
        Path there = file;
        while (!Files.exists(there) && there.getParent() != null) {
            // The file was moved. Go up to an existing directory; it is on the same file system as the new location.
            there = there.getParent();
        }
        try {
            return Files.getFileStore(there).getUsableSpace() < LEFT_BYTES_MAX;
        } catch (IOException e) {
            return false;
        }
    }
}
