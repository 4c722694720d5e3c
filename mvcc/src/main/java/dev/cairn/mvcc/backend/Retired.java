package dev.cairn.mvcc.backend;

/** Storage that was replaced and may still have readers. Close it on a thread that may block and holds no lock. */
@FunctionalInterface
public interface Retired extends AutoCloseable {
    /** Waits until the last reader has finished, and releases the storage. Idempotent. */
    @Override
    void close();
}
