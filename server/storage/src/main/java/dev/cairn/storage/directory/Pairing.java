package dev.cairn.storage.directory;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Ties a log to its store, because they may be on different volumes. Their IDs cannot do that: a restore with the same
 * flags has those of the old log, and the store of each member knows all the others. Used by the thread that holds the
 * lock of the data directory.
 *
 * <p>Both directories have an empty file {@code paired-ID} with the same random ID. Files from etcd, from a restore or
 * from an older build have none, and are paired at their first start.
 *
 * <p><b>Crash.</b> While the log's file is created or deleted, the store's is named {@code pairing-ID}. That fits a log
 * with this ID, and a log without one.
 *
 * @param lmdb the directory of the store, which need not exist for {@link #mismatch}
 */
public record Pairing(Path wal, Path lmdb) {
    private static final String PAIRED = "paired-";
    private static final String PENDING = "pairing-";

    /** The refusal of a log that does not belong to the store. Changes nothing. */
    public Optional<String> mismatch() throws IOException {
        List<String> ofLog = ids(wal, PAIRED);
        List<String> ofStore = ids(lmdb, PAIRED);
        if (ofLog.equals(ofStore) || (ofStore.isEmpty() && ofLog.equals(ids(lmdb, PENDING)))) {
            return Optional.empty();
        }
        return Optional.of(refusal(wal, lmdb) + ". If you are certain that they belong together, delete the files "
                + PAIRED + "* in " + wal + " and " + lmdb);
    }

    static String refusal(Path wal, Path store) {
        return "the log in " + wal + " was not written with the data in " + store + ": one of them was restored,"
                + " replaced or swapped; check the volumes, the data directory and --wal-dir. After a restore, move"
                + " the old log away, and restore again with the member's --wal-dir";
    }

    /** Pairs the two durably, unless they are paired. There must be no {@link #mismatch}. */
    public void establish() throws IOException {
        if (!ids(lmdb, PAIRED).isEmpty()) {
            return;
        }
        if (ids(lmdb, PENDING).isEmpty()) {
            Files.createFile(lmdb.resolve(PENDING + UUID.randomUUID()));
        }
        Directories.sync(lmdb);
        String id = ids(lmdb, PENDING).getFirst();
        if (ids(wal, PAIRED).isEmpty()) {
            Files.createFile(wal.resolve(PAIRED + id));
        }
        Directories.sync(wal);
        Files.move(lmdb.resolve(PENDING + id), lmdb.resolve(PAIRED + id), ATOMIC_MOVE);
        Directories.sync(lmdb);
    }

    /** Ends the pairing durably, before the store gets a new log or the log is handed to etcd. */
    public void dissolve() throws IOException {
        for (String id : ids(lmdb, PAIRED)) {
            Files.move(lmdb.resolve(PAIRED + id), lmdb.resolve(PENDING + id), ATOMIC_MOVE);
            Directories.sync(lmdb);
        }
        for (String id : ids(lmdb, PENDING)) {
            if (ids(wal, PAIRED).contains(id)) {
                Files.delete(wal.resolve(PAIRED + id));
                Directories.sync(wal);
            }
            Files.delete(lmdb.resolve(PENDING + id));
            Directories.sync(lmdb);
        }
    }

    private static List<String> ids(Path directory, String prefix) throws IOException {
        return Files.isDirectory(directory)
                ? Directories.list(directory).stream()
                        .map(file -> file.getFileName().toString())
                        .filter(name -> name.startsWith(prefix))
                        .map(name -> name.substring(prefix.length()))
                        .toList()
                : List.of();
    }
}
