package dev.cairn.mvcc.flush;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.Compressor;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.compression.DictionaryTrainer;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.mvcc.format.RevisionWriter;
import dev.cairn.mvcc.view.HistoryReader;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * The first part of a defragmentation: trains a dictionary on the values that the store has now, and compresses all of
 * them with it. This converts records of earlier formats. It also removes the old dictionaries, which contain pieces of
 * values that may have been deleted since.
 *
 * <p>Confined to one thread. Records are replaced in place, in short transactions. The content of the store is the same
 * after each of them, so flushes, compactions and crashes may come in between.
 */
final class Recompression {
    /** Enough for a {@link DictionaryTrainer} even if all values are short. */
    private static final int SAMPLES_MAX = 8192;

    private static final long STEP_BYTES_MAX = 4 << 20;
    private static final long ROOM_BYTES = 8 * STEP_BYTES_MAX;

    private final StoreState state;
    private final RevisionWriter writer;

    /** The new dictionary, until the first step has stored it. */
    private @Nullable Dictionary pending;

    /** The next record to examine; null after the last one. */
    private @Nullable Revision position = Revision.FIRST;

    /** The newest main revision to examine. */
    private long end;

    /** Reads the whole store for samples. The caller need not hold the flusher's lock. */
    Recompression(StoreState state, RevisionWriter writer) {
        this.state = state;
        this.writer = writer;
        this.end = state.current();
        List<Revision> samples = sample();
        pending = writer.trains() ? train(samples) : Dictionary.NONE;
        // Without any long value, only the revisions written meanwhile remain to be examined.
        position = samples.isEmpty() ? new Revision(end + 1, 0) : Revision.FIRST;
    }

    /** Reservoir sampling. The seed is fixed, so that the result depends only on the content. */
    private List<Revision> sample() {
        Random random = new Random(0);
        List<Revision> samples = new ArrayList<>();
        long seen = 0;
        while (position != null) {
            try (ReadView view = state.stored()) {
                for (Revision candidate : nextCandidates(view.txn())) {
                    long slot = random.nextLong(++seen);
                    if (samples.size() < SAMPLES_MAX) {
                        samples.add(candidate);
                    } else if (slot < SAMPLES_MAX) {
                        samples.set((int) slot, candidate);
                    }
                }
            }
        }
        Collections.shuffle(samples, random);
        return samples;
    }

    private Dictionary train(List<Revision> samples) {
        DictionaryTrainer trainer = new DictionaryTrainer(state.limits().dictionarySampleBytes());
        try (Compressor probe = new Compressor(Dictionary.NONE)) {
            for (int i = 0; i < samples.size() && !trainer.isFull(); i++) {
                try (ReadView view = state.stored()) {
                    ByteString keyValue = HistoryReader.keyValueAt(view, samples.get(i));
                    if (keyValue != null && probe.compress(keyValue) != null) {
                        trainer.add(keyValue);
                    }
                }
            }
        }
        return trainer.improve(Dictionary.NONE);
    }

    /** Whether the disk has room for a step and for the flushes beside it. A commit that fails ends the store. */
    boolean hasRoom() {
        return state.backend().freeDiskBytes()
                >= Math.min(ROOM_BYTES, 4 * state.backend().sizeInUse());
    }

    /** Rewrites some records. Returns whether there are more. The caller holds the flusher's lock. */
    boolean step() {
        try (WriteTxn txn = state.backend().write()) {
            RevisionWriter.Batch batch;
            if (pending == null) {
                batch = writer.begin(txn);
            } else {
                batch = writer.beginWith(txn, pending);
                pending = null;
                // Parts of the next revision may have been flushed already.
                end = state.current() + 1;
            }
            for (Revision revision : nextCandidates(txn)) {
                batch.recompress(revision, state.revisions());
            }
            if (batch.finish()) {
                txn.commit();
            }
        }
        state.refreshTotals();
        return position != null;
    }

    /** Advances by one step. Returns the revisions in it that are long enough for compression. */
    private List<Revision> nextCandidates(ReadTxn txn) {
        List<Revision> candidates = new ArrayList<>();
        try (Cursor cursor = txn.cursor(Layout.REV)) {
            boolean found = position != null && cursor.seek(Layout.revisionKey(position));
            position = null;
            long bytes = 0;
            for (int records = 0; found; records++, found = cursor.next()) {
                Revision at = Layout.revisionAt(cursor.key(), 0);
                if (at.main() > end) {
                    break;
                }
                if (records == state.limits().recompressedRecordsPerStep() || bytes >= STEP_BYTES_MAX) {
                    position = at;
                    break;
                }
                int length = RevisionRecord.keyValueBytes(cursor.value());
                bytes += length;
                if (Compressor.accepts(length)) {
                    candidates.add(at);
                }
            }
        }
        return candidates;
    }
}
