package dev.cairn.backup.remote;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Branch;
import dev.cairn.backup.archive.BucketListing;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.Inventory;
import dev.cairn.backup.archive.LegacyLayout;
import dev.cairn.backup.archive.PointInTime;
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
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The backups at the <i>place</i> that an operator names, in a directory or a bucket. {@code BACKUPS} selects all
 * bootstraps, {@code BACKUPS/CLUSTER} those with one cluster ID, and {@code BACKUPS/CLUSTER-BOOTSTRAP} a single one.
 * Messages name files by their path at that place, not by that of a download. Confined to one thread.
 */
public final class BackupSource {
    private final BackupBucket top;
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
    public record Found(PointInTime way, Branch branch, String fullBackup, String origin, List<String> notes) {}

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
                    .flatMap(bootstrapId -> bootstrapId.links().stream())
                    .toList();
            return new Reach(
                    links.stream().mapToLong(BackupLink::revision).reduce(files.highestRevision(), Math::max),
                    links.stream()
                            .map(BackupLink::time)
                            .reduce(files.newest(), BinaryOperator.maxBy(Instant::compareTo)));
        }
    }

    private BackupSource(BackupBucket top, String topPlace, @Nullable Path local, @Nullable String named) {
        this.top = top;
        this.topPlace = topPlace;
        this.place = named == null ? topPlace : topPlace + '/' + named;
        this.local = local;
        this.named = named;
    }

    public static BackupSource of(BackupBucket bucket) throws IOException {
        boolean one = BackupDirectory.isBootstrapDirectory(bucket.url().name())
                && bucket.bootstrapDirectories().isEmpty();
        BackupBucket top = one ? bucket.parent() : bucket;
        return new BackupSource(
                top, top.url().toString(), null, one ? bucket.url().name() : null);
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
                top.toString(),
                encryption == null ? top : null,
                top.equals(absolute) ? null : String.valueOf(absolute.getFileName()));
    }

    /** Whether the path does not exist, but ends with a cluster ID that selects backups in its parent directory. */
    public static boolean isSelector(Path path) {
        String name = String.valueOf(path.getFileName());
        return !Files.exists(path) && BackupDirectory.isClusterId(LegacyLayout.selectedBy(name));
    }

    private static BackupBucket bucketAt(Path directory, @Nullable Encryption encryption) {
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
        Path root = local == null ? scratch : local;
        List<BucketListing> found = new ArrayList<>();
        if (named != null && !BackupDirectory.isClusterId(named)) {
            found.add(list(root, LegacyLayout.selectedBy(named)));
        } else {
            String cluster = named == null ? "" : named;
            for (String name : top.bootstrapDirectories()) {
                BucketListing listing = list(root, name);
                if (name.startsWith(cluster)
                        || listing.all().links().stream()
                                .anyMatch(link -> link.directory().startsWith(cluster))) {
                    found.add(listing);
                }
            }
        }
        if (found.stream().allMatch(listing -> listing.all().files().fulls().isEmpty())) {
            throw new ArchiveException(place + " has no full backup");
        }
        return new BranchChoice(this, new Downloads(top, found, local == null, progress), root, progress);
    }

    private BucketListing list(Path root, String name) throws IOException {
        BucketListing listing = top.list(BackupDirectory.named(root, name));
        listed.put(name, listing.all());
        return listing;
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
                all.add(seen == null ? list(Path.of("unread"), name).all() : seen);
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
    String place() {
        return place;
    }

    /** The whole backup directory or prefix, even if the operator has named only a part of it. */
    String topPlace() {
        return topPlace;
    }

    /** The command-line argument that selects only this directory. */
    String placeOf(String directory) {
        return topPlace + '/' + LegacyLayout.selectorOf(directory);
    }
}
