package dev.cairn.mvcc.backend;

import java.util.List;
import java.util.function.LongConsumer;

/** A backend that passes every call to another one. A subclass overrides what it changes. Adds no state of its own. */
public abstract class ForwardingBackend implements Backend {
    protected final Backend backend;

    protected ForwardingBackend(Backend backend) {
        this.backend = backend;
    }

    @Override
    public ReadTxn read() {
        return backend.read();
    }

    @Override
    public WriteTxn write() {
        return backend.write();
    }

    @Override
    public long sizeInUse() {
        return backend.sizeInUse();
    }

    @Override
    public long sizeInUse(List<TableRef> tables) {
        return backend.sizeInUse(tables);
    }

    @Override
    public long sizeOnDisk() {
        return backend.sizeOnDisk();
    }

    @Override
    public long freeDiskBytes() {
        return backend.freeDiskBytes();
    }

    @Override
    public BackendStats stats() {
        return backend.stats();
    }

    @Override
    public Retired defragment(LongConsumer pace) {
        return backend.defragment(pace);
    }

    /** The other backend must consist of the same layers as this one. */
    @Override
    public void replaceStoreOf(Backend other) {
        backend.replaceStoreOf(((ForwardingBackend) other).backend);
    }

    @Override
    public void close() {
        backend.close();
    }
}
