package dev.cairn.backup.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.BucketListing;
import dev.cairn.backup.archive.Outline;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * What a member knows of its directory in a bucket. Thread-safe, but only one thread calls {@link #beginScan},
 * {@link #continueScan} and {@link #delete}. Calls wait for each other's requests.
 *
 * <p>The requests of {@link #list} do not depend on the age of the bucket. The first call reads only the segments after
 * the last {@link #RECENT_FULLS} full backups, and later calls only the newest files of the {@link Outline}. That is
 * enough for uploads. Retention must also know that there is no old fork, so the writer <i>scans</i> all names in the
 * background, a few pages at a time.
 */
public final class BucketIndex {
    private static final int RECENT_FULLS = 8;
    private static final int SCAN_STEP_PAGES = 4;

    private final BackupBucket bucket;
    private final BackupDirectory directory;

    /** Fair, so that a series of deletions does not hold up the uploads. */
    private final ReentrantLock lock = new ReentrantLock(true);

    @GuardedBy("lock")
    private @Nullable Outline outline;

    /** A scan, and the name after which it goes on. */
    private record Scan(Outline outline, Path level, String after) {}

    private @Nullable Scan scan;

    public BucketIndex(BackupBucket bucket, BackupDirectory directory) {
        this.bucket = bucket;
        this.directory = directory;
    }

    public BackupDirectory directory() {
        return directory;
    }

    /**
     * Lists the recent objects, and returns them with the older ones that are known.
     *
     * @param revision that of the member's store. A full backup beyond it may be another cluster's.
     */
    public BucketListing list(long revision) throws IOException {
        lock.lock();
        try {
            Outline next = outline == null ? null : refresh(outline);
            outline = next == null ? listRecent(revision) : next;
            return outline.listing();
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Outline refresh(Outline known) throws IOException {
        Outline next = known.beginRefresh();
        bucket.readLevel(next, directory.path(), "");
        bucket.readLevel(next, directory.archive(), "");
        return next.endRefresh() ? next : null;
    }

    private Outline listRecent(long revision) throws IOException {
        Outline first = bucket.newOutline(directory, null);
        bucket.readLevel(first, directory.path(), "");
        List<Full> fulls = first.listing().all().files().fulls().stream()
                .filter(full -> full.revision() <= revision)
                .toList();
        if (fulls.size() > RECENT_FULLS) {
            first.skipSegmentsBefore(fulls.get(fulls.size() - RECENT_FULLS));
        }
        bucket.readLevel(first, directory.archive(), "");
        return first;
    }

    /**
     * Begins a scan if retention needs one and none is running. Returns whether it has begun one.
     *
     * @param own the member's branch
     * @param outdated whether old objects should be looked at in any case, because others may have changed them
     */
    public boolean beginScan(Branch own, boolean outdated) {
        lock.lock();
        try {
            if (scan != null
                    || outline == null
                    || !(outline.needsFullListing() || (outdated && outline.hasOldFiles()))) {
                return false;
            }
            scan = new Scan(bucket.newOutline(directory, own), directory.path(), "");
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Whether a scan is running. Nothing may be deleted meanwhile, because the scan may already have seen it. */
    public boolean isScanning() {
        return scan != null;
    }

    /** Reads the next pages of the scan, if one is running. After a failure, the next call repeats only that page. */
    public void continueScan() throws IOException {
        for (int page = 0; page < SCAN_STEP_PAGES && scan != null; page++) {
            Scan running = scan;
            String next = bucket.readPage(running.outline(), running.level(), running.after());
            if (next != null) {
                scan = new Scan(running.outline(), running.level(), next);
            } else if (running.level().equals(directory.path())) {
                scan = new Scan(running.outline(), directory.archive(), "");
            } else {
                scan = null;
                lock.lock();
                try {
                    outline = running.outline();
                } finally {
                    lock.unlock();
                }
            }
        }
    }

    /** Notes an upload. The object may be too old for {@link #list} to find it. */
    public void uploaded(Path object, long bytes) {
        lock.lock();
        try {
            Objects.requireNonNull(outline).add(object, bytes);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Removes the object of a file.
     *
     * @param usable true for an object in {@link BucketListing#bytes}, false for one in {@link BucketListing#other}
     */
    public void delete(Path file, boolean usable) throws IOException {
        lock.lock();
        try {
            bucket.delete(directory, file, usable);
            Objects.requireNonNull(outline).remove(file, usable);
        } finally {
            lock.unlock();
        }
    }
}
