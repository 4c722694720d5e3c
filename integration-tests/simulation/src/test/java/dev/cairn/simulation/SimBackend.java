package dev.cairn.simulation;

import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.Cursor;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.virtual.PowerCutDisk;
import java.nio.ByteBuffer;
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

    private static final class Machine extends ForwardingBackend {
        private final PowerCutDisk disk;

        Machine(Backend backend, PowerCutDisk disk) {
            super(backend);
            this.disk = disk;
        }

        @Override
        public WriteTxn write() {
            return new Transaction(backend.write(), disk);
        }

        @Override
        public void replaceStoreOf(Backend other) {
            disk.beforeOperation();
            super.replaceStoreOf(other);
            disk.exchanged();
            disk.beforeOperation();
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
