package dev.cairn.etcdutl;

import com.google.protobuf.TextFormat;
import dev.cairn.backup.archive.ArchiveException;
import dev.cairn.backup.archive.LostLease;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.archive.WithdrawnAccess;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.mvcc.Tables;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the restore of a point loses or gives back, as far as the later backups show it. Immutable.
 *
 * @param newest null if the point is the newest state, or if that cannot be read
 * @param doubt why the newest state cannot be read; empty if it can
 */
record RestoreLosses(@Nullable PointInTime newest, List<String> access, List<LostLease> leases, String doubt) {
    static final RestoreLosses NONE = new RestoreLosses(null, List.of(), List.of(), "");

    /** A plan fits on one screen. */
    private static final int LINES_MAX = 8;

    static RestoreLosses of(
            BranchChoice backups, BackupSource.Found found, Target target, boolean skipHashCheck, WorkProgress progress)
            throws IOException {
        Branch today = successor(backups, found.branch());
        return target instanceof Target.Latest && today.id() == found.branch().id()
                ? NONE
                : until(backups, today, found.point().revision(), found.point().tables(), skipHashCheck, progress);
    }

    /** The branch with the users and locks of today: this one, or the one that has replaced it. */
    static Branch successor(BranchChoice backups, Branch branch) {
        return branch.abandoned() && !backups.live().isEmpty() ? backups.live().getLast() : branch;
    }

    /** What has happened between a point with this revision and these tables, and the end of a branch. */
    static RestoreLosses until(
            BranchChoice backups,
            Branch today,
            long revision,
            Tables then,
            boolean skipHashCheck,
            WorkProgress progress)
            throws IOException {
        PointInTime newest;
        try {
            newest = backups.find(new Target.Latest(Instant.now()), OptionalLong.of(today.id()), skipHashCheck)
                    .point();
        } catch (ArchiveException e) {
            return new RestoreLosses(null, List.of(), List.of(), String.valueOf(e.getMessage()));
        }
        return new RestoreLosses(
                newest,
                WithdrawnAccess.between(then, newest.tables()),
                LostLease.between(revision, then, newest, progress),
                "");
    }

    /** The small tables to restore. */
    Tables tables(PointInTime point, PointOptions.@Nullable Users users) throws IOException {
        Tables tables = point.tables();
        if (users == null && !access.isEmpty()) {
            throw new IOException("the restore would give access back, because after that point:" + list(access)
                    + "\nAdd --users=now to keep the newest users and roles, or --users=then to restore those too");
        }
        if (users == PointOptions.Users.NOW && !doubt.isEmpty()) {
            throw new IOException("--users=now needs the newest state: " + doubt);
        }
        if (users == PointOptions.Users.NOW && newest != null) {
            WithdrawnAccess.keepWithdrawn(tables, newest.tables());
        }
        return tables;
    }

    Duration leaseWait() {
        return Duration.ofSeconds(leases.stream()
                .filter(LostLease::isAwaited)
                .mapToLong(LostLease::ttlSeconds)
                .max()
                .orElse(0));
    }

    /** Sentences for the operator. */
    List<String> notes(long revision, PointOptions.@Nullable Users users) {
        List<String> notes = new ArrayList<>();
        if (!doubt.isEmpty()) {
            notes.add(
                    "Warning: deleted users may come back, and locks may get a second holder. What followed this point"
                            + " is not known: " + doubt);
        }
        if (newest != null && newest.revision() > revision) {
            long count = newest.revision() - revision;
            notes.add("The restore loses "
                    + (count < RevisionBump.MARGIN ? count + " later revisions" : "a later cluster")
                    + ". The backups keep them, up to revision " + newest.revision() + " of " + newest.time() + ".");
        }
        if (users == PointOptions.Users.THEN && !access.isEmpty()) {
            notes.add("These changes of access are undone:" + list(access));
        }
        if (!leaseWait().isZero()) {
            notes.add("A restore waits " + leaseWait().toSeconds() + " s, until the holders of lost locks have noticed."
                    + " Stop the old members before it.");
        }
        List<String> unaware = leases.stream()
                .filter(lease -> !lease.isAwaited())
                .map(lease -> TextFormat.escapeBytes(lease.key()) + ", lease " + Long.toHexString(lease.id())
                        + " with a TTL of " + lease.ttlSeconds() + " s")
                .toList();
        if (!unaware.isEmpty()) {
            notes.add("If one of these lost keys is a lock, stop its holder before you start the cluster:"
                    + list(unaware));
        }
        return notes;
    }

    static String list(List<String> lines) {
        return lines.stream().limit(LINES_MAX).map(line -> "\n  " + line).collect(Collectors.joining())
                + (lines.size() > LINES_MAX ? "\n  and " + (lines.size() - LINES_MAX) + " more" : "");
    }
}
