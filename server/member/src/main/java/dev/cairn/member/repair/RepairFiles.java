package dev.cairn.member.repair;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a repair. Used by one thread at a time, which holds the lock of the data directory.
 *
 * <pre>
 * &lt;data-dir&gt;/member/
 *     repair.json        the {@link RepairRecord}
 *     set-aside/         what member/ contained before the latest repair
 * &lt;wal-dir&gt;.set-aside/    the log before the latest repair, if it is kept elsewhere
 * </pre>
 *
 * <p>Files are only renamed within their file system, so setting them aside needs neither time nor space.
 */
public final class RepairFiles implements RepairStorage {
    private static final Logger LOG = LoggerFactory.getLogger(RepairFiles.class);
    private static final String RECORD = "repair.json";
    private static final String SET_ASIDE = "set-aside";
    private static final Set<String> STAYING = Set.of("lock", RECORD, SET_ASIDE);

    /** Room for a few log segments. */
    private static final long SPARE_BYTES = 256L << 20;

    private final Path member;
    private final Path wal;
    private final Path aside;
    private final Path walAside;

    public RepairFiles(Path memberDir, Path walDir) {
        member = memberDir;
        wal = walDir;
        aside = memberDir.resolve(SET_ASIDE);
        walAside = walDir.resolveSibling(walDir.getFileName() + "." + SET_ASIDE);
    }

    @Override
    public RepairRecord load() throws IOException {
        Path file = member.resolve(RECORD);
        if (!Files.exists(file)) {
            return RepairRecord.NONE;
        }
        byte[] bytes = Files.readAllBytes(file);
        try {
            return RepairFormat.record(bytes);
        } catch (IOException e) {
            LOG.atWarn()
                    .setMessage("repair: ignoring a damaged record")
                    .addKeyValue("path", file)
                    .addKeyValue("error", e.getMessage())
                    .log();
            return RepairRecord.NONE;
        }
    }

    @Override
    public void save(RepairRecord record) throws IOException {
        Path temporary = member.resolve(RECORD + ".tmp");
        try (FileChannel file = FileChannel.open(
                temporary, StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING)) {
            ByteBuffer bytes = ByteBuffer.wrap(RepairFormat.encode(record));
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.force(true);
        }
        Files.move(temporary, member.resolve(RECORD), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(member);
    }

    @Override
    public void deleteSetAside() throws IOException {
        delete(aside);
        delete(walAside);
    }

    @Override
    public void setAside() throws IOException {
        Files.createDirectories(aside);
        Directories.sync(member);
        for (Path entry : list(member)) {
            String name = entry.getFileName().toString();
            // What etcdutl recover has kept is the only copy of an earlier cluster.
            if (!STAYING.contains(name) && !name.startsWith("before-recover-")) {
                move(entry, aside.resolve(name));
            }
        }
        Directories.sync(aside);
        Directories.sync(member);
        if (Files.exists(wal)) {
            move(wal, walAside);
            syncParent(wal);
        }
    }

    /** If the target exists, it was moved before a crash, and the start after it has created an empty directory. */
    private static void move(Path source, Path target) throws IOException {
        FailPoint.REPAIR_BEFORE_SET_ASIDE.hit();
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            delete(source);
        } else {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /**
     * Deletes the store that was set aside if the disk has no room for two more of its size: a store that is received
     * needs that much, and so does a later defragmentation. The log stays. Only for a member that has its new ID, which
     * proves that a quorum holds the data.
     */
    public void makeRoom() throws IOException {
        Path store = aside.resolve("lmdb");
        if (!Files.isDirectory(store)) {
            return;
        }
        long bytes = 0;
        for (Path file : list(store)) {
            bytes += Files.size(file);
        }
        long freeBytes = Files.getFileStore(member).getUsableSpace();
        if (freeBytes < 2 * bytes + SPARE_BYTES) {
            LOG.atWarn()
                    .setMessage("repair: deleting the store that was set aside; the disk is short of space")
                    .addKeyValue("path", store)
                    .addKeyValue("size-bytes", bytes)
                    .addKeyValue("free-bytes", freeBytes)
                    .log();
            delete(aside.resolve("snap"));
            delete(store);
            RetiredFile.finishAll();
        }
    }

    /** Deletes what a crash has left of the new store before there was a new log. Only for the step JOINING. */
    public void deleteNewStore(Path store) throws IOException {
        for (Path file : list(store)) {
            delete(file);
        }
    }

    private static void delete(Path path) throws IOException {
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path entry : list(path)) {
                delete(entry);
            }
            Files.delete(path);
            syncParent(path);
        } else if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
            RetiredFile.deleteIfExists(path);
        } else {
            Files.deleteIfExists(path);
        }
    }

    private static void syncParent(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        if (parent != null) {
            Directories.sync(parent);
        }
    }

    private static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }
}
