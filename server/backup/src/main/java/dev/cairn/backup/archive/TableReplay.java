package dev.cairn.backup.archive;

import com.google.protobuf.ByteString;
import dev.cairn.backup.archive.BackupDirectory.Full;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.snapshot.Settings;
import dev.cairn.mvcc.snapshot.TableChanges;
import dev.cairn.mvcc.snapshot.TableChanges.Change;
import dev.cairn.storage.install.DatabaseTables;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Brings the small tables of a full backup to a point in time. Used once, by one thread. Holds the rows that existed at
 * one time, so leases that have ended take no memory.
 *
 * <p><b>Missing changes.</b> Each group says for which log entries it has all {@link TableChanges}. If these ranges
 * join up, the result is exact. They do not if an earlier release wrote a group, or if the writer's journal lost
 * changes in a crash or an overflow. Any lease or alarm may have ended there, so the replay drops them all and
 * continues. At the end it adds the {@link InferredLeases}. So nothing that had ended comes back, and no key loses its
 * lease.
 */
final class TableReplay {
    private static final ByteString CLUSTER_VERSION = ByteString.copyFromUtf8("clusterVersion");
    private static final ByteString STORAGE_VERSION = ByteString.copyFromUtf8("storageVersion");

    private final Full full;
    private final ArchivedRows rows;
    private final long targetRevision;
    private final Tables tables = new MemoryTables();
    private final Set<String> droppedAlarms = new TreeSet<>();

    /** The last entry that has been replayed. */
    private long index;

    /** The revision to which the tables have been brought. */
    private long revision;

    /** The entry up to which changes were missing before a group that added nothing to the target revision. */
    private long missingIndex;

    /** Null unless changes are missing. */
    private @Nullable InferredLeases inferred;

    /** Loads the tables of the full backup. */
    TableReplay(Full full, ArchivedRows rows, long targetRevision) throws IOException {
        this.full = full;
        this.rows = rows;
        this.targetRevision = targetRevision;
        this.index = full.index();
        this.revision = full.revision();
        try (BoltFile file = BoltFile.open(full.file())) {
            for (Table table : Table.values()) {
                if (file.root().bucket(table.bucket()) == null) {
                    throw new ArchiveException(full.file() + " has no bucket " + table.bucket());
                }
                new DatabaseTables(file).forEach(table, (key, value) -> tables.put(table, key, value));
            }
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Replays the next group. It may repeat earlier groups, and reach beyond the target. */
    void replay(Group group) throws IOException {
        TableChanges recorded = group.changes();
        List<Change> due = recorded == null
                ? List.of()
                : recorded.changes().stream()
                        .filter(change -> change.index() > index && change.revision() <= targetRevision)
                        .toList();
        long reached = Math.min(group.complete(), targetRevision);
        if (recorded == null || recorded.afterIndex() > index) {
            boolean hasNewRows = !group.rows().isEmpty()
                    && revision < targetRevision
                    && group.rows().getLast().revision().main() > revision;
            if (reached <= revision && !hasNewRows && due.isEmpty()) {
                // The tables still have a state of this revision, and another writer may have what is missing.
                if (group.complete() == targetRevision) {
                    missingIndex = Math.max(missingIndex, recorded == null ? index + 1 : recorded.afterIndex());
                }
                return;
            }
            dropLeasesAndAlarms();
        }
        if (inferred != null) {
            for (Group.LeaseRow lease : group.leases()) {
                inferred.learn(lease.value());
            }
        }
        due.forEach(this::apply);
        // New changes of earlier revisions come from a writer that overlaps the groups of an earlier release.
        revision = due.isEmpty() ? Math.max(revision, reached) : reached;
        if (recorded != null) {
            index = Math.max(index, recorded.lastIndex());
        }
    }

    private void apply(Change change) {
        ByteString value = change.value();
        if (value == null) {
            tables.delete(change.table(), change.key());
            return;
        }
        tables.put(change.table(), change.key(), value);
        if (change.table() == Table.CLUSTER && change.key().equals(CLUSTER_VERSION)) {
            // In a snapshot, the storage version follows the cluster's version.
            tables.put(Table.META, STORAGE_VERSION, value);
        }
    }

    private void dropLeasesAndAlarms() throws IOException {
        InferredLeases leases = inferred == null ? new InferredLeases(full, rows) : inferred;
        inferred = leases;
        for (ByteString row : remove(Table.LEASE, key -> true)) {
            leases.learn(row);
        }
        droppedAlarms.addAll(StartCheck.alarms(tables));
        remove(Table.ALARM, key -> true);
    }

    /** Removes the rows with matching keys, and returns their values. */
    private Collection<ByteString> remove(Table table, Predicate<ByteString> matches) {
        Map<ByteString, ByteString> found = new HashMap<>();
        tables.forEach(table, found::put);
        found.keySet().removeIf(matches.negate());
        found.keySet().forEach(key -> tables.delete(table, key));
        return found.values();
    }

    /** The last entry that has been replayed. */
    long index() {
        return index;
    }

    /**
     * Returns the tables of the point.
     *
     * @param settings null if those of the full backup still apply
     * @param notes receives sentences that tell how the tables may differ from those of the original
     */
    Tables finish(@Nullable Settings settings, Consumer<String> notes) throws IOException {
        if (revision < targetRevision) {
            dropLeasesAndAlarms();
        }
        if (settings != null) {
            Settings.TABLES.forEach(table -> remove(table, key -> Settings.includes(table, key)));
            settings.rows().forEach(row -> tables.put(row.table(), row.key(), row.value()));
        }
        if (inferred != null) {
            notes.accept("The archive has no complete record of leases, alarms and the cluster version since the full"
                    + " backup. Every key keeps its lease, but alarms and leases without keys may be missing, and the"
                    + " version may be an earlier one.");
            int unknown = inferred.addTo(tables);
            if (unknown > 0) {
                notes.accept("Leases that get a TTL of " + PointInTime.UNKNOWN_LEASE_SECONDS
                        + " s, because their own was not archived: " + unknown + ".");
            }
            droppedAlarms.removeAll(StartCheck.alarms(tables));
            droppedAlarms.forEach(type -> notes.accept("An earlier " + type
                    + " alarm is not restored, although it may still have been active at this point."));
        } else if (missingIndex > index) {
            notes.accept("Leases and alarms may be from an earlier moment of revision " + targetRevision
                    + ", because the archive has no complete record of their later changes.");
        }
        return tables;
    }
}
