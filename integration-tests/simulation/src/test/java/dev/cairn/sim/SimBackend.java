package dev.cairn.sim;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendStats;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.virtual.PowerCutDisk;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A backend of the key store on a machine that can lose power. A power cut occurs either before a commit, which is then
 * lost completely, or after it, when it is durable.
 */
public final class SimBackend {
    private SimBackend() {}

    /** Opens backends on the given memory; their operations count as operations of the disk. */
    public static Backend.Factory on(MemoryBackend.Disk memory, PowerCutDisk disk) {
        return tables -> new Machine(memory.open(tables), disk);
    }

    private record Machine(Backend backend, PowerCutDisk disk) implements Backend {
        @Override
        public ReadTxn read() {
            return backend.read();
        }

        @Override
        public WriteTxn write() {
            return new Transaction(backend.write(), disk);
        }

        @Override
        public long sizeInUse() {
            return backend.sizeInUse();
        }

        @Override
        public long sizeOnDisk() {
            return backend.sizeOnDisk();
        }

        @Override
        public BackendStats stats() {
            return backend.stats();
        }

        @Override
        public Retired defragment(LongConsumer pace) {
            return backend.defragment(pace);
        }

        @Override
        public void replaceStoreOf(Backend other) {
            disk.beforeOperation();
            backend.replaceStoreOf(((Machine) other).backend);
            disk.exchanged();
            disk.beforeOperation();
        }

        @Override
        public void close() {
            backend.close();
        }
    }

    private record Transaction(WriteTxn txn, PowerCutDisk disk) implements WriteTxn {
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
        public void commit() {
            disk.beforeOperation();
            txn.commit();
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
