package dev.cairn.mvcc.inspection;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.DictionaryTable;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionReader;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks every record of a store that is not in use, and reports problems. For a single use by one thread. Holds one
 * record in memory at a time.
 *
 * <p>The first pass checks the checksum of every record and the number of records in each table. Only if it finds no
 * problem, the references between the tables are checked: the newest version and the superseded versions of a key exist
 * and belong to it; every revision belongs to a key; the number of keys matches the recorded one; a key is attached to
 * an existing lease; the chunks of long keys are complete; compressed values can be restored; and no compaction was
 * completed that had not been requested.
 */
public final class StoreInspection {
    private static final int RECORDS_PER_NOTE = 4096;

    /** The memory for the part of the index that a crash has left unwritten. */
    private static final long INDEX_BYTES_MAX = 16 << 20;

    /** The number of bytes of a key that messages show. */
    private final Backend backend;

    private final RevisionReader revisions;
    private final Listener listener;
    private long problems;

    /**
     * The number of versions that the store must hold, and the number of those that a key or a newer version refers to.
     * Each must be referred to exactly once.
     */
    private long versionsFound;

    private long versionsReferenced;

    private StoreInspection(Backend backend, RevisionReader revisions, Listener listener) {
        this.backend = backend;
        this.revisions = revisions;
        this.listener = listener;
    }

    /** Receives problems and progress. */
    public interface Listener {
        /** Reports a problem. May be called very often. */
        void problem(String what);

        /** Reports the progress of the scan of a table, in records. */
        void at(String table, long done, long all);
    }

    /**
     * The state that the store has recorded, and the result of the check.
     *
     * @param compacted the last revision for which a compaction was requested; -1 if there was none
     * @param records the number of records in all tables
     * @param problems the number of reported problems
     */
    public record Result(AppliedState applied, long revision, long compacted, long keys, long records, long problems) {}

    /**
     * Checks the whole store.
     *
     * @param options the location of the store and its limits; all other options are ignored
     * @throws BackendException when the storage cannot be opened, or has the format of another release
     * @throws DamagedStoreException when the recorded state of the store cannot be read
     */
    public static Result run(StoreOptions options, Listener listener) {
        StoreFailure failure = new StoreFailure(cause -> {});
        try (Backend backend = new ChecksummedBackend(options.backend().open(Layout.TABLES), Layout.TABLES, failure);
                RevisionReader revisions = new RevisionReader(failure)) {
            return new StoreInspection(backend, revisions, listener).run(options.withIndexBytesMax(INDEX_BYTES_MAX));
        }
    }

    private Result run(StoreOptions options) {

        StoreAtStart recovered = StoreAtStart.from(backend, options.limits());
        BufferedIndex.open(backend, options).writeAll();
        long records = 0;
        try (ReadTxn txn = backend.read()) {
            for (TableRef table : Layout.TABLES) {
                records += checkRecords(txn, table);
            }
            if (problems == 0) {
                checkKeys(txn, recovered);
                checkSuperseded(txn);
                checkRevisions(txn, recovered);
                checkVersionCount();
                checkCompression(txn);
                checkNodes(txn);
                checkCompaction(recovered);
            }
            if (problems == 0 && !ContentHash.matches(txn)) {
                problem("the keys, leases, users and alarms do not match the hash that the store has recorded");
            }
        }
        return new Result(
                recovered.applied(), recovered.current(), recovered.compacted(), recovered.keys(), records, problems);
    }

    private void problem(String what) {
        problems++;
        listener.problem(what);
    }

    private void reportProgress(String table, long done, long all) {
        if (done % RECORDS_PER_NOTE == 0) {
            listener.at(table, done, all);
        }
    }

    /** Checks each record on its own. */
    private long checkRecords(ReadTxn txn, TableRef table) {
        long entries = txn.entries(table);
        long visited = 0;
        try (Cursor cursor = txn.cursor(table)) {
            boolean started = false;
            while (true) {
                boolean found = true;
                try {
                    boolean first = !started;
                    started = true;
                    found = first ? cursor.first() : cursor.next();
                } catch (DamagedStoreException e) {
                    // The cursor has moved to the damaged record nevertheless.
                    problem(e.damage());
                }
                if (!found) {
                    break;
                }
                visited++;
                if (visited > entries) {
                    break;
                }
                reportProgress(table.name(), visited, entries);
            }
        } catch (BackendException e) {
            problem("table " + table.name() + " cannot be read after " + visited + " records: " + e.getMessage());
            return visited;
        }
        if (visited != entries) {
            problem("table " + table.name() + " should have " + entries + " records, but "
                    + (visited > entries ? "more" : Long.toString(visited)) + " were found");
        }
        return visited;
    }

    /** Checks the newest version of each key, and the number of live keys. */
    private void checkKeys(ReadTxn txn, StoreAtStart recovered) {
        KeyTable leases = SmallTables.stored(Table.LEASE);
        long all = txn.entries(Layout.IDX);
        long live = 0;
        long checked = 0;
        try (KeyTable.Scan scan = ReadView.IDX.scan(txn, ByteString.EMPTY)) {
            for (; !scan.atEnd(); scan.next()) {
                reportProgress("idx (keys)", checked++, all);
                ByteString key = scan.key();
                if (!KeyState.isComplete(scan.value())) {
                    problem("table idx, " + KeyText.describe(key) + ": invalid state of "
                            + scan.value().remaining() + " bytes");
                    continue;
                }
                KeyState state = KeyState.decode(scan.value());
                live += state.tombstone() ? 0 : 1;
                checkNewest(txn, key, state);
                versionsReferenced += isCompactedTombstone(state.tombstone(), state.revision(), recovered) ? 0 : 1;
                if (state.lease() != 0 && leases.get(txn, leaseKey(state.lease())) == null) {
                    problem(KeyText.describe(key) + " is attached to lease " + Long.toHexString(state.lease())
                            + ", which is not in table " + Table.LEASE.bucket());
                }
            }
        } catch (DamagedStoreException e) {
            problem("table idx: " + e.damage());
            return;
        }
        if (live != recovered.keys()) {
            problem("table idx has " + live + " live keys, but the store counts " + recovered.keys());
        }
    }

    private void checkNewest(ReadTxn txn, ByteString key, KeyState state) {
        String place = "table idx, " + KeyText.describe(key) + ", whose newest revision is " + state.revision();
        ByteBuffer record = txn.get(Layout.REV, Layout.revisionKey(state.revision()));
        if (record == null) {
            problem(place + ": the revision is not in table rev");
            return;
        }
        KeyValueFields keyValue = decode(state.revision(), record);
        if (keyValue == null) {
            return;
        }
        boolean same = RevisionRecord.idOf(state.revision(), record).equals(state.id())
                && Layout.stepOf(record) == state.step()
                && RevisionRecord.isTombstone(record) == state.tombstone()
                && keyValue.key().equals(key)
                && keyValue.create() == state.create()
                && keyValue.version() == state.version()
                && keyValue.lease() == state.lease()
                && (state.keyValueBytes() == 0 || state.keyValueBytes() == RevisionRecord.keyValueBytes(record));
        if (!same) {
            problem(place + ": does not match the record in table rev, which belongs to "
                    + KeyText.describe(keyValue.key()));
        }
    }

    /** Checks the superseded milestones. */
    private void checkSuperseded(ReadTxn txn) {
        long all = txn.entries(Layout.HIST);
        long checked = 0;
        try (Cursor cursor = txn.cursor(Layout.HIST)) {
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                reportProgress("hist", checked++, all);
                if (cursor.key().capacity() != Layout.HIST_KEY_BYTES) {
                    problem("table hist has an invalid key of " + cursor.key().capacity() + " bytes");
                    continue;
                }
                Revision id = Layout.revisionAt(cursor.key(), 0);
                Revision revision = Layout.revisionAt(cursor.key(), Layout.REVISION_BYTES);
                boolean tombstone = cursor.value().get(0) != 0;
                ByteBuffer record = txn.get(Layout.REV, Layout.revisionKey(revision));
                String place = "table hist, revision " + revision + " of the key with id " + id;
                if (record == null) {
                    problem(place + ": the revision is not in table rev");
                } else if (!RevisionRecord.idOf(revision, record).equals(id)
                        || RevisionRecord.isTombstone(record) != tombstone
                        || !Layout.isMilestone(Layout.stepOf(record))) {
                    problem(place + ": the record in table rev has another key or another kind of change");
                }
            }
        }
    }

    /**
     * Whether the key may already have dropped this version: a tombstone below the compacted revision, which is removed
     * later.
     */
    private static boolean isCompactedTombstone(boolean tombstone, Revision at, StoreAtStart recovered) {
        return tombstone && at.main() < recovered.compacted();
    }

    /**
     * Checks that every revision is the newest or a superseded version of a key, and that it matches its predecessor.
     */
    private void checkRevisions(ReadTxn txn, StoreAtStart recovered) {
        long all = txn.entries(Layout.REV);
        long checked = 0;
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                reportProgress("rev", checked++, all);
                if (cursor.key().capacity() != Layout.REVISION_BYTES) {
                    problem("table rev has an invalid key of " + cursor.key().capacity() + " bytes");
                    continue;
                }
                Revision at = Layout.revisionAt(cursor.key(), 0);
                ByteBuffer record = cursor.value();
                boolean tombstone = RevisionRecord.isTombstone(record);
                if (RevisionRecord.keyValueBytes(record) == 0) {
                    // The mark of a revision that has no changes.
                    continue;
                }
                KeyValueFields keyValue = decode(at, record);
                if (keyValue == null) {
                    continue;
                }
                if (!tombstone && keyValue.mod() != at.main()) {
                    problem("table rev, revision " + at + ": key-value has mod revision " + keyValue.mod());
                }
                Revision id = RevisionRecord.idOf(at, record);
                if (!isCompactedTombstone(tombstone, at, recovered)) {
                    versionsFound++;
                    checkVersion(txn, at, id, Layout.isMilestone(Layout.stepOf(record)), keyValue.key());
                }
                Revision previous = RevisionRecord.previousOf(record);
                if (previous != null) {
                    checkPrevious(txn, at, id, record, previous, recovered);
                }
            }
        }
    }

    private void checkVersion(ReadTxn txn, Revision at, Revision id, boolean milestone, ByteString key) {
        String place = "table rev, revision " + at + " of " + KeyText.describe(key);
        ByteBuffer entry = ReadView.IDX.get(txn, key);
        if (entry == null) {
            problem(place + ": the key is not in table idx");
            return;
        }
        Revision newest = KeyState.revisionAt(entry);
        int order = newest.compareTo(at);
        if (order == 0) {
            return;
        }
        if (order < 0) {
            problem(place + ": newer than the newest revision in table idx, " + newest);
            return;
        }
        if (milestone && txn.get(Layout.HIST, Layout.histKey(id, at)) == null) {
            problem(place + ": superseded, but not in table hist");
        }
    }

    /** Checks the predecessor of a version. */
    private void checkPrevious(
            ReadTxn txn, Revision at, Revision id, ByteBuffer record, Revision previous, StoreAtStart recovered) {
        String place = "table rev, revision " + at + " with previous revision " + previous;
        boolean forgotten = isCompactedTombstone(RevisionRecord.isPreviousTombstone(record), previous, recovered);
        ByteBuffer before = txn.get(Layout.REV, Layout.revisionKey(previous));
        if (before == null) {
            // Compaction removes superseded versions.
            if (at.main() > recovered.compacted() && !forgotten) {
                problem(place + ": the previous revision is not in table rev");
            }
            return;
        }
        versionsReferenced += forgotten ? 0 : 1;
        int step = Layout.stepOf(record);
        int stepBefore = Layout.stepOf(before);
        // In format 1, every version was a milestone.
        boolean ofFormatOne = Layout.isMilestone(step) && Layout.isMilestone(stepBefore);
        boolean follows = previous.compareTo(at) < 0
                && RevisionRecord.idOf(previous, before).equals(id)
                && RevisionRecord.isTombstone(before) == RevisionRecord.isPreviousTombstone(record)
                && (step == Layout.nextStep(stepBefore) || ofFormatOne);
        if (!follows) {
            problem(place + ": the previous revision has another key or another kind of change");
        }
    }

    /** Decompresses every value, and compares the saved bytes with the recorded ones. */
    private void checkCompression(ReadTxn txn) {
        DictionaryTable dictionaries = DictionaryTable.read(txn);
        long all = txn.entries(Layout.REV);
        long checked = 0;
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                reportProgress("rev (values)", checked++, all);
                dictionaries.removed(RevisionRecord.stored(cursor.value()));
                try {
                    revisions.keyValueBuffer(txn, cursor.value());
                } catch (DamagedStoreException e) {
                    problem("table rev, revision " + Layout.revisionAt(cursor.key(), 0) + ": " + e.damage());
                }
            }
        }
        if (!dictionaries.isUnused()) {
            problem("table store: the bytes saved by compression do not match the records in table rev");
        }
    }

    private void checkVersionCount() {
        if (problems == 0 && versionsReferenced != versionsFound) {
            problem("table rev has " + versionsFound + " versions, but keys and newer versions refer to "
                    + versionsReferenced);
        }
    }

    /** Checks the nodes of long keys: each is referred to exactly once and is not empty. */
    private void checkNodes(ReadTxn txn) {
        long versionsReferenced = 0;
        for (TableRef table : Layout.TABLES) {
            if (table.equals(Layout.REV) || table.equals(Layout.HIST) || table.equals(Layout.STORE)) {
                continue;
            }
            int head = table.equals(Layout.LONG) ? Long.BYTES : 0;
            try (Cursor cursor = txn.cursor(table);
                    Cursor nodes = txn.cursor(Layout.LONG)) {
                for (boolean found = cursor.first(); found; found = cursor.next()) {
                    if (!KeyTable.isContinued(cursor.key(), head)) {
                        continue;
                    }
                    versionsReferenced++;
                    long node = cursor.value().getLong(0);
                    if (!nodes.seek(Layout.longBytes(node)) || nodes.key().getLong(0) != node) {
                        problem("table " + table.name() + " has a long key that continues in node " + node
                                + " of table long, which is empty");
                    }
                }
            }
        }
        long there = 0;
        long last = 0;
        try (Cursor cursor = txn.cursor(Layout.LONG)) {
            for (boolean found = cursor.first(); found; found = cursor.next()) {
                long node = cursor.key().getLong(0);
                there += node != last ? 1 : 0;
                last = node;
            }
        }
        if (there != versionsReferenced) {
            problem("table long has " + there + " nodes, but long keys refer to " + versionsReferenced);
        }
    }

    private void checkCompaction(StoreAtStart recovered) {
        if (recovered.finished() > recovered.scheduled() && recovered.scheduled() >= 0) {
            problem("table meta: finished compaction revision " + recovered.finished()
                    + " is greater than scheduled compaction revision " + recovered.scheduled());
        }
    }

    private @Nullable KeyValueFields decode(Revision at, ByteBuffer record) {
        try {
            return KeyValueFields.decode(CompressedKeyValue.fields(RevisionRecord.stored(record)));
        } catch (IOException | IllegalArgumentException e) {
            problem("table rev, revision " + at + ": invalid key-value: " + e.getMessage());
            return null;
        }
    }

    private static ByteString leaseKey(long lease) {
        return ByteString.copyFrom(Layout.longBytes(lease));
    }
}
