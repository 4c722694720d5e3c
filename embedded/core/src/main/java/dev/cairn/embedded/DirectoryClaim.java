package dev.cairn.embedded;

import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import dev.cairn.gotext.GoErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/** The exclusive use of a data directory within this JVM. Thread-safe. */
final class DirectoryClaim implements AutoCloseable {
    /** File locks cannot tell this: a process that tries its own lock a second time loses it. */
    private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final AtomicBoolean held = new AtomicBoolean(true);

    /** @throws EmbeddedEtcdException if the directory is in use, or if this JVM cannot run LMDB */
    DirectoryClaim(Path given) {
        Platform.checkLmdb();
        try {
            if (!Files.isDirectory(given)) {
                Directories.createPrivate(given);
            }
            directory = given.toRealPath();
        } catch (IOException e) {
            throw new EmbeddedEtcdException("cannot access data directory: " + GoErrors.text(e), e);
        }
        if (!CLAIMED.add(directory)) {
            throw new EmbeddedEtcdException(given + " is in use by another EmbeddedEtcd or EtcdNode; close it first");
        }
    }

    @Override
    public void close() {
        RetiredFile.finishAll();
        if (held.getAndSet(false)) {
            CLAIMED.remove(directory);
        }
    }
}
