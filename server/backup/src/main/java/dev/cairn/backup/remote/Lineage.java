package dev.cairn.backup.remote;

import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.backup.archive.Catalog;
import dev.cairn.backup.archive.NewestState;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.remote.BackupSource.Founding;
import dev.cairn.storage.directory.Link;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Directories of backups that are shown to hold one history. Immutable.
 *
 * <p><b>One cluster</b> has several directories if it wrote backups before it had its founding ID. {@link Link}s join
 * them. Earlier releases gave twins one directory, so a link to that one is only a claim: no other cluster may make it,
 * and the revisions in both directories must rise with the time.
 *
 * <p><b>A restored cluster</b> succeeds another if it was restored with the flags of the first one, after the archive
 * of its predecessor had ended, and above its revisions. A clone fails that test, because the original goes on.
 *
 * <p><b>A forced cluster</b> has taken the address of a member, which may have lagged. So it succeeds the cluster of
 * that member at any revision, unless that has written a backup since.
 */
final class Lineage {
    /** By how much the dates of one state may differ: by rounding, and between the clocks of two leaders. */
    private static final Duration SKEW = Duration.ofSeconds(2);

    /** Oldest first. */
    private final List<Cluster> clusters;

    /** By directory; empty if there is only one. */
    private final Map<String, NewestState> ends;

    /** Reads how far the backups in a directory reach. */
    @FunctionalInterface
    interface Ends {
        NewestState of(Founding founding) throws IOException;
    }

    /** The directories of one cluster, and the names that they have or continue. */
    private record Cluster(List<Founding> directories, Set<String> names) {
        /** The link to its predecessor, of the member that was made first. */
        Optional<Link> descent() {
            return directories.stream()
                    .flatMap(founding -> founding.links().stream())
                    .filter(Link::isToPredecessor)
                    .min(Comparator.comparing(Link::time));
        }

        Instant made() {
            return descent().map(Link::time).orElse(Instant.MIN);
        }

        Catalog files() {
            return directories.stream().map(Founding::files).reduce(Catalog.EMPTY, Catalog::and);
        }
    }

    /** The store had this revision at this time. */
    private record Point(Founding founding, OptionalLong line, Instant time, long revision) {}

    private Lineage(List<Cluster> clusters, Map<String, NewestState> ends) {
        this.clusters = clusters;
        this.ends = ends;
    }

    /** Returns null if the directories may hold several histories. At least one of them must have a full backup. */
    static @Nullable Lineage of(List<Founding> directories, Ends reader) throws IOException {
        List<Cluster> clusters = clusters(directories);
        if (!haveOneOrigin(clusters)) {
            return null;
        }
        List<Founding> used = withBackups(directories);
        Map<String, NewestState> ends = new HashMap<>();
        if (used.size() == 1) {
            return new Lineage(clusters, ends);
        }
        for (Founding founding : used) {
            ends.put(founding.name(), reader.of(founding));
        }
        Lineage lineage = new Lineage(clusters, ends);
        for (int i = 0; i < clusters.size(); i++) {
            if (!lineage.rises(clusters.get(i)) || (i > 0 && !lineage.succeeds(clusters.get(i), clusters.get(i - 1)))) {
                return null;
            }
        }
        return lineage;
    }

    private static List<Founding> withBackups(List<Founding> directories) {
        return directories.stream().filter(each -> !each.files().isEmpty()).toList();
    }

    private static List<Cluster> clusters(List<Founding> directories) {
        List<Cluster> found = new ArrayList<>();
        for (Founding founding : directories) {
            if (!founding.isUnlabelled()) {
                join(found, founding);
            }
        }
        found.removeIf(cluster -> cluster.files().isEmpty());
        for (Founding founding : withBackups(directories)) {
            if (founding.isUnlabelled()) {
                List<Cluster> claiming = found.stream()
                        .filter(cluster -> cluster.names().contains(founding.name()))
                        .toList();
                if (claiming.size() == 1) {
                    claiming.get(0).directories().add(founding);
                } else {
                    found.add(new Cluster(List.of(founding), Set.of(founding.name())));
                }
            }
        }
        found.sort(Comparator.comparing(Cluster::made));
        return found;
    }

    /** Adds a directory, and merges the clusters with which it shares the name of a labelled one. */
    private static void join(List<Cluster> clusters, Founding founding) {
        Cluster joined = new Cluster(new ArrayList<>(List.of(founding)), new HashSet<>(Set.of(founding.name())));
        founding.links().stream()
                .filter(link -> !link.isToPredecessor())
                .forEach(link -> joined.names().add(link.directory()));
        for (int i = clusters.size() - 1; i >= 0; i--) {
            if (clusters.get(i).names().stream()
                    .anyMatch(name -> !BackupDirectory.isUnlabelled(name)
                            && joined.names().contains(name))) {
                Cluster same = clusters.remove(i);
                joined.directories().addAll(same.directories());
                joined.names().addAll(same.names());
            }
        }
        clusters.add(joined);
    }

    /** Whether all clusters but the first descend from it. The directory of the very first may have been removed. */
    private static boolean haveOneOrigin(List<Cluster> clusters) {
        Set<String> ancestors = new HashSet<>();
        for (Cluster cluster : clusters) {
            Optional<String> ancestor = cluster.descent().map(Link::directory);
            if (!ancestors.isEmpty() && ancestor.filter(ancestors::contains).isEmpty()) {
                return false;
            }
            ancestor.ifPresent(ancestors::add);
            ancestors.addAll(cluster.names());
        }
        return true;
    }

    private NewestState end(Founding founding) {
        return ends.getOrDefault(founding.name(), NewestState.NONE);
    }

    private boolean succeeds(Cluster later, Cluster earlier) {
        Link link = later.descent().orElseThrow();
        List<NewestState> last = earlier.directories().stream().map(this::end).toList();
        if (last.stream().anyMatch(end -> end.flaw() != null || end.time().isAfter(link.time()))) {
            return false;
        }
        long first = later.files().lowestRevision();
        return link.kind() == Link.Kind.FORCED
                || (endsWithArchive(earlier.files()) && last.stream().allMatch(end -> end.revision() <= first));
    }

    /** Without an archive, a cluster that has stopped looks like one that waits for its next full backup. */
    private static boolean endsWithArchive(Catalog files) {
        List<Full> fulls = files.fulls();
        return !files.segments().isEmpty()
                && (fulls.isEmpty() || fulls.get(fulls.size() - 1).line().isPresent());
    }

    /** Whether the directories of a cluster have known ends, and no later date has a lower revision. */
    private boolean rises(Cluster cluster) {
        List<Founding> directories = withBackups(cluster.directories());
        if (directories.size() == 1) {
            return true;
        }
        List<Point> points = new ArrayList<>();
        for (Founding founding : directories) {
            NewestState end = end(founding);
            if (end.flaw() != null) {
                return false;
            }
            points.add(new Point(founding, OptionalLong.empty(), end.time(), end.revision()));
            for (Full full : founding.files().fulls()) {
                points.add(new Point(founding, full.line(), full.time(), full.revision()));
            }
        }
        return points.stream().noneMatch(one -> points.stream().anyMatch(other -> falls(one, other)));
    }

    private static boolean falls(Point from, Point to) {
        if (from.revision() <= to.revision() || !from.time().plus(SKEW).isBefore(to.time())) {
            return false;
        }
        // Within one founding or one line, that only shows a step of the clock.
        boolean sameLine = from.line().isPresent() && from.line().equals(to.line());
        return !from.founding().name().equals(to.founding().name())
                || (from.founding().isUnlabelled() && !sameLine);
    }

    /** The directories to try for a target, in this order; at least one. */
    List<Founding> candidates(Target target) {
        List<Founding> newestFirst = new ArrayList<>();
        for (Cluster cluster : clusters) {
            cluster.directories().stream()
                    .filter(founding -> !founding.files().fulls().isEmpty())
                    // Only a labelled directory has the users of each revision.
                    .sorted(Comparator.comparingLong(
                                    (Founding founding) -> end(founding).revision())
                            .thenComparing(founding -> !founding.isUnlabelled())
                            .thenComparing(founding -> end(founding).time()))
                    .forEach(newestFirst::add);
        }
        Collections.reverse(newestFirst);
        Stream<Founding> fitting = newestFirst.stream().limit(1);
        if (target instanceof Target.AtRevision at) {
            fitting = newestFirst.stream()
                    .filter(founding -> founding.files().fulls().get(0).revision() <= at.revision())
                    .sorted(Comparator.comparing(Founding::isUnlabelled));
        } else if (target instanceof Target.AtTime at) {
            // Another directory is no alternative: it may lack revisions that were written by then.
            fitting = newestFirst.stream()
                    .filter(founding -> founding.files().startFor(at.time()).isPresent())
                    .max(Comparator.comparing(founding -> founding.files().newestUntil(at.time())))
                    .stream();
        }
        List<Founding> found = fitting.toList();
        return found.isEmpty() ? List.of(newestFirst.get(newestFirst.size() - 1)) : found;
    }

    /** The directory of an earlier release that the cluster of this labelled one claims; null if there is none. */
    @Nullable
    Founding claimedBy(Founding founding) {
        return clusters.stream()
                .filter(cluster ->
                        !founding.isUnlabelled() && cluster.directories().contains(founding))
                .flatMap(cluster -> cluster.directories().stream())
                .filter(Founding::isUnlabelled)
                .findAny()
                .orElse(null);
    }

    /** The directory in which the history began, for the link of the next restore. */
    String origin() {
        Cluster first = clusters.get(0);
        return first.descent()
                .map(Link::directory)
                .orElse(first.directories().get(0).name());
    }
}
