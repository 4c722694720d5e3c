package dev.cairn.storage.install;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The tables of a database of etcd, read-only. Confined to one thread. */
public record DatabaseTables(BoltFile file) implements Tables {
    /** Reads all revisions. */
    public KeyCount countKeys() throws IOException {
        KeyCount keys = new KeyCount();
        BoltBucket bucket = file.root().bucket("key");
        BoltCursor pairs = bucket == null ? null : bucket.cursor();
        while (pairs != null && pairs.next()) {
            keys.add(pairs.key(), ByteBuffer.wrap(pairs.value()));
        }
        return keys;
    }

    @Override
    public @Nullable ByteString get(Table table, ByteString key) {
        try {
            BoltBucket bucket = file.root().bucket(table.bucket());
            byte[] value = bucket == null ? null : bucket.get(key.toByteArray());
            return value == null ? null : ByteString.copyFrom(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void forEach(Table table, BiConsumer<ByteString, ByteString> consumer) {
        try {
            BoltBucket bucket = file.root().bucket(table.bucket());
            BoltCursor pairs = bucket == null ? null : bucket.cursor();
            while (pairs != null && pairs.next()) {
                consumer.accept(ByteString.copyFrom(pairs.key()), ByteString.copyFrom(pairs.value()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void put(Table table, ByteString key, ByteString value) {
        throw new UnsupportedOperationException("database is read-only");
    }

    @Override
    public void delete(Table table, ByteString key) {
        throw new UnsupportedOperationException("database is read-only");
    }
}
