package dev.cairn.backup.schedule;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Segment;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.Outline;
import dev.cairn.backup.archive.SegmentEnds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The backup directory of a member, shared by its archive, its full backups and its uploads. Thread-safe; a call may
 * wait for another thread's listing.
 *
 * <p>A file system cannot list only the newest names. So the listing of a directory with old files is used for a time
 * that grows with their number, which keeps the average cost constant. This member's own changes show at once.
 */
final class LocalBackups {
    /** A listing of 90 days of segments is used for a minute, and one of three years for 13 minutes. */
    private static final long REUSE_NANOS_PER_FILE = TimeUnit.MICROSECONDS.toNanos(500);

    private final Supplier<BackupDirectory> directories;
    private final BackupHost host;
    private final SegmentEnds ends = new SegmentEnds();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable Outline listed;

    @GuardedBy("lock")
    private long listedUntilNanos;

    /** This member's branch at the last survey. */
    private volatile @Nullable Branch own;

    /** @param directories returns the directory, which changes if the bootstrap ID does */
    LocalBackups(Supplier<BackupDirectory> directories, BackupHost host) {
        this.directories = directories;
        this.host = host;
    }

    BackupDirectory directory() {
        return directories.get();
    }

    SegmentEnds ends() {
        return ends;
    }

    /** Lists the directory. Changes nothing. */
    BackupBranches survey(BackupDirectory directory, long timeline) throws IOException {
        Inventory found = list(directory);
        ends.retain(found.files().segments());
        BackupBranches survey = BackupBranches.of(found, timeline, host.timelines(), ends);
        own = survey.own();
        return survey;
    }

    private Inventory list(BackupDirectory directory) throws IOException {
        synchronized (lock) {
            if (listed != null
                    && listed.directory().path().equals(directory.path())
                    && host.nanos().nanos() - listedUntilNanos < 0) {
                return listed.listing().all();
            }
            Outline outline = new Outline(directory, host.limits(), false, own);
            long[] files = {0};
            for (Path level : List.of(directory.path(), directory.archive())) {
                BackupDirectory.forEachName(level, name -> {
                    files[0]++;
                    outline.add(level, name, true, 0);
                });
            }
            listed = outline.hasOldFiles() ? outline : null;
            listedUntilNanos = host.nanos().nanos() + files[0] * REUSE_NANOS_PER_FILE;
            return outline.listing().all();
        }
    }

    /** The oldest segments that match, also among those that a survey omits; no more than a survey has new ones. */
    List<Segment> oldestSegments(BackupDirectory directory, Predicate<Segment> wanted) throws IOException {
        NavigableSet<Segment> found = new TreeSet<>(Catalog.SEGMENT_ORDER);
        BackupDirectory.forEachName(directory.archive(), name -> {
            Segment segment = directory.segmentNamed(name);
            if (segment != null
                    && wanted.test(segment)
                    && found.add(segment)
                    && found.size() > host.limits().segments()) {
                found.pollLast();
            }
        });
        return List.copyOf(found);
    }

    /** Lists the directory anew, and writes the markers that must be there before the first file of the timeline. */
    BackupBranches enter(Timeline timeline) throws IOException {
        BackupDirectory directory = directory();
        directory.prepare();
        forgetListing();
        BackupBranches survey = survey(directory, timeline.id());
        survey.addMissing(host.timelines().edgesTo(timeline.id()), name -> mark(directory, name));
        return survey;
    }

    void mark(BackupDirectory directory, String name) throws IOException {
        directory.mark(name);
        created(directory.archive().resolve(name));
    }

    /** Notes a file that this member has created. */
    void created(Path file) {
        synchronized (lock) {
            if (listed != null && file.startsWith(listed.directory().path())) {
                listed.add(file, 0);
            }
        }
    }

    /** Deletes a file, and returns whether it existed. */
    boolean delete(Path file) throws IOException {
        boolean existed = Files.deleteIfExists(file);
        forgetListing();
        return existed;
    }

    /** Makes the next survey read the directory. */
    void forgetListing() {
        synchronized (lock) {
            listed = null;
        }
    }
}
