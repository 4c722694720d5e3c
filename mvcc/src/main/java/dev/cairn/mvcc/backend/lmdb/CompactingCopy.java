package dev.cairn.mvcc.backend.lmdb;

import dev.cairn.files.DiskReserve;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.TableRef;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.PutFlags;
import org.lmdbjava.SeekOp;
import org.lmdbjava.Txn;

/**
 * Copies an environment into an empty one, each table in key order, so that pages are full and there are hardly any
 * free ones.
 *
 * <p>LMDB's own copy function is faster, but it keeps the disk busy all the time. A sync of the log, for which all
 * writers wait, would then have to wait for several of its writes. This class copies in steps. Each step is synced when
 * it ends, so a sync of the log waits for one step at most, and the caller can pause between two steps.
 *
 * <p>Confined to the caller's thread. The source must not be written meanwhile.
 */
final class CompactingCopy {
    /** The amount that a slow disk writes in some ten milliseconds. */
    private static final int STEP_BYTES = 1 << 20;

    private final LmdbEnvironment to;
    private final DiskReserve reserve;
    private final LongConsumer pace;
    private Txn<ByteBuffer> step;
    private int stepBytes;
    private long startedNanos;

    private CompactingCopy(LmdbEnvironment to, DiskReserve reserve, LongConsumer pace) {
        this.reserve = reserve;
        this.to = to;
        this.pace = pace;
        this.step = to.txnWrite();
        this.startedNanos = System.nanoTime();
    }

    /**
     * Copies all tables. At the end, the written data is on disk, but the file's metadata may not be.
     *
     * @param to an environment that does not sync its commits
     * @param pace called between two steps with the duration of the last one in nanoseconds; may block
     * @throws IOException when the copy would take the reserve of the disk
     * @throws DamagedPagesException when the source does not yield all its records in order
     * @throws org.lmdbjava.LmdbException when LMDB cannot read or write
     */
    static void write(
            LmdbEnvironment from, LmdbEnvironment to, Iterable<TableRef> tables, DiskReserve reserve, LongConsumer pace)
            throws IOException {
        LmdbReader reader = from.takeReader();
        MappedPages.ReadTracker tracker = from.pages().tracker();
        try {
            new CompactingCopy(to, reserve, pace).copyTables(from, reader, tracker, tables);
        } finally {
            tracker.end();
            from.returnReader(reader);
        }
    }

    private void copyTables(
            LmdbEnvironment from, LmdbReader reader, MappedPages.ReadTracker tracker, Iterable<TableRef> tables)
            throws IOException {
        try {
            for (TableRef table : tables) {
                long missing = from.dbi(table).stat(reader.txn).entries;
                try (Cursor<ByteBuffer> cursor = from.dbi(table).openCursor(reader.txn)) {
                    for (boolean at = cursor.first(); at; at = cursor.seek(SeekOp.MDB_NEXT)) {
                        tracker.passed(cursor.val());
                        append(table, cursor.key(), cursor.val());
                        missing--;
                    }
                }
                if (missing != 0) {
                    // The copy would look intact without the records that damaged pages hide.
                    throw new DamagedPagesException("table " + table.name() + " lacks " + missing + " records");
                }
            }
            endStep();
        } finally {
            step.close();
        }
    }

    private void append(TableRef table, ByteBuffer key, ByteBuffer value) throws IOException {
        if (stepBytes >= STEP_BYTES) {
            endStep();
            pace.accept(System.nanoTime() - startedNanos);
            startedNanos = System.nanoTime();
            stepBytes = 0;
            step = to.txnWrite();
        }
        stepBytes += key.remaining() + value.remaining();
        boolean validKey = key.hasRemaining() && key.remaining() <= Backend.KEY_BYTES_MAX;
        try {
            if (validKey && to.dbi(table).put(step, key, value, PutFlags.MDB_APPEND)) {
                return;
            }
        } catch (Dbi.KeyExistsException e) {
            // The key is not above the previous one.
        }
        throw new DamagedPagesException("table " + table.name() + " has a key that is invalid or out of order");
    }

    private void endStep() throws IOException {
        reserve.take(stepBytes);
        step.commit();
        step.close();
        to.sync();
    }
}
