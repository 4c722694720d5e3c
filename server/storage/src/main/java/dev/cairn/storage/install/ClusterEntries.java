package dev.cairn.storage.install;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.member.entry.V2Entry;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.wal.EntrySink;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The log entries that change the cluster itself: its configuration, the attributes of a member, or its version. They
 * are few, and held in memory. Confined to one thread.
 */
public final class ClusterEntries implements EntrySink {
    private final TreeMap<Long, Entry> entries = new TreeMap<>();

    @Override
    public void entry(Entry entry) {
        entries.tailMap(entry.index(), true).clear();
        if (entry.type() == EntryType.CONF_CHANGE || request(entry) != null) {
            entries.put(entry.index(), entry);
        }
    }

    @Override
    public void restart() {
        entries.clear();
    }

    /** The entries up to and including this index. */
    public List<Entry> upTo(long index) {
        return List.copyOf(entries.headMap(index, true).values());
    }

    public List<Entry> after(long index) {
        return List.copyOf(entries.tailMap(index, false).values());
    }

    /** The request of an entry that sets a member's attributes or the cluster version; null for any other entry. */
    static @Nullable InternalRaftRequest request(Entry entry) {
        if (entry.type() != EntryType.NORMAL) {
            return null;
        }
        V2Entry v2 = V2Entry.of(entry);
        if (v2 != null) {
            return v2.asV3();
        }
        try {
            InternalRaftRequest request = InternalRaftRequest.parseFrom(entry.data());
            return request.hasClusterMemberAttrSet() || request.hasClusterVersionSet() ? request : null;
        } catch (InvalidProtocolBufferException e) {
            // The apply loop reports such an entry, if it has to apply it.
            return null;
        }
    }
}
