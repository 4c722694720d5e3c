package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.BackupDirectory.Writer;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Position;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Makes the files of some bootstraps readable, by downloading and decrypting them on demand. Confined to one thread.
 */
final class Downloads implements PointInTime.Fetcher {
    private final BackupBucket bucket;
    private final List<Inventory> directories;
    private final boolean remote;
    private final WorkProgress progress;
    private final Map<Path, String> damaged = new HashMap<>();
    private final Set<Path> present = new HashSet<>();
    private long done;

    /** @param remote false if the files can be read where they are */
    Downloads(BackupBucket bucket, List<Inventory> directories, boolean remote, WorkProgress progress) {
        this.bucket = bucket;
        this.directories = List.copyOf(directories);
        this.remote = remote;
        this.progress = progress;
    }

    BackupBucket bucket() {
        return bucket;
    }

    List<Inventory> directories() {
        return directories;
    }

    /**
     * Returns those of the files that are usable: the encrypted ones if there is a key, and otherwise the unencrypted
     * ones.
     *
     * @param toNewest whether the result must include the newest state
     * @param place where the files are, for messages
     * @throws ArchiveException when no full backup is usable, or the newest state is wanted and is not usable
     */
    Catalog usable(Catalog files, boolean toNewest, String place) throws ArchiveException {
        Catalog usable = files.among(file -> isUsable(file));
        Catalog other = files.among(file -> !isUsable(file));
        int order = Long.compare(other.highestRevision(), usable.highestRevision());
        boolean newer = order > 0 || (order == 0 && other.newest().isAfter(usable.newest()));
        if (usable.fulls().isEmpty() ? !other.fulls().isEmpty() : newer && toNewest) {
            throw bucket.wrongForm("the newest backups in " + place + " are");
        }
        return usable;
    }

    private boolean isUsable(Path file) {
        return directories.stream().anyMatch(inventory -> inventory.bytes().containsKey(file));
    }

    /** Calls {@link PointInTime#find} with these usable files, and with the folded segments that it may need. */
    PointInTime find(Path place, Catalog usable, Target target, boolean withoutHash) throws IOException {
        return PointInTime.find(place, RestoreWindow.around(target, usable, this), this, target, withoutHash, progress);
    }

    /** Receives segments. */
    @FunctionalInterface
    interface SegmentVisitor {
        void visit(Segment segment) throws IOException;
    }

    /**
     * Visits these usable segments, and the folded ones between them. Within a directory, the
     * segments of each writer come in order.
     */
    void forEachSegment(Catalog usable, SegmentVisitor visitor) throws IOException {
        for (Inventory inventory : directories()) {
            BackupDirectory directory = inventory.directory();
            List<Segment> listed =
                    usable.among(file -> file.startsWith(directory.path())).segments();
            if (listed.isEmpty() || inventory.folded().isEmpty()) {
                for (Segment segment : listed) {
                    visitor.visit(segment);
                }
                continue;
            }
            Map<Writer, Position> limits = new HashMap<>();
            listed.forEach(segment -> limits.put(segment.writer(), segment.limit()));
            bucket.forEach(directory.relative(directory.archive()) + '/', (name, readable, bytes) -> {
                Segment segment = readable ? directory.segmentNamed(name) : null;
                Position limit = segment == null ? null : limits.get(segment.writer());
                if (segment != null && limit != null && segment.after() <= limit.revision()) {
                    visitor.visit(segment.limitedTo(limit));
                }
            });
        }
    }

    @Override
    public void fetch(Path file) throws IOException {
        String known = damaged.get(file);
        if (known != null) {
            throw new ArchiveException(known);
        }
        if (!remote || present.contains(file)) {
            return;
        }
        Inventory inventory = directories.stream()
                .filter(each -> file.startsWith(each.directory().path()))
                .findAny()
                .orElseThrow();
        BackupDirectory directory = inventory.directory();
        directory.prepare();
        long all = inventory.bytes().getOrDefault(file, 0L);
        done = 0;
        try {
            bucket.download(directory.relative(file), file, bytes -> {
                done += bytes;
                progress.at("downloading", done, Math.max(done, all));
            });
            present.add(file);
        } catch (ArchiveException e) {
            damaged.put(file, String.valueOf(e.getMessage()));
            Files.deleteIfExists(file);
            throw e;
        }
    }

    /** Deletes all downloads, to free their space. They are downloaded again if they are needed. */
    void release() throws IOException {
        for (Path file : present) {
            Files.deleteIfExists(file);
        }
        present.clear();
    }
}
