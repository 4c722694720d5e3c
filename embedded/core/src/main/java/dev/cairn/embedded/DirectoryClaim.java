package dev.cairn.embedded;

import dev.cairn.files.FileFailures;
import dev.cairn.files.RetiredFile;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The exclusive use of a data directory within this JVM. Thread-safe. */
final class DirectoryClaim implements AutoCloseable {
    /** File locks cannot tell this: a process that tries its own lock a second time loses it. */
    private static final Set<Path> CLAIMED = ConcurrentHashMap.newKeySet();

    private static final List<String> OPENED_PACKAGES = List.of("java.nio", "sun.nio.ch");

    private final Path directory;

    /** @throws EmbeddedEtcdException if the directory is in use, or if this JVM cannot run LMDB */
    DirectoryClaim(Path given) {
        checkPlatform();
        try {
            directory = (Files.isDirectory(given) ? given : Files.createDirectories(given)).toRealPath();
        } catch (IOException e) {
            throw new EmbeddedEtcdException("cannot access data directory: " + FileFailures.text(e), e);
        }
        if (!CLAIMED.add(directory)) {
            throw new EmbeddedEtcdException(given + " is in use by another EmbeddedEtcd; close it first");
        }
    }

    private static void checkPlatform() {
        if (!FileSystems.getDefault().supportedFileAttributeViews().contains("posix")) {
            throw new EmbeddedEtcdException("dataDirectory() needs Linux or macOS; leave it out to run in memory");
        }
        Module own = DirectoryClaim.class.getModule();
        if (!OPENED_PACKAGES.stream().allMatch(name -> Object.class.getModule().isOpen(name, own))) {
            String target = own.isNamed() ? own.getName() : "ALL-UNNAMED";
            throw new EmbeddedEtcdException("dataDirectory() uses LMDB, which needs the JVM flags "
                    + OPENED_PACKAGES.stream()
                            .map(name -> "--add-opens=java.base/" + name + "=" + target)
                            .collect(Collectors.joining(" ")));
        }
    }

    @Override
    public void close() {
        RetiredFile.finishAll();
        CLAIMED.remove(directory);
    }
}
