package dev.cairn.supervisor.files;

import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.RegularFiles;
import dev.cairn.files.RetiredFile;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.guard.DirectoryIdFile;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.guard.ForceMarker;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairFormat;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.wal.WalDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a repair. Used by one thread at a time, which holds the lock of the data directory. Every change is
 * durable when its method returns. The class is not final, because the simulation overrides some methods.
 *
 * <pre>
 * &lt;data-dir&gt;/member/
 *     repair.json        the {@link RepairRecord}
 *     set-aside/         what member/ contained before the latest repair
 *         contained      exists if those files are a copy of this cluster's history; only then may they be deleted
 *     set-aside.&lt;id&gt;/    such files of an earlier repair without that proof
 * &lt;wal-dir&gt;.set-aside/    the log before the latest repair, if it is kept elsewhere
 * </pre>
 *
 * <p>Files are only renamed within their file system, so setting them aside needs neither time nor space.
 */
public class RepairFiles {
    private static final Logger LOG = LoggerFactory.getLogger(RepairFiles.class);
    private static final String RECORD = "repair.json";
    private static final String SET_ASIDE = "set-aside";
    private static final String CONTAINED = "contained";

    /**
     * The entries that are not set aside. They include the files that etcdutl recover has kept, which are the only copy
     * of an earlier cluster.
     */
    private static final String STAYING = "lock|repair\\.json|set-aside.*|before-recover-.*|lost\\+found";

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

    /** Returns {@link RepairRecord#NONE} if there is no readable record. */
    public RepairRecord load() throws IOException {
        Path file = member.resolve(RECORD);
        if (!Files.exists(file)) {
            return RepairRecord.NONE;
        }
        byte[] bytes = Files.readAllBytes(file);
        try {
            return RepairFormat.record(bytes);
        } catch (IOException e) {
            LOG.warn("repair: ignoring the damaged record {}: {}", file, e.getMessage());
            return RepairRecord.NONE;
        }
    }

    public void save(RepairRecord record) throws IOException {
        RegularFiles.replace(member.resolve(RECORD), RepairFormat.encode(record));
    }

    /** The directory IDs in the WAL directory if the member has served from it; otherwise empty. */
    public String servedIds() throws IOException {
        return DirectoryIdFile.servedIds(wal);
    }

    @Nullable
    public DirectoryIds storedIds() throws IOException {
        return DirectoryIdFile.storedIds(wal);
    }

    /** Whether {@code --force-new-cluster} is set and has not acted yet. An empty directory has nothing to force. */
    public boolean isForceDue(ServerConfig config, RepairRecord record) throws IOException {
        boolean isReplaced = record.step() == RepairRecord.Step.SETTING_ASIDE
                || (record.step() == RepairRecord.Step.JOINING
                        && record.reason().cause() != RepairReason.Cause.REPLACED);
        return new ForceMarker(config, wal).isDue() && (isReplaced || WalDirectory.exists(wal));
    }

    /**
     * What tells one volume from another. It leaves out the IDs of peers, which a member still records while it stops.
     *
     * @param directoryId 0 if the directory has none
     */
    public record Volume(boolean isBlank, long directoryId) {}

    public Volume volume() throws IOException {
        DirectoryIds ids = storedIds();
        return new Volume(isBlank(), ids == null ? 0 : ids.directory());
    }

    public boolean isEmpty() throws IOException {
        return !WalDirectory.exists(wal) && list(member.resolve("lmdb")).isEmpty();
    }

    /** Whether there is nothing to set aside. */
    public boolean isBlank() throws IOException {
        return isEmpty() && list(member.resolve("snap")).isEmpty();
    }

    /**
     * Why the files could not be set aside; null if they could. A rename cannot cross a mount point, so this tries to
     * rename a probe file out of each directory.
     */
    @Nullable
    public Refusal moveRefusal() {
        for (Path directory : List.of(wal, member.resolve("lmdb"), member.resolve("snap"))) {
            Path probe = directory.resolve("repair.tmp");
            Path beside = directory.resolveSibling("repair.tmp");
            try {
                if (Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
                    try {
                        Files.move(Files.write(probe, new byte[0]), beside, StandardCopyOption.ATOMIC_MOVE);
                        Files.delete(beside);
                    } finally {
                        Files.deleteIfExists(probe);
                    }
                } else if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
                    return Obstacle.DIRECTORY_IS_LINK.with(directory);
                }
            } catch (IOException e) {
                return Obstacle.DIRECTORY_IS_FIXED.with(directory, GoErrors.text(e));
            }
        }
        return null;
    }

    /**
     * Like {@link #moveRefusal}, for a member that still serves. It also requires room for a snapshot and a new store.
     */
    @Nullable
    public Refusal stopRefusal(long snapshotBytes) throws IOException {
        long bytes = snapshotBytes + bytes(member.resolve("lmdb")) + SPARE_BYTES;
        return freeBytes() < bytes ? Obstacle.NO_DISK_SPACE.with(bytes) : moveRefusal();
    }

    /** Deletes what an earlier repair has set aside, or renames it if it may be the only copy. */
    void clearSetAside(long newId) throws IOException {
        boolean contained = Files.exists(aside.resolve(CONTAINED));
        for (Path old : List.of(walAside, aside)) {
            if (contained) {
                delete(old);
            } else if (Files.exists(old)) {
                Files.move(old, old.resolveSibling(old.getFileName() + "." + MemberIdentity.hex(newId)));
                Directories.syncParent(old);
            }
        }
    }

    /** Moves the log and the store out of the way. A second call completes one that was interrupted. */
    public void setAside(boolean contained) throws IOException {
        Files.createDirectories(aside);
        Directories.sync(member);
        for (Path entry : list(member)) {
            if (!entry.getFileName().toString().matches(STAYING)) {
                move(entry, aside.resolve(entry.getFileName().toString()));
            }
        }
        if (contained) {
            Files.write(aside.resolve(CONTAINED), new byte[0]);
        }
        Directories.sync(aside);
        Directories.sync(member);
        if (Files.exists(wal)) {
            move(wal, walAside);
            Directories.syncParent(wal);
        }
    }

    /**
     * Moves one entry. If the target exists, the entry was already moved before a crash. The source is then only an
     * empty directory that a later start has created, and is deleted.
     */
    private static void move(Path source, Path target) throws IOException {
        FailPoint.REPAIR_BEFORE_SET_ASIDE.hit();
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            delete(source);
        } else {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /**
     * Deletes the store that was set aside, if it is deletable and the disk has no room for two more of its size.
     * Receiving a store needs that much room, and so does a later defragmentation. The old WAL is kept.
     */
    void makeRoom() throws IOException {
        Path store = aside.resolve("lmdb");
        if (!Files.isDirectory(store) || !Files.exists(aside.resolve(CONTAINED))) {
            return;
        }
        if (freeBytes() < 2 * bytes(store) + SPARE_BYTES) {
            LOG.warn("repair: deleting the store that was set aside in {}; the disk is short of space", store);
            delete(aside.resolve("snap"));
            delete(store);
            RetiredFile.finishAll();
        }
    }

    protected long freeBytes() throws IOException {
        return Files.getFileStore(member).getUsableSpace();
    }

    private static long bytes(Path directory) throws IOException {
        long bytes = 0;
        for (Path file : list(directory)) {
            try {
                bytes += Files.size(file);
            } catch (NoSuchFileException e) {
                // A temporary file of a defragmentation or an import is gone.
            }
        }
        return bytes;
    }

    /** Deletes a partial new store, left by a crash before the new WAL was created. Only for the step JOINING. */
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
            Directories.syncParent(path);
        } else if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
            RetiredFile.deleteIfExists(path);
        } else {
            Files.deleteIfExists(path);
        }
    }

    private static List<Path> list(Path directory) throws IOException {
        return Files.isDirectory(directory) ? Directories.list(directory) : List.of();
    }
}
