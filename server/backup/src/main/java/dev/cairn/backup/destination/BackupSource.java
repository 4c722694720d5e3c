package dev.cairn.backup.destination;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.remote.BackupBucket;
import dev.cairn.backup.remote.Encryption;
import dev.cairn.config.BucketUrl;
import dev.cairn.gotext.GoErrors;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The backups at the <i>place</i> that an operator names, in a directory or a bucket. {@code BACKUPS} selects all
 * bootstraps, {@code BACKUPS/CLUSTER} those with one cluster ID, and {@code BACKUPS/CLUSTER-BOOTSTRAP} a single one.
 * Messages name files by their path at that place, not by that of a download. Confined to one thread.
 */
public final class BackupSource {
    /** A cluster ID alone selects all its bootstraps. With this suffix it selects only the directory without one. */
    private static final String NO_BOOTSTRAP_ID = '-' + BackupDirectory.hex(0);

    private final BackupBucket top;
    private final ListingLimits limits;
    private final String topPlace;
    private final String place;

    /** The directory in which the files can be read as they are; null if they must be downloaded or decrypted. */
    private final @Nullable Path local;

    /** The subdirectory that the operator named; null if the operator named the whole backup directory or prefix. */
    private final @Nullable String named;

    /** The last listing of each directory. Another one may take minutes. */
    private final Map<String, Inventory> listed = new HashMap<>();

    /**
     * A point in time that was found in the backups.
     *
     * @param fullBackup the location of the full backup, for messages
     * @param origin the earliest known directory of the cluster. The restored cluster gets a link to it.
     * @param notes sentences for the operator
     */
    public record Found(PointInTime point, Branch branch, String fullBackup, String origin, List<String> notes) {}

    /**
     * The highest revision and the latest time that the file names of some clusters show.
     *
     * @param newest the time of the newest backup or link; {@link Instant#MIN} if there is none
     */
    public record Reach(long highestRevision, Instant newest) {
        /** Links count too. A restored cluster writes its link at once, but its first backup may take long or fail. */
        static Reach of(List<Inventory> bootstraps) {
            Catalog files = bootstraps.stream().map(Inventory::files).reduce(Catalog.EMPTY, Catalog::and);
            List<BackupLink> links = bootstraps.stream()
                    .flatMap(inventory -> inventory.links().stream())
                    .toList();
            return new Reach(
                    links.stream().mapToLong(BackupLink::revision).reduce(files.highestRevision(), Math::max),
                    links.stream()
                            .map(BackupLink::time)
                            .reduce(files.newest(), BinaryOperator.maxBy(Instant::compareTo)));
        }
    }

    private BackupSource(
            BackupBucket top, ListingLimits limits, String topPlace, @Nullable Path local, @Nullable String named) {
        this.limits = limits;
        this.top = top;
        this.topPlace = topPlace;
        this.place = named == null ? topPlace : topPlace + '/' + named;
        this.local = local;
        this.named = named;
    }

    public static BackupSource of(BackupBucket bucket) throws IOException {
        return of(bucket, ListingLimits.DEFAULT);
    }

    public static BackupSource of(BackupBucket bucket, ListingLimits limits) throws IOException {
        boolean one = BackupDirectory.isBootstrapDirectory(bucket.url().name())
                && bucket.bootstrapDirectories().isEmpty();
        BackupBucket top = one ? bucket.parent() : bucket;
        return new BackupSource(
                top, limits, top.url().toString(), null, one ? bucket.url().name() : null);
    }

    /** @param encryption the key, if the directory is a download of encrypted objects */
    public static BackupSource of(Path directory, @Nullable Encryption encryption) throws IOException {
        if (!Files.isDirectory(directory) && !isSelector(directory)) {
            throw new ArchiveException(directory + " is not a backup directory");
        }
        Path absolute = Files.isSymbolicLink(directory)
                ? directory.toRealPath()
                : directory.toAbsolutePath().normalize();
        Path parent = absolute.getParent();
        Path top = parent != null
                        && bucketAt(absolute, null).bootstrapDirectories().isEmpty()
                ? parent
                : absolute;
        return new BackupSource(
                bucketAt(top, encryption),
                ListingLimits.DEFAULT,
                top.toString(),
                encryption == null ? top : null,
                top.equals(absolute) ? null : String.valueOf(absolute.getFileName()));
    }

    /** Whether the path does not exist, but ends with a cluster ID that selects backups in its parent directory. */
    public static boolean isSelector(Path path) {
        String name = String.valueOf(path.getFileName());
        return !Files.exists(path) && BackupDirectory.isClusterId(selectedBy(name));
    }

    static BackupBucket bucketAt(Path directory, @Nullable Encryption encryption) {
        return new BackupBucket(
                new DirectoryBucket(directory), new BucketUrl("local", "", null, null, false, null), encryption);
    }

    /**
     * Lists the directories that the place selects.
     *
     * @param scratch where files are downloaded to, once they are needed
     * @throws ArchiveException when the place has no full backup
     */
    public BranchChoice open(Path scratch, WorkProgress progress) throws IOException {
        return openUnlessEmpty(scratch, progress)
                .orElseThrow(() -> new ArchiveException(place + " has no full backup"));
    }

    /** As {@link #open}, but empty when the place has no full backup. */
    public Optional<BranchChoice> openUnlessEmpty(Path scratch, WorkProgress progress) throws IOException {
        Path root = local == null ? scratch : local;
        List<Inventory> found = new ArrayList<>();
        if (named != null && !BackupDirectory.isClusterId(named)) {
            found.add(list(root, selectedBy(named)));
        } else {
            String cluster = named == null ? "" : named;
            for (String name : top.bootstrapDirectories()) {
                Inventory inventory = list(root, name);
                if (name.startsWith(cluster)
                        || inventory.links().stream()
                                .anyMatch(link -> link.directory().startsWith(cluster))) {
                    found.add(inventory);
                }
            }
        }
        if (found.stream().allMatch(inventory -> inventory.files().fulls().isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(new BranchChoice(this, new Downloads(top, found, local == null, progress), root, progress));
    }

    /** Reads all names in a directory. No full backup is folded, because {@code backup list} shows them all. */
    private Inventory list(Path root, String name) throws IOException {
        InventoryBuilder builder = new InventoryBuilder(
                BackupDirectory.named(root, name), new ListingLimits(Integer.MAX_VALUE, limits.segments()), true, null);
        builder.read(top);
        Inventory inventory = builder.build();
        listed.put(name, inventory);
        return inventory;
    }

    /**
     * The reach of all bootstraps, including those that the place does not select. Clients may have seen the revisions
     * of any of them.
     */
    public Reach known() throws IOException {
        try {
            List<Inventory> all = new ArrayList<>();
            for (String name : named != null && !BackupDirectory.isBootstrapDirectory(named)
                    ? List.of(named)
                    : top.bootstrapDirectories()) {
                Inventory seen = listed.get(name);
                all.add(seen == null ? list(Path.of("unread"), name) : seen);
            }
            return Reach.of(all);
        } catch (IOException e) {
            throw new IOException(
                    "cannot find the highest revision in " + topPlace + ": " + GoErrors.text(e)
                            + "; choose it with --first-revision",
                    e);
        }
    }

    /** Returns a warning if the operator has named one directory, but another directory has newer backups. */
    List<String> notesOnOthers(List<Inventory> selected) {
        if (named == null) {
            return List.of();
        }
        try {
            Reach own = Reach.of(selected);
            Reach all = known();
            return all.highestRevision() > own.highestRevision() && all.newest().isAfter(own.newest())
                    ? List.of(topPlace + " has newer backups of another cluster. If this one was recovered or"
                            + " restored, they may be the ones that you want.")
                    : List.of();
        } catch (IOException e) {
            return List.of("Cannot look for newer backups in " + topPlace + ".");
        }
    }

    /** The place that the operator has named. */
    public String place() {
        return place;
    }

    /** The whole backup directory or prefix, even if the operator has named only a part of it. */
    String topPlace() {
        return topPlace;
    }

    /** The command-line argument that selects only this directory. */
    String placeOf(String directory) {
        return topPlace + '/' + directory + (BackupDirectory.isClusterId(directory) ? NO_BOOTSTRAP_ID : "");
    }

    /** The name of the directory that the last part of a place selects. No bootstrap has the ID 0. */
    private static String selectedBy(String selector) {
        return selector.replaceFirst(NO_BOOTSTRAP_ID + "$", "");
    }
}
