package dev.cairn.mvcc.backend.lmdb;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import jnr.ffi.LibraryLoader;
import jnr.ffi.Platform;
import jnr.ffi.Pointer;
import jnr.ffi.types.off_t;
import jnr.ffi.types.size_t;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves LMDB's reader table from its lock file to anonymous memory. Every read transaction writes to the table, and a
 * write to a mapped file waits while its file system is frozen or its page is written back. The table keeps its address
 * and content, so LMDB protects the pages of readers as before. See
 * docs/internals/decisions/0002-store-layout.md#the-reader-table.
 *
 * <p>Linux only. Elsewhere the table stays in the file, which is just as safe. Stateless.
 */
final class ReaderTable {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderTable.class);

    /** The constants of Linux, on the processors of {@link #isSupported}. */
    private static final int PROT_READ_WRITE = 0x3;

    private static final int MAP_PRIVATE_FIXED_ANONYMOUS = 0x2 | 0x10 | 0x20;

    /** The function of the C library that is needed. */
    public interface Calls {
        /** Declared with pointers: JNR's stubs for functions of six integers pass a wrong last argument. */
        Pointer mmap(Pointer address, @size_t long length, int protection, int flags, int file, @off_t long offset);
    }

    private static final class Native {
        static final @Nullable Calls CALLS = load();

        private static @Nullable Calls load() {
            try {
                return LibraryLoader.create(Calls.class).failImmediately().load("c");
            } catch (LinkageError | RuntimeException e) {
                return null;
            }
        }
    }

    private ReaderTable() {}

    private static boolean isSupported() {
        Platform platform = Platform.getNativePlatform();
        return platform.getOS() == Platform.OS.LINUX
                && (platform.getCPU() == Platform.CPU.X86_64 || platform.getCPU() == Platform.CPU.AARCH64);
    }

    /** Loads the native function, unless that has been done. Returns null if it is not available. */
    static @Nullable Calls load() {
        return isSupported() ? Native.CALLS : null;
    }

    /**
     * Returns whether the table was moved. No other process may have the environment open from now on, and no other
     * thread may use it during the call. LMDB frees the memory when it closes the environment.
     *
     * @throws IOException when there is no memory
     */
    static boolean moveToMemory(Path lockFile) throws IOException {
        if (!isSupported()) {
            return false;
        }
        Calls calls = load();
        List<MappedPages.Range> maps = MappedPages.Range.of(lockFile);
        if (calls == null || maps.size() != 1) {
            warn(lockFile, calls == null ? "cannot load mmap" : "not found in /proc/self/maps");
            return false;
        }
        MappedPages.Range map = maps.getFirst();
        Pointer table = Pointer.wrap(jnr.ffi.Runtime.getSystemRuntime(), map.start());
        byte[] content = new byte[Math.toIntExact(map.bytes())];
        table.get(0, content, 0, content.length);
        Pointer moved = calls.mmap(table, map.bytes(), PROT_READ_WRITE, MAP_PRIVATE_FIXED_ANONYMOUS, -1, 0);
        if (moved != null && moved.address() == map.start()) {
            table.put(0, content, 0, content.length);
            return true;
        }
        // A failed call may have removed the old map.
        if (!MappedPages.Range.of(lockFile).equals(maps)) {
            throw new IOException("cannot allocate memory for the reader table");
        }
        warn(lockFile, "mmap failed");
        return false;
    }

    private static void warn(Path lockFile, String reason) {
        LOG.atWarn()
                .setMessage("the reader table stays on disk; reads will wait while its file system is frozen")
                .addKeyValue("path", lockFile)
                .addKeyValue("reason", reason)
                .log();
    }
}
