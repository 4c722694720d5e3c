package dev.cairn.storage.directory;

import dev.cairn.files.Directories;
import dev.cairn.files.FileOwner;
import dev.cairn.files.RegularFiles;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.install.StoreRecovery;
import dev.cairn.wal.EntrySink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's data directory, locked by this process.
 *
 * <pre>
 * &lt;data-dir&gt;/member/          0700
 *     lock                     locked while a server runs on the directory
 *     wal/                     the log, in etcd's format
 *         backup-link          which backups this cluster continues
 *         forced               exists if the last start had --force-new-cluster
 *         paired-&lt;id&gt;          the store has a file of the same name
 *         promote              exists if the member is to promote itself, after etcdutl member replace
 *         supersedes[.pending] which clusters a recovery has replaced by this one
 *         stood-down           exists if the member must not start; says why
 *     snap/                    Raft snapshots, in etcd's format; databases received with them
 *         db.taken-over        the imported database of an etcd that ran here before
 *     lmdb/                    the store
 *         lmdb.&lt;n&gt;.tmp/        a store that is being built; deleted after a crash
 *     recovering               exists while etcdutl recover exchanges the files
 *     before-recover-&lt;time&gt;/   the files that it has replaced
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {
    /** While this file exists in the member's directory, old and new files may be mixed there. */
    public static final String RECOVERING = "recovering";

    /** The new files of a restore in the member's directory, while they are written. */
    public static final String WRITTEN = "recover.tmp";

    /** The same files, until they are in place. */
    public static final String STAGED = "recovered";

    private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rwx------");
    private static final long LOCK_NOTICE_SECONDS = 10;
    private static final long LOCK_RETRY_MILLIS = 100;

    private final Path member;
    private final Path wal;
    private final FileChannel lockFile;
    private final FileLock lock;

    private DataDirectory(Path member, Path wal, FileChannel lockFile, FileLock lock) {
        this.member = member;
        this.wal = wal;
        this.lockFile = lockFile;
        this.lock = lock;
    }

    /**
     * Creates the directory if it does not exist, and waits without a time limit until no other process holds its lock.
     */
    public static DataDirectory open(Path dataDir, Path memberDir, Path walDir)
            throws StartException, InterruptedException {
        // This creates nothing first, because that restore needs an empty directory.
        if (Files.exists(RestoredDirectory.unfinished(memberDir)) && Files.notExists(memberDir)) {
            throw unfinishedRestore(RestoredDirectory.unfinished(memberDir));
        }
        try {
            createPrivate(dataDir);
            Path member = createPrivate(memberDir);
            createPrivate(member.resolve("snap"));
            createPrivate(member.resolve("lmdb"));
            FileChannel file = RegularFiles.openPrivate(
                    member.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            DataDirectory directory = new DataDirectory(member, walDir, file, await(file, member));
            if (Files.exists(member.resolve(RECOVERING))) {
                directory.close();
                throw new StartException("a recovery or restore of the data directory was interrupted; finish it with"
                        + " 'etcdutl recover --yes " + dataDir + "'; see " + Runbook.LOST_QUORUM.link());
            }
            if (hasUnfinishedFiles(member) && !directory.hasLog()) {
                directory.close();
                throw unfinishedRestore(member.resolve(Files.exists(member.resolve(WRITTEN)) ? WRITTEN : STAGED));
            }
            return directory;
        } catch (IOException e) {
            throw new StartException("cannot access data directory: " + GoErrors.text(e), e);
        }
    }

    /** Whether the member's directory has new files that a restore has not put in place. */
    public static boolean hasUnfinishedFiles(Path member) {
        return Files.exists(member.resolve(WRITTEN)) || Files.exists(member.resolve(STAGED));
    }

    private static StartException unfinishedRestore(Path files) {
        return new StartException("a restore of the data directory was not finished; repeat its command, or delete "
                + files + " to start without data");
    }

    /** Opens an existing directory. Fails if another process holds its lock. */
    public static DataDirectory openNow(Path dataDir, Path memberDir, Path walDir) throws StartException, IOException {
        FileChannel file =
                FileChannel.open(memberDir.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = RegularFiles.tryLock(file);
        if (lock == null) {
            file.close();
            throw new StartException(dataDir + " is in use by a server; stop it first");
        }
        return new DataDirectory(memberDir, walDir, file, lock);
    }

    public Path wal() {
        return wal;
    }

    public Path snap() {
        return member.resolve("snap");
    }

    public Path lmdb() {
        return member.resolve("lmdb");
    }

    /** The database of an etcd that ran here. */
    public Path etcdDatabase() {
        return snap().resolve("db");
    }

    public boolean hasLog() throws IOException {
        return Files.isDirectory(wal)
                && Directories.list(wal).stream()
                        .anyMatch(file -> file.toString().endsWith(".wal"));
    }

    /**
     * The server's refusal if the log is another member's. The store must not be open. An unreadable log or database
     * proves nothing, and a command that needs it reports that when it reads it.
     */
    Optional<String> foreignLog() {
        try {
            return Misfit.of(DirectoryFacts.read(wal, snap(), lmdb(), EntrySink.DISCARD))
                    .filter(Misfit::isForeign)
                    .map(Misfit::text);
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    /** For a command that is about to rename these directories, and must not fail halfway. */
    public static void refuseMountPoints(Path... directories) throws StartException {
        for (Path directory : directories) {
            if (Directories.isMountPoint(directory)) {
                throw new StartException(directory + " is a mount point and cannot be renamed; copy the data directory"
                        + " with 'cp -a', and use the copy");
            }
        }
    }

    public boolean hasStore() {
        return hasStore(member);
    }

    /** Whether Cairn has run in the directory of a member, which need not exist or be locked. */
    public static boolean hasStore(Path memberDir) {
        return StoreRecovery.hasStore(memberDir.resolve("lmdb"));
    }

    /** Store and log must be closed. If root has run in another user's directory, that user gets the new files. */
    @Override
    public void close() throws IOException {
        try {
            for (Path directory : hasLog() ? List.of(wal, member) : List.of(member)) {
                FileOwner owner = FileOwner.of(directory);
                if (owner != null) {
                    owner.give(directory);
                }
            }
        } catch (IOException | DirectoryIteratorException e) {
            LOG.atWarn()
                    .setMessage("failed to give the files of root to the owner of the data directory; use chown -R")
                    .addKeyValue("path", member)
                    .addKeyValue("error", e.getMessage())
                    .log();
        }
        lock.release();
        lockFile.close();
    }

    private static Path createPrivate(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
        } else if (!Files.isWritable(directory)) {
            throw new IOException(directory + " is not writable");
        } else if (!Files.getPosixFilePermissions(directory).equals(PRIVATE)) {
            LOG.atWarn()
                    .setMessage("check file permission")
                    .addKeyValue("dir", directory)
                    .addKeyValue("recommended", "-rwx------")
                    .log();
        }
        return directory;
    }

    private static FileLock await(FileChannel file, Path member) throws IOException, InterruptedException {
        long started = System.nanoTime();
        boolean noticed = false;
        while (true) {
            FileLock lock = RegularFiles.tryLock(file);
            if (lock != null) {
                return lock;
            }
            if (!noticed && System.nanoTime() - started > TimeUnit.SECONDS.toNanos(LOCK_NOTICE_SECONDS)) {
                noticed = true;
                LOG.atInfo()
                        .setMessage("waiting for lock of data directory, which another server is using")
                        .addKeyValue("path", member)
                        .log();
            }
            TimeUnit.MILLISECONDS.sleep(LOCK_RETRY_MILLIS);
        }
    }
}
