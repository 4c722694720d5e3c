package dev.cairn.backup.schedule;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.storage.directory.BackupLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Chooses the directory for a member's backups, which is normally named after the bootstrap ID. A cluster with etcd
 * members may never get a bootstrap ID. The directory is then named after the ID of the member's data directory, which
 * is just as unique. One thread calls {@link #update}; any thread reads.
 */
final class DirectoryChoice implements Supplier<BackupDirectory> {
    /** How long a writer waits for a bootstrap ID. */
    private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Path top;
    private final long cluster;
    private final LongSupplier bootstrapId;
    private final long fallbackId;

    /**
     * The links to write into the directory. The set stays small, because a bootstrap ID changes only to a lower one.
     */
    private final Set<BackupLink> links = ConcurrentHashMap.newKeySet();

    /** When this member was last seen not to be the writer. */
    private long notWritingNanos;

    private volatile long id;

    /**
     * @param bootstrapId returns the bootstrap ID of the cluster; 0 for none
     * @param fallbackId the ID that names the directory if there is no bootstrap ID
     * @param known the links that are known from the start
     */
    DirectoryChoice(
            Path top, long cluster, LongSupplier bootstrapId, long fallbackId, List<BackupLink> known, long nowNanos) {
        links.addAll(known);
        this.top = top;
        this.cluster = cluster;
        this.bootstrapId = bootstrapId;
        this.fallbackId = fallbackId;
        this.notWritingNanos = nowNanos;
    }

    /**
     * Returns whether a directory has been chosen. Nothing may be written before that.
     *
     * @param hasEtcdPeer whether a member runs etcd, so that waiting for a bootstrap ID is of no use
     */
    boolean update(boolean writes, boolean hasEtcdPeer, long nowNanos) {
        long current = bootstrapId.getAsLong();
        if (current != 0) {
            if (id != 0 && id != current) {
                links.add(linkTo(id));
            }
            id = current;
        } else if (!writes) {
            notWritingNanos = nowNanos;
        } else if (hasEtcdPeer || nowNanos - notWritingNanos >= WAIT_NANOS) {
            id = fallbackId;
        }
        return isChosen();
    }

    private BackupLink linkTo(long other) {
        return BackupLink.continues(BackupLink.directoryOf(cluster, other));
    }

    /**
     * Writes the links to the directories that this one continues. This may block, so do not call it on the thread that
     * calls {@link #update}.
     */
    void writeLinks() throws IOException {
        BackupDirectory directory = get();
        // Link to the directory that was used before there was a bootstrap ID. Only files of earlier releases need this
        // link; the timelines connect all other files.
        if (id != fallbackId
                && Files.isDirectory(
                        BackupDirectory.of(top, cluster, fallbackId).path())) {
            links.add(linkTo(fallbackId));
        }
        for (BackupLink link : links) {
            if (!Files.exists(directory.file(link))) {
                directory.mark(link.name());
            }
        }
    }

    boolean isChosen() {
        return id != 0;
    }

    @Override
    public BackupDirectory get() {
        return BackupDirectory.of(top, cluster, id);
    }
}
