package dev.cairn.mvcc.backend.lmdb;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import jnr.ffi.LibraryLoader;
import jnr.ffi.types.off_t;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reserves disk space after the last page of the data file. A commit writes new pages before it frees old ones, so on a
 * full disk even deletions and compactions, which make room, would fail. The reserved space allows them to succeed,
 * even after a restart. It does not change the length of the file.
 *
 * <p>Linux only. On other systems, and on file systems that cannot preallocate space, nothing is reserved. Confined to
 * the holder of the write transaction.
 */
final class SpareSpace {
    /** The step by which etcd's database file grows. */
    static final long BYTES = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SpareSpace.class);

    /** Loading the native functions must not delay the start of a member. */
    private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Constants of Linux. */
    private static final int WRITE_ONLY = 1;

    private static final int KEEP_SIZE = 1;

    /** The functions of the C library that are needed. */
    public interface Calls {
        int open(String path, int flags);

        int fallocate(int file, int mode, @off_t long offset, @off_t long bytes);

        int close(int file);
    }

    private static final class Native {
        static final @Nullable Calls CALLS = load();

        private static @Nullable Calls load() {
            try {
                return LibraryLoader.create(Calls.class).failImmediately().load("c");
            } catch (LinkageError | RuntimeException e) {
                LOG.atDebug()
                        .setMessage("cannot reserve disk space for the store")
                        .setCause(e)
                        .log();
                return null;
            }
        }
    }

    private final long openedNanos = System.nanoTime();
    private long end;

    /**
     * Called after a commit. Reserves more space once half of it is used. Failures because of a full disk are ignored;
     * a later commit tries again.
     */
    void committed(Path file, long usedBytes) {
        if (System.nanoTime() - openedNanos >= DELAY_NANOS) {
            keep(file, usedBytes);
        }
    }

    /** @param usedBytes the end of the last page */
    void keep(Path file, long usedBytes) {
        if (end - usedBytes >= BYTES / 2) {
            return;
        }
        Calls calls = Native.CALLS;
        int opened = calls == null ? -1 : calls.open(file.toString(), WRITE_ONLY);
        if (calls == null || opened < 0) {
            return;
        }
        // Space that was reserved earlier stays reserved and is not counted twice.
        if (calls.fallocate(opened, KEEP_SIZE, usedBytes, BYTES) == 0) {
            end = usedBytes + BYTES;
        }
        calls.close(opened);
    }
}
