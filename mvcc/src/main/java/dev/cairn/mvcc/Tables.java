package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The small tables besides the revisions: leases, alarms, members, users. The owner of a table caches what it needs in
 * memory, loads it at start and writes changes through this interface. Writes become durable together with the applied
 * index of their entry. Confined to the apply loop.
 */
public interface Tables {
    @Nullable
    ByteString get(Table table, ByteString key);

    void put(Table table, ByteString key, ByteString value);

    void delete(Table table, ByteString key);

    /** Passes every pair to the consumer, in key order. */
    void forEach(Table table, BiConsumer<ByteString, ByteString> consumer);
}
