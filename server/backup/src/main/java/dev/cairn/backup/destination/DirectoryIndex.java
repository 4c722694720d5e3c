package dev.cairn.backup.destination;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.SegmentEnds;
import dev.cairn.files.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the backup directory of a member, for its archive, its full backups and its uploads. Thread-safe; a call may
 * wait for another thread's listing.
 *
 * <p>A file system cannot list only the newest names. So the listing of a directory with old files is reused for a time
 * that grows with their number, which keeps the average cost constant. This member's own changes show at once.
 */
public final class DirectoryIndex extends DestinationIndex {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryIndex.class);

    /** A listing of 90 days of segments is used for a minute, and one of three years for 13 minutes. */
    private static final long REUSE_NANOS_PER_FILE = TimeUnit.MICROSECONDS.toNanos(500);

    /** How many full backups, and how many segments, are listed in the directory of another bootstrap. */
    private static final int SIBLING_FILES_MAX = 1000;

    private final Supplier<BackupDirectory> directories;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable InventoryBuilder listed;

    @GuardedBy("lock")
    private long listedUntilNanos;

    /** This member's branch at the last listing. */
    private volatile @Nullable Branch own;

    /** @param directories returns the directory, which changes if the bootstrap ID does */
    public DirectoryIndex(Supplier<BackupDirectory> directories, DestinationHost host) {
        super(host);
        this.directories = directories;
    }

    public BackupDirectory directory() {
        return directories.get();
    }

    public SegmentEnds ends() {
        return host.ends();
    }

    /**
     * Lists the directory. Changes nothing.
     *
     * @param timeline the last timeline of the member
     */
    public Destination list(BackupDirectory directory, long timeline) throws IOException {
        Inventory inventory = read(directory);
        ends().retain(inventory.files().segments());
        Destination destination = new Destination(this, inventory, timeline);
        own = destination.own;
        return destination;
    }

    /** Like {@link #list}, but never reuses an earlier listing. */
    private Destination listAgain(BackupDirectory directory, long timeline) throws IOException {
        forgetListing();
        return list(directory, timeline);
    }

    private Inventory read(BackupDirectory directory) throws IOException {
        synchronized (lock) {
            if (listed != null
                    && listed.directory().path().equals(directory.path())
                    && host.nanos().nanos() - listedUntilNanos < 0) {
                return listed.build();
            }
            InventoryBuilder builder = new InventoryBuilder(directory, host.limits(), false, own);
            long files = addNames(builder, Long.MAX_VALUE);
            listed = builder.hasOldFiles() ? builder : null;
            listedUntilNanos = host.nanos().nanos() + files * REUSE_NANOS_PER_FILE;
            return builder.build();
        }
    }

    /** Adds all markers and links, and at most this many backups of each level. Returns the number of names read. */
    private static long addNames(InventoryBuilder builder, long backupsMax) throws IOException {
        long[] names = {0};
        for (Path level :
                List.of(builder.directory().path(), builder.directory().archive())) {
            long before = names[0];
            BackupDirectory.forEachName(level, name -> {
                if (names[0]++ - before < backupsMax || name.compareTo(BackupDirectory.AFTER_SEGMENTS) > 0) {
                    builder.add(level, name, true, 0);
                }
            });
        }
        return names[0];
    }

    /** Creates the directory, writes the markers that must precede the first file of the timeline, and lists it. */
    public Destination prepare(long timeline) throws IOException {
        BackupDirectory directory = directory();
        directory.prepare();
        Destination destination = listAgain(directory, timeline);
        destination.markTimelines();
        return destination;
    }

    /** Notes a file that this member has created. */
    public void created(Path file) {
        synchronized (lock) {
            if (listed != null && file.startsWith(listed.directory().path())) {
                listed.add(file, 0);
            }
        }
    }

    /** Makes the next listing read the directory. Call it after removing a file. */
    public void forgetListing() {
        synchronized (lock) {
            listed = null;
        }
    }

    @Override
    void mark(BackupDirectory directory, String name) throws IOException {
        directory.mark(name);
        created(directory.archive().resolve(name));
    }

    @Override
    void unmark(BackupDirectory directory, String name) throws IOException {
        Files.deleteIfExists(directory.archive().resolve(name));
        forgetListing();
    }

    @Override
    List<Inventory> siblings(BackupDirectory directory, Predicate<String> names) throws IOException {
        List<Inventory> found = new ArrayList<>();
        for (Path each : Directories.list(directory.top())) {
            String name = String.valueOf(each.getFileName());
            if (BackupDirectory.isBootstrapDirectory(name) && names.test(name)) {
                InventoryBuilder builder =
                        new InventoryBuilder(BackupDirectory.named(directory.top(), name), host.limits(), false, null);
                addNames(builder, SIBLING_FILES_MAX);
                found.add(builder.build());
            }
        }
        return found;
    }

    @Override
    long storedBytes(long fileBytes) {
        return fileBytes;
    }

    @Override
    Optional<Destination> listForDeletion(Destination known) throws IOException {
        // The known listing may be minutes old, and a clone may have begun to write since.
        return Optional.of(listAgain(known.directory(), known.own.id()));
    }

    @Override
    void delete(Inventory inventory, List<Path> files) throws IOException {
        for (Path file : files) {
            if (Files.deleteIfExists(file)) {
                LOG.atInfo()
                        .setMessage("removed old backup")
                        .addKeyValue("file", file)
                        .log();
            }
            forgetListing();
        }
        Directories.sync(inventory.directory().path());
    }
}
