package dev.cairn.mvcc.compression;

import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the native library at its first use, so that a store without long values does not need it. Thread-safe. */
public final class ZstdLibrary {
    private static final Logger LOG = LoggerFactory.getLogger(ZstdLibrary.class);
    private static final boolean LOADED = load();

    private ZstdLibrary() {}

    /** If the library cannot be loaded, the first call logs the reason. */
    public static boolean isAvailable() {
        return LOADED;
    }

    /** In place of a catch clause, for which the JVM needs the library's jar even if nothing is ever compressed. */
    static void rethrowUnlessRefusal(RuntimeException failure) {
        if (!(failure instanceof ZstdException)) {
            throw failure;
        }
    }

    private static boolean load() {
        try {
            Native.load();
            return true;
        } catch (LinkageError e) {
            LOG.atWarn()
                    .setMessage("cannot load the native library of Zstandard; values are not compressed. Set"
                            + " -Djava.io.tmpdir to a writable directory that is not mounted with noexec, or"
                            + " -DZstdNativePath to the library")
                    .setCause(e)
                    .log();
            return false;
        }
    }
}
