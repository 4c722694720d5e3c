package dev.cairn.storage.directory;

import com.google.common.collect.Comparators;
import dev.cairn.files.Directories;
import dev.cairn.files.DiskReserve;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.V2StoreFormat;
import dev.cairn.member.stop.StartException;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.DatabaseWriter;
import dev.cairn.storage.snapshot.SnapshotRestore;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.wal.SnapStore;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalMetadata;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a data directory from a snapshot, in etcd's layout. etcd can start on it, and so can this server, which
 * imports it like any data directory of etcd. Used once, by one thread.
 *
 * <p><b>Crash.</b> All files are written to {@code member.restoring}, which is renamed to {@code member} when
 * everything is durable. A directory with the temporary name is left over from a crash, and the next restore removes
 * it. A log outside the data directory is written next to its final path in the same way, and is renamed last: this
 * server refuses a directory without its log, whereas a log without its database would look like a new cluster.
 */
public final class RestoredDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(RestoredDirectory.class);
    private static final String MEMBER = "member";
    private static final String UNFINISHED = ".restoring";
    private static final String LOST_AND_FOUND = "lost+found";

    /** The server's lock file has the same name, so the lock stays effective after the directory is renamed. */
    private static final String LOCK = "lock";

    private final Path dataDir;

    /** The final path of the log if it is outside the member's directory; absolute. */
    private final Optional<Path> elsewhere;

    /** The path of the log relative to the member's directory. */
    private final Path logInside;

    private boolean bindsClusterId;

    private RestoredDirectory(Path dataDir, Optional<Path> elsewhere, Path logInside) {
        this.dataDir = dataDir;
        this.elsewhere = elsewhere;
        this.logInside = logInside;
    }

    /**
     * Chooses where to restore a member. Writes nothing yet.
     *
     * @param walDir the value of {@code --wal-dir}; if empty, the log is in the data directory
     * @throws StartException with etcd's message when the directory is not empty or the log exists
     */
    public static RestoredDirectory at(Path dataDir, Optional<Path> walDir) throws StartException {
        if (!isFree(dataDir)) {
            throw notEmpty(dataDir);
        }
        Path member = absolute(dataDir).resolve(MEMBER);
        if (walDir.isEmpty()) {
            return new RestoredDirectory(dataDir, Optional.empty(), Path.of("wal"));
        }
        if (Files.exists(walDir.get(), LinkOption.NOFOLLOW_LINKS)) {
            throw new StartException("wal-dir \"" + walDir.get() + "\" exists");
        }
        Path log = absolute(walDir.get());
        if (member.startsWith(log)) {
            throw new StartException("wal-dir \"" + walDir.get() + "\" must not contain the database");
        }
        return log.startsWith(member)
                ? new RestoredDirectory(dataDir, Optional.empty(), member.relativize(log))
                : new RestoredDirectory(dataDir, Optional.of(log), Path.of("wal"));
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    private static StartException notEmpty(Path dataDir) {
        return new StartException("data-dir \"" + dataDir + "\" not empty or could not be read");
    }

    /**
     * Ignores the remains of another restore after a crash, and the directory that every new Linux file system
     * contains.
     */
    private static boolean isFree(Path dataDir) {
        if (!Files.exists(dataDir, LinkOption.NOFOLLOW_LINKS)) {
            return true;
        }
        try (Stream<Path> files = Files.list(dataDir)) {
            return files.map(file -> file.getFileName().toString())
                    .allMatch(name -> name.equals(MEMBER + UNFINISHED) || name.equals(LOST_AND_FOUND));
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Mixes a digest of the restored database into the ID of a cluster of several members, so that members with other
     * data cannot join. Otherwise the ID is the one that etcd derives.
     */
    public void bindClusterIdToData() {
        bindsClusterId = true;
    }

    /** The final path of the log. */
    public Path wal() {
        return elsewhere.orElse(dataDir.resolve(MEMBER).resolve(logInside));
    }

    /** The final directory of the database. */
    public Path snap() {
        return dataDir.resolve(MEMBER).resolve("snap");
    }

    /**
     * Creates the directory durably. After a failure, the files written so far are removed.
     *
     * @param content the content of the snapshot
     * @param revisionBump see {@link SnapshotRestore}
     * @return the length of the database
     * @throws StartException when the directory is no longer free
     */
    public long write(TableSource content, RestoredCluster cluster, long revisionBump, WorkProgress progress)
            throws IOException, StartException {
        return write(scratch -> content, cluster, revisionBump, progress);
    }

    /** A snapshot that needs room for files of its own, such as downloads. */
    @FunctionalInterface
    public interface Source extends Closeable {
        /** @param scratch an empty, private directory; it is removed after {@link #close}, or by the next restore */
        TableSource open(Path scratch) throws IOException;

        /** What to add to the newest revision of the opened content, if that is not what the caller has asked for. */
        default long revisionBump(long asked) {
            return asked;
        }

        /** How long the holders of lost leases need, if that is more than the content's {@link RestoreNote} says. */
        default Duration leaseWait() {
            return Duration.ZERO;
        }

        /** Adds files to the directory of the new log. Called after {@link #close}. */
        default void addTo(Path log) throws IOException {}

        @Override
        default void close() throws IOException {}
    }

    /** Like {@link #write(TableSource, RestoredCluster, long, WorkProgress)}. Opens and closes the source. */
    public long write(Source content, RestoredCluster cluster, long revisionBump, WorkProgress progress)
            throws IOException, StartException {
        boolean isNew = !Files.exists(dataDir);
        Directories.createPrivate(dataDir);
        Path unfinished = dataDir.resolve(MEMBER + UNFINISHED);
        Directories.createPrivate(unfinished);
        try (FileChannel lockFile = RegularFiles.openPrivate(
                unfinished.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            // Released when the file is closed, even if its directory has been renamed.
            if (RegularFiles.tryLock(lockFile) == null) {
                throw new StartException("another restore is creating \"" + dataDir + "\"");
            }
            if (!isFree(dataDir)) {
                // Another restore has finished since the first check.
                throw notEmpty(dataDir);
            }
            try {
                return make(unfinished, content, cluster, revisionBump, progress);
            } catch (IOException | RuntimeException e) {
                cleanUp(unfinished, isNew, e);
                throw e;
            }
        }
    }

    /** Removes the files written so far, as far as possible. */
    private void cleanUp(Path unfinished, boolean isNew, Exception reason) {
        try {
            Directories.deleteTree(unfinished);
            if (elsewhere.isPresent()) {
                Directories.deleteTree(unfinished(elsewhere.get()));
            }
            if (isNew && isFree(dataDir)) {
                Files.deleteIfExists(dataDir);
            }
        } catch (IOException e) {
            // The remaining files have a name that no server uses.
            reason.addSuppressed(e);
        }
    }

    private long make(
            Path unfinished, Source content, RestoredCluster cluster, long revisionBump, WorkProgress progress)
            throws IOException {
        long begunNanos = System.nanoTime();
        removeContent(unfinished);
        Path snap = unfinished.resolve("snap");
        Directories.createPrivate(snap);
        List<Member> members = cluster.members();
        long index = members.size();
        long term = BootstrapLog.TERM;
        Path scratch = unfinished.resolve("scratch");
        Directories.createPrivate(scratch);
        long bytes;
        Duration leaseWait;
        try (content) {
            var opened = new RestoreNote.Removal(content.open(scratch));
            bytes = DatabaseWriter.write(
                    new SnapshotRestore(members, index, term, content.revisionBump(revisionBump)).restored(opened),
                    snap.resolve("db"),
                    DiskReserve.before(dataDir, opened.bytes()),
                    progress);
            leaseWait = opened.note().map(RestoreNote::leaseWait).orElse(Duration.ZERO);
        }
        Directories.deleteTree(scratch);
        awaitLeaseHolders(Comparators.max(leaseWait, content.leaseWait()), begunNanos);

        Cluster.View view = new Cluster.View(members, Set.of(), null, null);
        ConfState confState = ConfStateFormat.confState(view);
        SnapshotMetadata place = new SnapshotMetadata(confState, index, term);
        new SnapStore(snap).save(new Snapshot(V2StoreFormat.encode(view), place));
        Path log = elsewhere.map(RestoredDirectory::unfinished).orElse(unfinished.resolve(logInside));
        Directories.deleteTree(log);
        Directories.createPrivate(log);
        long clusterId = cluster.identity().clusterId();
        if (bindsClusterId && members.size() > 1) {
            clusterId ^= ByteBuffer.wrap(DatabaseFile.sha256(snap.resolve("db"), bytes, progress))
                    .getLong();
        }
        WalMetadata metadata = new WalMetadata(cluster.identity().memberId(), clusterId);
        // Every member has voted for the first one, as in a directory made by etcd's tool.
        HardState state = new HardState(term, members.getFirst().id(), index);
        try (WalWriter wal = WalWriter.create(
                log, metadata, BootstrapLog.entries(members), state, WalOptions.of(Runnable::run, WalListener.NONE))) {
            wal.saveSnapshot(place);
        }
        content.addTo(log);
        Directories.sync(snap);
        Directories.sync(unfinished);
        Files.move(unfinished, dataDir.resolve(MEMBER), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(dataDir);
        Directories.syncParent(dataDir);
        if (elsewhere.isPresent()) {
            Files.move(log, elsewhere.get(), StandardCopyOption.ATOMIC_MOVE);
            Directories.syncParent(elsewhere.get());
        }
        return bytes;
    }

    /** Until then, no server can start on the files, and give a lock to a second holder. */
    private static void awaitLeaseHolders(Duration wait, long sinceNanos) throws InterruptedIOException {
        if (wait.isZero()) {
            return;
        }
        LOG.atInfo()
                .setMessage("waiting until the holders of the lost leases have noticed their loss")
                .addKeyValue("seconds", wait.toSeconds())
                .log();
        try {
            TimeUnit.NANOSECONDS.sleep(sinceNanos + wait.toNanos() - System.nanoTime());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for the holders of lost leases");
        }
    }

    static Path unfinished(Path directory) {
        return directory.resolveSibling(directory.getFileName() + UNFINISHED);
    }

    /** Removes everything except the lock file, which this process has locked. */
    private static void removeContent(Path unfinished) throws IOException {
        for (Path file : Directories.list(unfinished)) {
            if (!file.getFileName().toString().equals(LOCK)) {
                Directories.deleteTree(file);
            }
        }
    }
}
