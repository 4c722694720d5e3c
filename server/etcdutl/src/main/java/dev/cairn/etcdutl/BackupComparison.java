package dev.cairn.etcdutl;

import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.storage.quorum.Survivor;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * How the newest state in a cluster's backups compares with a survivor. Immutable.
 *
 * @param found that state
 * @param isNewer whether it has committed entries that the survivor lacks
 */
record BackupComparison(BackupSource source, BackupSource.Found found, boolean isNewer) {
    /**
     * The comparison with the place that reaches furthest; empty if none has a full backup of the survivor's cluster.
     *
     * @param bootstrapId that of the survivor; 0 if it knows none, as after a restore that it has not run yet
     * @param seen the highest revision that the restore which made the survivor knew of; 0 if there was none
     * @param terms the term of each timeline that the survivor knows
     */
    static Optional<BackupComparison> of(
            List<BackupSource> places,
            Survivor survivor,
            long bootstrapId,
            long seen,
            Map<Long, Long> terms,
            Path scratch,
            WorkProgress progress)
            throws IOException {
        List<BackupComparison> all = new ArrayList<>();
        for (BackupSource place : places) {
            Optional<BranchChoice> choice = place.openUnlessEmpty(scratch, progress);
            Optional<Branch> own =
                    choice.isEmpty() ? Optional.empty() : ownBranch(choice.get(), survivor, bootstrapId, seen);
            if (own.isPresent()) {
                BackupSource.Found found = choice.orElseThrow()
                        .find(
                                new Target.Latest(Instant.now()),
                                OptionalLong.of(own.get().id()),
                                false);
                all.add(new BackupComparison(place, found, isNewer(found, survivor, terms)));
            }
        }
        return all.stream()
                .max(Comparator.comparingLong(each -> each.found().point().index()));
    }

    private static Optional<Branch> ownBranch(BranchChoice choice, Survivor survivor, long bootstrapId, long seen)
            throws IOException {
        long revision = Objects.requireNonNull(survivor.content()).revision();
        Map<Boolean, List<Branch>> byOwn = choice.branches().stream()
                .filter(branch -> !branch.files().fulls().isEmpty())
                .collect(Collectors.partitioningBy(branch -> isOwn(branch, survivor, bootstrapId, seen)));
        List<Branch> own = Objects.requireNonNull(byOwn.get(true));
        List<Branch> live = own.stream().filter(branch -> !branch.abandoned()).toList();
        if (live.size() > 1) {
            throw new ArchiveException("copies of this cluster have written them too; keep one with 'etcdutl backup"
                    + " choose --branch':" + choice.list(live));
        }
        Instant last = own.isEmpty() ? Instant.MIN : own.getLast().files().newest();
        List<Branch> later = Objects.requireNonNull(byOwn.get(false)).stream()
                .filter(branch -> live.isEmpty() ? !isDiscarded(branch, seen) : !branch.abandoned())
                .filter(branch -> branch.files().highestRevision() > revision)
                .filter(branch -> branch.files().newest().isAfter(last))
                .toList();
        if (!later.isEmpty()) {
            throw new ArchiveException("they have a later cluster, whose writes a recovery from this directory would"
                    + " lose; restore that one instead:" + choice.list(later));
        }
        return (live.isEmpty() ? own : live).stream().reduce((_, newer) -> newer);
    }

    /**
     * The mark alone proves nothing, because a command sets it before it has succeeded. The restore that made the
     * survivor has discarded only branches that had begun by then.
     */
    private static boolean isDiscarded(Branch branch, long seen) {
        return branch.abandoned() && branch.files().fulls().getFirst().revision() <= seen;
    }

    /** Without a bootstrap ID, a discarded branch with the cluster's ID is that of an earlier restore of the file. */
    private static boolean isOwn(Branch branch, Survivor survivor, long bootstrapId, long seen) {
        if (bootstrapId != 0) {
            return branch.directory().endsWith("-" + BackupDirectory.hex(bootstrapId));
        }
        Survivor.Log log = survivor.log();
        return log != null
                && !isDiscarded(branch, seen)
                && branch.directory()
                        .startsWith(BackupDirectory.hex(log.identity().clusterId()));
    }

    /**
     * The backups have only committed entries. A survivor's log can be longer and still lack them, if it ends with the
     * uncommitted entries of an earlier term, as that of a deposed leader does.
     */
    private static boolean isNewer(BackupSource.Found found, Survivor survivor, Map<Long, Long> terms) {
        Survivor.Position end = survivor.position().orElseThrow();
        long committed = survivor.log() == null ? end.index() : survivor.log().committed();
        long index = found.point().index();
        boolean ofLaterTerm =
                !terms.isEmpty() && terms.getOrDefault(found.branch().id(), Long.MAX_VALUE) > end.term();
        return index > end.index() || (index > committed && ofLaterTerm);
    }
}
