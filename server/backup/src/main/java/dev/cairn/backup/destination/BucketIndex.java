package dev.cairn.backup.destination;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.remote.BackupBucket;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists a member's directory in a bucket. Thread-safe, but only one thread scans and deletes. Calls wait for each
 * other's requests.
 *
 * <p>The requests of {@link #list} do not depend on the age of the bucket. The first call reads only the segments after
 * the last {@link #RECENT_FULLS} full backups, and later calls only the newest files. That is enough for uploads.
 * Retention must also know that there is no old fork, so the writer <i>scans</i> all names in the background, a few
 * pages at a time.
 */
public final class BucketIndex extends DestinationIndex {
    private static final Logger LOG = LoggerFactory.getLogger(BucketIndex.class);
    private static final int RECENT_FULLS = 8;
    private static final int SCAN_STEP_PAGES = 4;

    private final BackupBucket bucket;
    private final BackupDirectory directory;
    private final BooleanSupplier isWriter;

    /** Fair, so that a series of deletions does not hold up the uploads. */
    private final ReentrantLock lock = new ReentrantLock(true);

    @GuardedBy("lock")
    private @Nullable InventoryBuilder listed;

    /** A scan, and the name after which it continues. */
    private record Scan(InventoryBuilder builder, Path level, String after) {}

    private @Nullable Scan scan;

    /** @param isWriter a series of deletions stops as soon as this returns false */
    public BucketIndex(BackupBucket bucket, BackupDirectory directory, DirectoryIndex local, BooleanSupplier isWriter) {
        super(local.host);
        this.bucket = bucket;
        this.directory = directory;
        this.isWriter = isWriter;
    }

    /**
     * Lists the recent objects, and returns them with the older ones that are known.
     *
     * @param timeline the last timeline of the member
     */
    public Destination list(long timeline) throws IOException {
        return new Destination(this, read(), timeline);
    }

    private Inventory read() throws IOException {
        // A full backup beyond this revision may be another cluster's.
        long revision = host.revision().getAsLong();
        lock.lock();
        try {
            InventoryBuilder next = listed == null ? null : refresh(listed);
            listed = next == null ? readRecent(revision) : next;
            return listed.build();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable InventoryBuilder refresh(InventoryBuilder known) throws IOException {
        InventoryBuilder next = known.beginRefresh();
        next.read(bucket);
        return next.endRefresh() ? next : null;
    }

    private InventoryBuilder readRecent(long revision) throws IOException {
        InventoryBuilder first = new InventoryBuilder(directory, host.limits(), true, null);
        first.readLevel(bucket, directory.path(), "");
        List<Full> fulls = first.build().files().fulls().stream()
                .filter(full -> full.revision() <= revision)
                .toList();
        if (fulls.size() > RECENT_FULLS) {
            first.skipSegmentsBefore(fulls.get(fulls.size() - RECENT_FULLS));
        }
        first.readLevel(bucket, directory.archive(), "");
        return first;
    }

    /**
     * Begins a scan if retention needs one and none is running. Returns whether it has begun one.
     *
     * @param known the last listing, which tells whose files expire
     * @param outdated whether old objects should be listed in any case, because others may have changed them
     */
    public boolean beginScan(Destination known, boolean outdated) {
        lock.lock();
        try {
            if (scan != null || listed == null || !(listed.needsScan() || (outdated && listed.hasOldFiles()))) {
                return false;
            }
            scan = new Scan(new InventoryBuilder(directory, host.limits(), true, known.own), directory.path(), "");
            return true;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reads the next pages of the scan, if one is running, and returns whether that has ended it. After a failure, the
     * next call repeats only that page.
     */
    public boolean continueScan() throws IOException {
        for (int page = 0; page < SCAN_STEP_PAGES && scan != null; page++) {
            Scan running = scan;
            String next = running.builder().readPage(bucket, running.level(), running.after());
            if (next != null) {
                scan = new Scan(running.builder(), running.level(), next);
            } else if (running.level().equals(directory.path())) {
                scan = new Scan(running.builder(), directory.archive(), "");
            } else {
                scan = null;
                lock.lock();
                try {
                    listed = running.builder();
                } finally {
                    lock.unlock();
                }
                return true;
            }
        }
        return false;
    }

    /** Notes an upload. The object may be too old for {@link #list} to find it. */
    public void uploaded(Path object, long bytes) {
        lock.lock();
        try {
            if (listed != null) {
                listed.add(object, bytes);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    void mark(BackupDirectory in, String name) throws IOException {
        bucket.mark(in, name);
    }

    @Override
    void unmark(BackupDirectory in, String name) throws IOException {
        bucket.unmark(in, name);
    }

    @Override
    List<Inventory> siblings(BackupDirectory beside, Predicate<String> names) throws IOException {
        List<Inventory> found = new ArrayList<>();
        for (String name : bucket.bootstrapDirectories()) {
            if (names.test(name)) {
                BackupDirectory sibling = BackupDirectory.named(beside.top(), name);
                InventoryBuilder builder = new InventoryBuilder(sibling, host.limits(), true, null);
                builder.readPage(bucket, sibling.path(), "");
                if (builder.readPage(bucket, sibling.archive(), "") != null) {
                    builder.readLevel(bucket, sibling.archive(), BackupDirectory.AFTER_SEGMENTS);
                }
                found.add(builder.build());
            }
        }
        return found;
    }

    @Override
    long storedBytes(long fileBytes) {
        return bucket.storedBytes(fileBytes);
    }

    @Override
    Optional<Destination> listForDeletion(Destination known) {
        // A running scan may already have seen an object, and would bring its name back.
        return scan == null ? Optional.of(known) : Optional.empty();
    }

    @Override
    void delete(Inventory inventory, List<Path> files) throws IOException {
        int removed = 0;
        while (removed < files.size() && isWriter.getAsBoolean()) {
            Path file = files.get(removed++);
            if (inventory.unusable().contains(file)) {
                deleteObject(file, false);
            }
            if (inventory.bytes().containsKey(file)) {
                deleteObject(file, true);
            }
        }
        if (removed > 0) {
            LOG.atInfo()
                    .setMessage("removed old backups from bucket")
                    .addKeyValue("objects", removed)
                    .addKeyValue("url", bucket.url())
                    .log();
        }
    }

    private void deleteObject(Path file, boolean usable) throws IOException {
        lock.lock();
        try {
            bucket.delete(directory, file, usable);
            Objects.requireNonNull(listed).remove(file, usable);
        } finally {
            lock.unlock();
        }
    }
}
