package dev.cairn.etcdutl.member;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.cairn.config.ConfigException;
import dev.cairn.etcdutl.print.ProgressLine;
import dev.cairn.files.Directories;
import dev.cairn.files.FileOwner;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Member;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.directory.StoppedMember;
import dev.cairn.storage.quorum.DirectoryInspection;
import dev.cairn.storage.quorum.FileExchange;
import dev.cairn.storage.quorum.Survivor;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a stopped member, which may be missing. They are only ever renamed. Confined to the main thread.
 *
 * <pre>
 * DATA_DIR/member  becomes  DATA_DIR/old-N/member   inside, because the data directory is often a mount point
 * WAL_DIR          becomes  WAL_DIR.old-N           outside, because etcd empties the directory for a new WAL
 * </pre>
 *
 * <p>When the member is left empty, a separate WAL leaves first. After a crash in between, the server refuses the store
 * without its WAL, whereas a WAL without its store could look like a new cluster. New files come by a
 * {@link FileExchange}.
 */
public final class LocalFiles implements AutoCloseable {
    private static final String MEMBER = "member";
    private static final String FILES_OF_WAITING = "lock|(last-run|repair\\.json)(\\.tmp)?";

    private final Path dataDir;
    private final Path member;
    private final Path wal;
    private final @Nullable FileOwner owner;
    private final Duration patience;
    private @Nullable StoppedMember lock;

    /** @param patience how long to wait for a server that uses the files; zero for no limit */
    public LocalFiles(MemberSettings settings, Duration patience)
            throws ConfigException, IOException, StartException, InterruptedException {
        this(settings.dataDir(), settings.walDir(), patience);
    }

    /** Both paths are absolute. */
    LocalFiles(Path dataDir, Path walDir, Duration patience) throws IOException, StartException, InterruptedException {
        this.dataDir = dataDir;
        this.patience = patience;
        member = dataDir.resolve(MEMBER);
        wal = realWal(member, walDir);
        if (member.startsWith(wal)) {
            throw new IOException("the WAL directory " + wal + " must not contain the member's other files");
        }
        if (dataDir.endsWith(MEMBER) && Files.isDirectory(dataDir.resolve("snap"))) {
            throw new IOException(dataDir + " is inside a data directory; give its parent");
        }
        boolean hasMember = !entries(member).isEmpty();
        owner = FileOwner.of(hasMember ? member : dataDir);
        if (hasSeparateLog()) {
            requireRenamable(wal);
            // Even if the store is lost, the lock has to show that no server uses the WAL.
            Directories.createPrivate(member);
        }
        requireRenamable(member);
        lock = hasMember || hasSeparateLog() ? StoppedMember.open(dataDir, Optional.of(wal), patience) : null;
        Optional<FileExchange> interrupted = FileExchange.interrupted(dataDir);
        if (interrupted.isPresent()) {
            interrupted.get().finish(WorkProgress.UNSEEN);
        }
    }

    static Path realWal(Path member, Path walDir) throws IOException {
        return !walDir.startsWith(member) && Files.isSymbolicLink(walDir) ? walDir.toRealPath() : walDir;
    }

    /** Leaves the member without data. */
    public void setAside(PrintWriter out) throws IOException {
        if (lock == null) {
            out.println("Nothing to set aside: " + dataDir
                    + (Files.exists(dataDir) ? " has no data." : " does not exist."));
            return;
        }
        String name = "old-" + unusedNumber();
        Path old = dataDir.resolve(name);
        Directories.createPrivate(old);
        if (hasSeparateLog()) {
            rename(wal, beside(wal, name));
            // The server's user may not be allowed to create it.
            Directories.createPrivate(wal);
            giveToOwner(wal);
            out.println("The old WAL is in " + beside(wal, name) + ".");
        }
        rename(member, old.resolve(MEMBER));
        giveToOwner(old);
        out.println("The old data is in " + old + ".");
    }

    /** Leaves the member without data, and locked. Unlike {@link #setAside}, it keeps no directory without data. */
    void vacate(PrintWriter out) throws IOException, StartException, InterruptedException {
        if (hasFiles(member, wal)) {
            setAside(out);
            close();
            lock = null;
        }
        createAndLock(List.of(member));
    }

    /** Any file counts, even a damaged one, except for those of a server that has only waited. */
    static boolean hasFiles(Path member, Path wal) throws IOException {
        if (hasLog(wal)) {
            return true;
        }
        if (Files.notExists(member)) {
            return false;
        }
        try (Stream<Path> files = Files.walk(member, FileVisitOption.FOLLOW_LINKS)) {
            return files.filter(file -> !Files.isDirectory(file))
                    .map(member::relativize)
                    .anyMatch(file ->
                            !isUncommitted(file.getName(0)) && !file.toString().matches(FILES_OF_WAITING));
        }
    }

    static boolean hasLog(Path wal) throws IOException {
        return entries(wal).stream().anyMatch(file -> file.toString().endsWith(".wal"));
    }

    /** Tells the server how to start. */
    void save(RepairRecord record) throws IOException {
        new RepairFiles(member, wal).save(record);
    }

    /** What the store says of the cluster that a restore replaces. */
    record OldCluster(long revision, List<Member> members) {
        static final OldCluster UNKNOWN = new OldCluster(0, List.of());
    }

    /** A store that is missing or unreadable must not prevent a restore. */
    OldCluster oldCluster(PrintWriter err) {
        if (lock == null) {
            return OldCluster.UNKNOWN;
        }
        // Opening a damaged store could crash this process, so it is examined first.
        try (ProgressLine progress = new ProgressLine(err)) {
            Survivor survivor = DirectoryInspection.of(dataDir, lock, true, progress);
            Survivor.Content content = survivor.content();
            return content == null ? OldCluster.UNKNOWN : new OldCluster(content.revision(), survivor.members());
        } catch (IOException | StartException | RuntimeException e) {
            err.println("The revision of the old data is not known: " + GoErrors.text(e));
            return OldCluster.UNKNOWN;
        }
    }

    /** Writes the new files completely before it sets the old ones aside. */
    void restore(
            RestoredDirectory.Source content,
            RestoredCluster cluster,
            long revisionBump,
            PrintWriter out,
            PrintWriter err)
            throws IOException, StartException, InterruptedException {
        List<Path> old;
        try (FileExchange exchange = exchange();
                ProgressLine progress = new ProgressLine(err)) {
            exchange.write(content, cluster, revisionBump, progress);
            old = exchange.install(progress);
        }
        if (old.size() > 1) {
            reportOld("WAL", old.getLast(), old.getLast(), out);
        }
        reportOld("data", old.getFirst(), old.getFirst().resolve(MEMBER), out);
    }

    private static void reportOld(String what, Path directory, Path files, PrintWriter out) throws IOException {
        boolean hasFiles;
        try (Stream<Path> all = Files.walk(files)) {
            // A server that has refused to start leaves empty directories.
            hasFiles = all.anyMatch(file -> !Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS));
        }
        if (!hasFiles) {
            Directories.deleteTree(files);
            Files.deleteIfExists(directory);
        } else {
            out.println("The old " + what + " is in " + directory + ".");
        }
    }

    /** Locks the member, also if it has no files yet, and begins the exchange of its files. */
    FileExchange exchange() throws IOException, StartException, InterruptedException {
        requireRoomForWal();
        createAndLock(isWalSeparate() ? List.of(member, wal) : List.of(member));
        return FileExchange.ofRestore(dataDir, wal, unusedNumber());
    }

    private void createAndLock(List<Path> directories) throws IOException, StartException, InterruptedException {
        for (Path directory : directories) {
            Directories.createPrivate(directory);
            giveToOwner(directory);
        }
        if (lock == null) {
            lock = StoppedMember.open(dataDir, Optional.of(wal), patience);
        }
    }

    /** Whether the files are those of a Cairn member that has run. */
    boolean hasStore() {
        return lock != null && lock.hasStore();
    }

    private void requireRoomForWal() throws IOException {
        if (isWalSeparate()) {
            requireRenamable(wal);
            if (!hasSeparateLog() && !entries(wal).stream().allMatch(LocalFiles::isUncommitted)) {
                throw new IOException("the WAL directory " + wal + " has other files, but no WAL");
            }
        }
    }

    private static boolean isUncommitted(Path file) {
        return FileExchange.isUncommitted(String.valueOf(file.getFileName()));
    }

    /** A repetition after a crash finds the name that the WAL already has. */
    private int unusedNumber() throws IOException {
        for (int number = 1; ; number++) {
            String name = "old-" + number;
            if (entries(dataDir.resolve(name)).isEmpty() && !(hasSeparateLog() && Files.exists(beside(wal, name)))) {
                return number;
            }
        }
    }

    private static Path beside(Path directory, String suffix) {
        return directory.resolveSibling(directory.getFileName() + "." + suffix);
    }

    private boolean isWalSeparate() {
        return !wal.startsWith(member);
    }

    private boolean hasSeparateLog() throws IOException {
        return isWalSeparate() && hasLog(wal);
    }

    /** A missing directory counts as empty, but one that this user cannot read is an error. */
    private static List<Path> entries(Path directory) throws IOException {
        return Files.notExists(directory) ? List.of() : Directories.list(directory);
    }

    private static void requireRenamable(Path directory) throws IOException {
        if (Directories.isMountPoint(directory)) {
            throw new IOException(directory + " is a mount point and cannot be renamed; move its files into a directory"
                    + " below it, and change the member's settings accordingly");
        }
    }

    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, ATOMIC_MOVE);
        Directories.syncParent(to);
        Directories.syncParent(from);
    }

    private void giveToOwner(Path directory) throws IOException {
        if (owner != null) {
            owner.give(directory);
        }
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }
}
