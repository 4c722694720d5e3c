package dev.cairn.storage.install;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.mvcc.format.KeyValueFields;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;

/** Finds the newest revision of a snapshot, and the keys that exist at it. Holds those keys in memory, as etcd does. */
public final class KeyCount {
    private final Set<ByteString> living = new HashSet<>();
    private long newest;

    /** Takes the next revision. Its key-value need not have the value. */
    void add(byte[] revision, ByteBuffer keyValue) throws IOException {
        EtcdRevision written = EtcdRevision.decode("bucket key", revision);
        newest = Math.max(newest, written.main());
        ByteString key = KeyValueFields.decode(keyValue).key();
        if (written.tombstone()) {
            living.remove(key);
        } else if (!key.isEmpty()) {
            // A copy, so that the value is not kept with it.
            living.add(ByteString.copyFrom(key.asReadOnlyByteBuffer()));
        }
    }

    public long count() {
        return living.size();
    }

    /** @param tables those of the snapshot, because a compaction removes the newest revisions if they are deletions */
    public long revision(Tables tables) throws IOException {
        ByteString compacted = tables.get(Table.META, ByteString.copyFromUtf8("finishedCompactRev"));
        return Math.max(
                newest, compacted == null ? 1 : EtcdRevision.decodeCompaction("bucket meta", compacted.toByteArray()));
    }
}
