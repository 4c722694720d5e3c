package dev.cairn.storage.snapshot;

import java.io.IOException;

/**
 * The content of an etcd database: buckets and pairs, both sorted. It can be read repeatedly, and is the same each
 * time.
 *
 * <p>Implementations hold single pairs in memory, never whole buckets. Confined to one thread.
 */
public interface TableSource {
    /** Receives the content in order. The visitor may keep the arrays. */
    interface Visitor {
        /** A bucket begins; its pairs follow. Names are in ascending order. */
        void bucket(String name) throws IOException;

        /** A pair of the current bucket. Keys are in ascending order of unsigned bytes. */
        void pair(byte[] key, byte[] value) throws IOException;
    }

    /**
     * Reads the whole content.
     *
     * @throws IOException when the content cannot be read or is not that of a database
     */
    void visit(Visitor visitor) throws IOException;

    /** The approximate number of bytes, for progress reports. */
    long bytes();
}
