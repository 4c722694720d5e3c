package dev.cairn.mvcc.format;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.compression.Compressor;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.compression.SampledTraining;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to the table {@code rev}, compresses their values, and trains dictionaries on them. Confined to the
 * writer of the backend.
 */
public final class RevisionWriter implements AutoCloseable {

    private final StoreFailure failure;
    private final boolean compresses;

    private Compressor compressor = new Compressor(Dictionary.NONE);
    private final SampledTraining training;

    /** A dictionary that the next batch stores and uses. */
    private @Nullable Dictionary pending;

    public RevisionWriter(StoreFailure failure, StoreOptions options) {
        this.compresses = options.compresses();
        this.training = new SampledTraining(options.limits().dictionarySampleBytes(), options.trainsDictionaries());
        this.failure = failure;
    }

    /** See {@link StoreOptions#trainsDictionaries}. */
    public boolean trains() {
        return training.isEnabled();
    }

    /** Trains a dictionary if there are enough samples. That takes a tenth of a second, so no request should wait. */
    public void trainIfDue() {
        training.trainIfDue(compressor.dictionary()).ifPresent(best -> pending = best);
    }

    /** Starts the writes of one transaction. */
    public Batch begin(WriteTxn txn) {
        RevisionTable table = new RevisionTable(txn);
        DictionaryTable dictionaries = table.dictionaries();
        if (dictionaries.current() != Dictionary.NONE.id()
                && dictionaries.current() != compressor.dictionary().id()) {
            // The store was opened or received with a dictionary. Training would slow a member that is catching up.
            training.sampleRarely();
        }
        if (pending != null && !dictionaries.isFull()) {
            dictionaries.select(txn, pending);
        }
        return begin(txn, table);
    }

    /** As {@link #begin(WriteTxn)}, but uses this dictionary from now on, and forgets all samples. */
    public Batch beginWith(WriteTxn txn, Dictionary dictionary) {
        RevisionTable table = new RevisionTable(txn);
        DictionaryTable dictionaries = table.dictionaries();
        dictionaries.select(txn, dictionary);
        training.restart();
        return begin(txn, table);
    }

    private Batch begin(WriteTxn txn, RevisionTable table) {
        pending = null;
        long current = table.dictionaries().current();
        if (compressor.dictionary().id() != current) {
            compressor.close();
            compressor = new Compressor(DictionaryTable.load(txn, current, failure));
        }
        return new Batch(txn, table);
    }

    /** The writes of one transaction. Call {@link #finish} before the commit. */
    public final class Batch {
        private final WriteTxn txn;
        private final RevisionTable table;

        private Batch(WriteTxn txn, RevisionTable table) {
            this.txn = txn;
            this.table = table;
        }

        /** Writes a version that is newer than all stored ones. */
        public void append(Version version) {
            ByteBuffer compressed = compresses ? compressor.compress(version.keyValue()) : null;
            if (compressed == null) {
                RevisionRecord.encode(version, table.append(version.revision(), RevisionRecord.bytes(version)));
                return;
            }
            table.dictionaries().added(compressed);
            ByteBuffer to =
                    table.append(version.revision(), RevisionRecord.headBytes(version) + compressed.remaining());
            RevisionRecord.encodeHead(version, to);
            to.put(compressed);
            training.offer(version.keyValue());
        }

        /** Writes an existing record again, with the current dictionary. */
        public void recompress(Revision revision, RevisionReader reader) {
            byte[] key = Layout.revisionKey(revision);
            ByteBuffer record = Objects.requireNonNull(txn.get(Layout.REV, key)).duplicate();
            ByteBuffer before = RevisionRecord.stored(record);
            ByteString keyValue = reader.keyValue(txn, record);
            ByteBuffer compressed = compressor.compress(keyValue);
            ByteBuffer after = compressed == null ? keyValue.asReadOnlyByteBuffer() : compressed;
            if (after.equals(before)) {
                return;
            }
            byte[] head = new byte[before.position()];
            table.removed(record);
            table.added(head.length + after.remaining());
            table.dictionaries().added(after);
            record.get(0, head);
            txn.reserve(Layout.REV, key, head.length + after.remaining())
                    .put(head)
                    .put(after);
        }

        /** Returns whether the batch has changed a dictionary or a compressed record. */
        public boolean finish() {
            return table.write();
        }
    }

    @Override
    public void close() {
        compressor.close();
    }
}
