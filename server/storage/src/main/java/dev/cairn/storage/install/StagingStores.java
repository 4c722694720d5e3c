package dev.cairn.storage.install;

import dev.cairn.files.Directories;
import dev.cairn.mvcc.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directories in which new stores are built: {@code member/lmdb/lmdb.<n>.tmp}. From there a rename can replace the
 * member's store, even if that has a volume of its own. Directories that exist at start are left over from a crash and
 * are removed. Thread-safe.
 */
final class StagingStores {
    private static final Logger LOG = LoggerFactory.getLogger(StagingStores.class);
    private static final String PREFIX = "lmdb.";
    private static final String SUFFIX = ".tmp";
    static final String DATA_FILE = "data.mdb";

    private final Path lmdb;
    private final Function<Path, StoreOptions> options;
    private final AtomicLong last = new AtomicLong();

    /**
     * @param lmdb the directory of the member's store
     * @param options returns the options of a store in the given directory
     */
    StagingStores(Path lmdb, Function<Path, StoreOptions> options) {
        this.lmdb = lmdb;
        this.options = options;
    }

    /** Creates a new, empty directory. */
    Path create() throws IOException {
        Path directory = lmdb.resolve(PREFIX + last.incrementAndGet() + SUFFIX);
        remove(directory);
        Directories.createPrivate(directory);
        return directory;
    }

    StoreOptions options(Path directory) {
        return options.apply(directory);
    }

    /** Removes all staging directories. Call at start, when none is in use. */
    void removeAll() throws IOException {
        // Older builds create them next to the store's directory.
        removeAllIn(lmdb.resolveSibling("."));
        if (Files.isDirectory(lmdb)) {
            removeAllIn(lmdb);
        }
    }

    private static void removeAllIn(Path parent) throws IOException {
        for (Path directory : Directories.list(parent)) {
            String name = directory.getFileName().toString();
            if (name.startsWith(PREFIX) && name.endsWith(SUFFIX)) {
                remove(directory);
            }
        }
    }

    /** Removes a directory with its files. It must not contain directories. */
    static void remove(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.deleteIfExists(file);
            }
        } catch (NoSuchFileException e) {
            return;
        }
        Files.deleteIfExists(directory);
    }

    /** As {@link #remove}, but leaves a directory that cannot be removed to the next start. */
    static void removeUnused(Path directory) {
        try {
            remove(directory);
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("failed to remove unused store")
                    .addKeyValue("path", directory)
                    .setCause(e)
                    .log();
        }
    }

    /**
     * Replaces a closed store, or none, with another closed and durable store. After a crash, the directory holds one
     * or the other.
     */
    static void move(Path from, Path to) throws IOException {
        Files.move(from.resolve(DATA_FILE), to.resolve(DATA_FILE), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(to);
        remove(from);
    }
}
