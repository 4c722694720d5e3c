package dev.cairn.wal;

import com.google.protobuf.ByteString;
import dev.cairn.files.Directories;
import dev.cairn.files.RetiredFile;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The {@code .snap} files of a member, and the databases received with them.
 *
 * <p>Thread-safe: all state is in the files, and a file gets its final name only when it is complete and durable. A
 * snapshot is first saved here and then recorded in the log; a file without a record is not used.
 */
public final class SnapStore {
    /** Names of temporary files, which a crash may leave in the directory. They are those of etcd. */
    private static final String TEMPORARY_PREFIX = "tmp";

    private static final String DATABASE_TEMPORARY_PREFIX = "db.tmp.";

    private static final Comparator<Path> NEWEST_FIRST =
            Comparator.comparing((Path file) -> file.getFileName().toString()).reversed();

    private final Path directory;
    private final SnapListener listener;

    public SnapStore(Path directory) {
        this(directory, SnapListener.NONE);
    }

    public SnapStore(Path directory, SnapListener listener) {
        this.directory = directory;
        this.listener = listener;
    }

    /** Writes a snapshot durably and returns its file. */
    public Path save(Snapshot snapshot) throws IOException {
        if (snapshot.isEmpty()) {
            throw new IllegalArgumentException("cannot save an empty snapshot");
        }
        long begun = System.nanoTime();
        byte[] encoded = SnapFormat.encode(snapshot);
        listener.snapshotEncoded(System.nanoTime() - begun);
        String name = SnapFormat.fileName(
                snapshot.metadata().term(), snapshot.metadata().index());
        Path temporary = directory.resolve(TEMPORARY_PREFIX + '-' + name);
        Path target = directory.resolve(name);
        Files.deleteIfExists(temporary);
        try (FileChannel channel =
                WalFiles.REAL.open(temporary, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE))) {
            ByteBuffer content = ByteBuffer.wrap(encoded);
            while (content.hasRemaining()) {
                channel.write(content);
            }
            long syncing = System.nanoTime();
            channel.force(true);
            listener.snapshotSynced(System.nanoTime() - syncing);
        } catch (IOException e) {
            Files.deleteIfExists(temporary);
            throw e;
        }
        Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(directory);
        listener.snapshotSaved(System.nanoTime() - begun);
        return target;
    }

    /**
     * The snapshot that a record in the log names. If its file is missing or damaged, the result has that record and no
     * data.
     */
    public Snapshot load(SnapshotMetadata recorded) throws IOException {
        Path file = directory.resolve(SnapFormat.fileName(recorded.term(), recorded.index()));
        return read(file)
                .filter(found -> found.metadata().index() == recorded.index()
                        && found.metadata().term() == recorded.term())
                .orElse(new Snapshot(ByteString.EMPTY, recorded));
    }

    /** The snapshot files that cannot be read. */
    public List<Path> unreadable() throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path file : snapshots()) {
            boolean intact = Files.size(file) <= SnapFormat.SNAP_BYTES_MAX
                    && SnapFormat.decode(Files.readAllBytes(file)).isPresent();
            if (!intact) {
                found.add(file);
            }
        }
        return found;
    }

    /**
     * Removes the oldest snapshots until {@code snapshotsMax} are left.
     *
     * @param snapshotsMax how many to keep; zero keeps all
     * @return the removed files
     */
    public List<Path> purge(int snapshotsMax) throws IOException {
        List<Path> removed = new ArrayList<>();
        if (snapshotsMax > 0) {
            List<Path> files = snapshots();
            for (Path file : files.subList(Math.min(snapshotsMax, files.size()), files.size())) {
                if (Files.deleteIfExists(file)) {
                    removed.add(file);
                }
            }
        }
        return removed;
    }

    /** Removes received databases of snapshots before this index, because they have been applied or are outdated. */
    public List<Path> purgeDatabases(long index) throws IOException {
        List<Path> removed = new ArrayList<>();
        for (Path file : Directories.list(directory)) {
            Optional<Long> of = SnapFormat.databaseIndex(file);
            if (of.isPresent() && Long.compareUnsigned(of.get(), index) < 0 && RetiredFile.deleteIfExists(file)) {
                removed.add(file);
            }
        }
        return removed;
    }

    /** Removes incomplete files that a crash has left. Must be called before anything else at startup. */
    public List<Path> removeTemporaries() throws IOException {
        List<Path> removed = new ArrayList<>();
        for (Path file : Directories.list(directory)) {
            String name = file.getFileName().toString();
            boolean temporary = name.startsWith(TEMPORARY_PREFIX) || name.startsWith(DATABASE_TEMPORARY_PREFIX);
            if (temporary && Files.deleteIfExists(file)) {
                removed.add(file);
            }
        }
        return removed;
    }

    /** The file that contains a database received with a snapshot, until it is applied. */
    public Path databaseFile(long index) {
        return directory.resolve(SnapFormat.databaseFileName(index));
    }

    private static Optional<Snapshot> read(Path file) throws IOException {
        byte[] content;
        try {
            long bytes = Files.size(file);
            if (bytes > SnapFormat.SNAP_BYTES_MAX) {
                throw new IOException(
                        "snapshot " + file + " has " + bytes + " bytes, more than " + SnapFormat.SNAP_BYTES_MAX);
            }
            content = Files.readAllBytes(file);
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
        return SnapFormat.decode(content);
    }

    private List<Path> snapshots() throws IOException {
        return Directories.list(directory).stream()
                .filter(SnapFormat::isSnapName)
                .sorted(NEWEST_FIRST)
                .toList();
    }
}
