package dev.cairn.simulation.device;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.virtual.PowerCutDisk;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A backend of the key store on a machine that can lose power. A power cut occurs either before a commit, which is then
 * lost completely, or after it, when it is durable. Its file grows with each commit until it is
 * defragmented.
 */
public final class SimBackend {
    private static final long FREED_BYTES = 1000;

    private SimBackend() {}

    /**
     * Opens backends on the given memory; their operations count as operations of the disk.
     *
     * @param copyFails whether a defragmentation finds the disk full
     * @param reader stands for other threads; it runs just before and just after each commit
     */
    public static Backend.Factory on(
            MemoryBackend.Disk memory, PowerCutDisk disk, BooleanSupplier copyFails, Runnable reader) {
        return tables -> new Machine(memory.open(tables), disk, copyFails, reader);
    }

    private static final class Machine extends ForwardingBackend {
        private final PowerCutDisk disk;

        private final BooleanSupplier copyFails;
        private final Runnable reader;
        private long freeBytes;

        Machine(Backend backend, PowerCutDisk disk, BooleanSupplier copyFails, Runnable reader) {
            super(backend);
            this.reader = reader;
            this.copyFails = copyFails;
            this.disk = disk;
        }

        @Override
        public WriteTxn write() {
            freeBytes += FREED_BYTES;
            return new Transaction(backend.write(), disk, reader);
        }

        @Override
        public long sizeOnDisk() {
            return sizeInUse() + freeBytes;
        }

        @Override
        public Retired defragment(LongConsumer pace) {
            if (copyFails.getAsBoolean()) {
                throw new BackendException("no space left on device", null);
            }
            freeBytes = 0;
            return super.defragment(pace);
        }

        @Override
        public void replaceStoreOf(Backend other) {
            disk.beforeOperation();
            super.replaceStoreOf(other);
            disk.exchanged();
            disk.beforeOperation();
        }
    }

    private record Transaction(WriteTxn txn, PowerCutDisk disk, Runnable reader) implements WriteTxn {
        @Override
        public ByteBuffer reserve(TableRef table, byte[] key, int valueBytes) {
            return txn.reserve(table, key, valueBytes);
        }

        @Override
        public ByteBuffer append(TableRef table, byte[] key, int valueBytes) {
            return txn.append(table, key, valueBytes);
        }

        @Override
        public boolean delete(TableRef table, byte[] key) {
            return txn.delete(table, key);
        }

        @Override
        public int paddingBytes(int keyBytes, int valueBytes) {
            return txn.paddingBytes(keyBytes, valueBytes);
        }

        @Override
        public void commit() {
            disk.beforeOperation();
            reader.run();
            txn.commit();
            reader.run();
            disk.beforeOperation();
        }

        @Override
        public @Nullable ByteBuffer get(TableRef table, byte[] key) {
            return txn.get(table, key);
        }

        @Override
        public Cursor cursor(TableRef table) {
            return txn.cursor(table);
        }

        @Override
        public long entries(TableRef table) {
            return txn.entries(table);
        }

        @Override
        public void close() {
            txn.close();
        }
    }
}
