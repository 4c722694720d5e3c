package dev.cairn.etcdutl;

import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.destination.Branch;
import dev.cairn.backup.destination.BranchChoice;
import dev.cairn.member.restore.PendingRaise;
import dev.cairn.member.restore.RevisionBump;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.storage.directory.BackupLink;
import dev.cairn.storage.directory.RestoreNote;
import dev.cairn.storage.directory.RestoredDirectory;
import dev.cairn.storage.snapshot.CompactedHistory;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A point in time as the source of a restore. Used once, by one thread. */
final class PointSource implements RestoredDirectory.Source {
    /** Can refuse the branch that has the point, before any data is restored. */
    @FunctionalInterface
    interface BranchCheck {
        void check(Branch branch, Path scratch) throws IOException;
    }

    private final BackupSource backups;
    private final Target target;
    private final OptionalLong branch;
    private final boolean skipHashCheck;
    private final LongUnaryOperator start;
    private final WorkProgress progress;
    private final BiFunction<String, Long, @Nullable BackupLink> link;
    private BackupSource.@Nullable Found result;
    private @Nullable DatabaseFile base;
    private List<String> damage = List.of();
    private long bump;
    private boolean countsLosses;
    private PointOptions.@Nullable Users users;
    private RestoreLosses losses = RestoreLosses.NONE;
    private boolean provisional;
    private boolean fixesRevision;
    private BranchCheck branchCheck = (branch, scratch) -> {};

    /**
     * @param start maps the revision of the point to that of the new cluster; if they differ, history is dropped
     * @param link maps the directory in which the history began, and the first revision, to the new cluster's link
     */
    PointSource(
            BackupSource backups,
            Target target,
            OptionalLong branch,
            boolean skipHashCheck,
            LongUnaryOperator start,
            BiFunction<String, Long, @Nullable BackupLink> link,
            WorkProgress progress) {
        this.backups = backups;
        this.target = target;
        this.branch = branch;
        this.skipHashCheck = skipHashCheck;
        this.start = start;
        this.link = link;
        this.progress = progress;
    }

    /** The revision at which a cluster begins that is restored now: above all of these backups, and by the date. */
    static long firstRevision(BackupSource backups) throws IOException {
        BackupSource.Reach known = backups.known();
        Instant now = Instant.now();
        return RevisionBump.ofOne(
                known.highestRevision(), known.newest().equals(Instant.MIN) ? now : known.newest(), now);
    }

    /**
     * Compares the point with the newest state, as each restore for clients must. Call before {@link #open}.
     *
     * @param choice null if the operator has made none
     */
    PointSource countingLosses(PointOptions.@Nullable Users choice) {
        countsLosses = true;
        users = choice;
        return this;
    }

    /** Notes in the content that the operator has chosen the first revision. */
    void fixRevision() {
        fixesRevision = true;
    }

    /** Lets the first leader raise the revision again. */
    void makeProvisional() {
        provisional = true;
    }

    /** Call before {@link #open}. */
    void checkBranchWith(BranchCheck check) {
        branchCheck = check;
    }

    @Override
    public TableSource open(Path scratch) throws IOException {
        BranchChoice selection = backups.open(scratch, progress);
        result = selection.find(target, branch, skipHashCheck);
        branchCheck.check(result.branch(), scratch);
        PointInTime found = plan();
        damage = found.damage().stream().map(selection::describe).toList();
        if (countsLosses) {
            losses = RestoreLosses.of(selection, result, target, skipHashCheck, progress);
        }
        Tables tables = losses.tables(found, users);
        tables.put(
                Table.META,
                RestoreNote.KEY,
                new RestoreNote(
                                losses.leaseWait(),
                                result.branch().id(),
                                found.revision(),
                                users == PointOptions.Users.THEN,
                                fixesRevision)
                        .encode());
        // The search has compared the checksum.
        DatabaseFile full = DatabaseFile.open(found.full().file(), true, progress);
        base = full;
        if (startRevision() == found.revision()) {
            return found.from(full, tables);
        }
        if (startRevision() < found.revision()) {
            throw new IOException("cannot raise revision " + found.revision() + " to " + startRevision());
        }
        CompactedHistory compacted = new CompactedHistory(found.from(full, tables));
        bump = startRevision() - compacted.newest();
        return compacted;
    }

    @Override
    public long revisionBump(long asked) {
        return bump;
    }

    @Override
    public void addTo(Path log) throws IOException {
        BackupLink made = link.apply(found().origin(), startRevision());
        if (made != null) {
            made.store(log);
        }
        if (provisional) {
            PendingRaise.of(startRevision()).store(log);
        }
    }

    /** Only after {@link #open}. */
    BackupSource.Found found() {
        return Objects.requireNonNull(result);
    }

    PointInTime plan() {
        return found().point();
    }

    long startRevision() {
        return start.applyAsLong(plan().revision());
    }

    /** Sentences that tell how the result differs from the target, and what it loses. */
    List<String> notes() {
        return Stream.concat(found().notes().stream(), losses.notes(plan().revision(), users).stream())
                .toList();
    }

    /** Tells the operator how the result differs from the target, and what keeps it from working. */
    void printWarnings(PrintWriter err) {
        damage.forEach(text -> err.println("Fell back to an older full backup: " + text));
        notes().forEach(err::println);
        if (bump == 0 && plan().revision() > plan().full().revision()) {
            err.println("Compactions since the full backup are not repeated, so the store may be larger than it was.");
        }
        plan().obstacles().forEach(text -> err.println("Warning: " + text + "."));
    }

    /** The damaged backups that were passed over. */
    List<String> damage() {
        return damage;
    }

    @Override
    public void close() throws IOException {
        if (base != null) {
            base.close();
        }
    }
}
