package dev.cairn.storage.install;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.compression.CompressedKeyValue;
import dev.cairn.mvcc.compression.Dictionary;
import dev.cairn.mvcc.snapshot.StoreStream;
import dev.cairn.mvcc.snapshot.StoreStreamReader;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The content of a {@link StoreStream} that a member had received, but not installed, when it ended. Tools read it in
 * place of the store, as they read a received database of etcd.
 */
public record StreamFile(Tables tables, KeyCount keys) {
    private static final int PART_BYTES = 64 << 10;

    interface Parts {
        void write(ByteBuffer part) throws IOException;
    }

    /** Reads and checks the whole file. Holds the small tables and the keys in memory. */
    public static StreamFile read(Path file) throws IOException {
        StreamFile content = new StreamFile(new MemoryTables(), new KeyCount());
        var visitor = new StoreStreamReader.Visitor() {
            @Override
            public void pair(Table table, byte[] key, byte[] value) {
                content.tables.put(table, ByteString.copyFrom(key), ByteString.copyFrom(value));
            }

            @Override
            public void storedRevision(byte[] key, byte[] stored, Dictionary dictionary) throws IOException {
                content.keys.add(key, CompressedKeyValue.fields(ByteBuffer.wrap(stored)));
            }
        };
        StoreStreamReader reader = new StoreStreamReader(visitor, DatabaseFile.PAIR_BYTES_MAX);
        try {
            copy(file, reader::write);
            reader.finish();
        } catch (InvalidContentException e) {
            throw new IOException(file + ": " + e.getMessage(), e);
        }
        return content;
    }

    static void copy(Path file, Parts to) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] part = new byte[PART_BYTES];
            for (int count = in.read(part); count >= 0; count = in.read(part)) {
                to.write(ByteBuffer.wrap(part, 0, count));
            }
        }
    }
}
