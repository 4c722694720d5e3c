package dev.cairn.storage.quorum;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.Directories;
import dev.cairn.files.FileOwner;
import dev.cairn.files.RegularFiles;
import dev.cairn.member.stop.StartException;
import dev.cairn.storage.directory.DataDirectory;
import dev.cairn.storage.directory.RestoredCluster;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the files of a member by those of a new cluster, and keeps the old. Every command that does so uses this
 * class. Confined to the thread that holds the member's lock.
 *
 * <pre>
 * &lt;data-dir&gt;/member/
 *     recover.tmp/                      the new files while they are written
 *     recovered/                        the new files, until they are in place
 *         old/                          collects the old files; renamed when it has them all
 *     recovering                        the commit record: the name for the old files, and the path of the log
 *     before-recover-&lt;time&gt;/member/     the old files after a recovery, as a data directory
 * &lt;data-dir&gt;/old-&lt;n&gt;/member/            the old files after a restore
 * &lt;wal-dir&gt;.old-&lt;n&gt;/                    the same for a separate log
 * </pre>
 *
 * <p>A separate log is exchanged in the same way within its own directory. Neither directory is renamed: it may be a
 * mount point, and a server that finds no {@code member} would bootstrap an empty cluster. If {@code member/wal} is a
 * mount point or a link, the record names it {@code wal/.}, because the mounts may differ at the next attempt.
 *
 * <p><b>Crash.</b> Before the commit record exists, a server finds the old files, or refuses to start if there are
 * none. While it exists, no server starts, and {@link #finish} continues from any step.
 */
public final class FileExchange implements AutoCloseable {
    private static final String SET_ASIDE = "before-recover-";
    private static final String OUTSIDE = "old-";
    private static final String WORK = DataDirectory.WRITTEN;
    private static final String STAGED = DataDirectory.STAGED;
    private static final String OLD = "old";
    private static final String LOCK = "lock";
    private static final String LOST_AND_FOUND = "lost+found";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'").withZone(ZoneOffset.UTC);

    private final Path member;
    private final Path wal;
    private final boolean isLogSeparate;
    private final String setAside;

    /** The number of steps so far, for the progress. */
    private int steps;

    private FileExchange(Path member, Path wal, boolean isMountPoint, String setAside) {
        this.member = member;
        this.wal = wal;
        this.isLogSeparate = isMountPoint || !wal.equals(member.resolve("wal")) || Files.isSymbolicLink(wal);
        this.setAside = setAside;
    }

    /** An exchange that keeps the old files within {@code member}, which may be a mount point. */
    static FileExchange ofRecovery(Path dataDir, Path wal) {
        return create(dataDir, wal, SET_ASIDE + TIME.format(Instant.now()));
    }

    /** An exchange that keeps the old files in {@code old-N}. Neither directory may be a mount point. */
    public static FileExchange ofRestore(Path dataDir, Path wal, int number) {
        return create(dataDir, wal, OUTSIDE + number);
    }

    private static FileExchange create(Path dataDir, Path wal, String setAside) {
        Path log = wal.toAbsolutePath().normalize();
        return new FileExchange(member(dataDir), log, Directories.isMountPoint(log), setAside);
    }

    /** Whether this name in {@code member} is that of new files which no exchange has committed to. */
    public static boolean isUncommitted(String name) {
        return List.of(WORK, STAGED, DataDirectory.RECOVERING + ".tmp").contains(name);
    }

    /** The exchange that was committed in this data directory and not finished; empty if there is none. */
    public static Optional<FileExchange> interrupted(Path dataDir) throws IOException {
        Path member = member(dataDir);
        Path record = member.resolve(DataDirectory.RECOVERING);
        if (!Files.exists(record)) {
            return Optional.empty();
        }
        List<String> lines = Files.readAllLines(record);
        if (lines.size() != 2
                || !(lines.get(0).startsWith(SET_ASIDE) || lines.get(0).matches(OUTSIDE + "\\d+"))) {
            throw new IOException(record + " is damaged");
        }
        Path log = member.resolve(lines.get(1));
        return Optional.of(new FileExchange(member, log.normalize(), log.endsWith("."), lines.get(0)));
    }

    private static Path member(Path dataDir) {
        return dataDir.toAbsolutePath().normalize().resolve("member");
    }

    /** Writes the new files. The old files are not touched yet. */
    public void write(
            RestoredDirectory.Source content, RestoredCluster cluster, long revisionBump, WorkProgress progress)
            throws IOException, StartException {
        DataDirectory.refuseMountPoints(member.resolve("lmdb"), member.resolve("snap"));
        close();
        RestoredDirectory.at(member.resolve(WORK), Optional.empty()).write(content, cluster, revisionBump, progress);
    }

    /** The log that was written, for further files. */
    Path newLog() {
        return member.resolve(WORK).resolve("member/wal");
    }

    /** Puts the files that were written in the place of the old ones. Returns the directories with the old files. */
    public List<Path> install(WorkProgress progress) throws IOException {
        stage(member.resolve(WORK).resolve("member"));
        close();
        commit();
        return finish(progress);
    }

    /** Deletes the files that were written and not installed. */
    @Override
    public void close() throws IOException {
        Directories.deleteTree(member.resolve(WORK));
    }

    /** Deletes what an earlier exchange has left before it committed. */
    public void discard() throws IOException {
        Directories.deleteTree(member.resolve(STAGED));
        close();
    }

    /** Moves the files of a restored member next to those that they replace. */
    private void stage(Path restored) throws IOException {
        Path staged = createStage(member);
        FailPoint.RECOVER_BEFORE_STAGE.hit();
        Files.move(restored.resolve("snap"), staged.resolve("snap"), ATOMIC_MOVE);
        // A server that waits for the lock has created this directory before, and expects it.
        Directories.createPrivate(staged.resolve("lmdb"));
        FailPoint.RECOVER_BEFORE_STAGE.hit();
        if (isLogSeparate) {
            Path stagedLog = createStage(wal);
            for (Path file : Directories.list(restored.resolve("wal"))) {
                // A copy, because the log may be on another disk.
                RegularFiles.sync(Files.copy(file, stagedLog.resolve(file.getFileName())));
            }
            // The first call leaves a linked directory of another user alone.
            handOver(wal);
            handOver(stagedLog);
            Directories.sync(stagedLog);
            Directories.sync(wal);
        } else {
            Files.move(restored.resolve("wal"), staged.resolve("wal"), ATOMIC_MOVE);
        }
        handOver(member);
        Directories.sync(staged);
        Directories.sync(member);
    }

    private static Path createStage(Path directory) throws IOException {
        Path staged = directory.resolve(STAGED);
        Directories.deleteTree(staged);
        Directories.createPrivate(staged.resolve(OLD));
        return staged;
    }

    /** Gives files to the owner of the member, because the tool often runs as root and the server does not. */
    private void handOver(Path root) throws IOException {
        FileOwner owner = FileOwner.of(member);
        if (owner != null) {
            owner.give(root);
        }
    }

    /** Decides durably that the staged files replace the old ones. */
    private void commit() throws IOException {
        // Relative where possible, so that the directory may be mounted elsewhere for the next attempt.
        Path log = wal.startsWith(member) ? member.relativize(wal) : wal;
        String name = isLogSeparate && wal.equals(member.resolve("wal")) ? log + "/." : log.toString();
        Path temporary = member.resolve(DataDirectory.RECOVERING + ".tmp");
        RegularFiles.sync(Files.write(temporary, List.of(setAside, name)));
        FailPoint.RECOVER_BEFORE_COMMIT.hit();
        Files.move(temporary, member.resolve(DataDirectory.RECOVERING), ATOMIC_MOVE);
        Directories.sync(member);
    }

    /** Completes the committed exchange. Returns the directories with the old files. */
    public List<Path> finish(WorkProgress progress) throws IOException {
        boolean inside = setAside.startsWith(SET_ASIDE);
        Path oldData = inside ? member.resolve(setAside) : member.resolveSibling(setAside);
        List<Path> kept = new ArrayList<>(List.of(oldData));
        if (isLogSeparate) {
            Path oldLog = inside || wal.startsWith(member)
                    ? wal.resolve(setAside)
                    : wal.resolveSibling(wal.getFileName() + "." + setAside);
            if (!Files.exists(wal.resolve(STAGED)) && !Files.exists(oldLog)) {
                throw new IOException("the new log is missing from " + wal + "; mount its volume, and run this again");
            }
            kept.add(oldLog);
            exchange(wal, oldLog, null, progress);
        }
        Directories.createPrivate(oldData);
        Directories.syncParent(oldData);
        exchange(member, oldData.resolve("member"), isLogSeparate ? wal : null, progress);
        handOver(oldData);
        step(progress);
        Files.delete(member.resolve(DataDirectory.RECOVERING));
        Directories.sync(member);
        return kept;
    }

    /** @param spared a path that stays where it is, with the directories that lead to it */
    private void exchange(Path directory, Path oldFiles, @Nullable Path spared, WorkProgress progress)
            throws IOException {
        Path staged = directory.resolve(STAGED);
        Path old = staged.resolve(OLD);
        if (Files.exists(old)) {
            for (Path file : Directories.list(directory)) {
                if (!stays(file) && (spared == null || !spared.startsWith(file))) {
                    step(progress);
                    Path to = old.resolve(file.getFileName());
                    if (Files.exists(to, NOFOLLOW_LINKS)) {
                        // An empty directory, which a server has created since the crash.
                        Files.delete(file);
                    } else {
                        Files.move(file, to, ATOMIC_MOVE);
                    }
                }
            }
            Directories.sync(old);
            Directories.sync(directory);
            step(progress);
            Files.move(old, oldFiles, ATOMIC_MOVE);
            Directories.sync(oldFiles.resolve(".."));
            Directories.sync(staged);
        }
        if (Files.exists(staged)) {
            for (Path file : Directories.list(staged)) {
                step(progress);
                Files.move(file, directory.resolve(file.getFileName()), ATOMIC_MOVE);
            }
            Directories.sync(directory);
            step(progress);
            Files.delete(staged);
            Directories.sync(directory);
        }
    }

    private static boolean stays(Path file) {
        String name = file.getFileName().toString();
        return name.startsWith(SET_ASIDE)
                || name.startsWith(OUTSIDE)
                || List.of(LOCK, STAGED, DataDirectory.RECOVERING, LOST_AND_FOUND)
                        .contains(name);
    }

    private void step(WorkProgress progress) {
        FailPoint.RECOVER_BEFORE_EXCHANGE.hit();
        progress.at("exchanging", steps, ++steps);
    }
}
