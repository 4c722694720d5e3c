package dev.cairn.member.loop;

import dev.cairn.member.entry.EntryFields;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The leases whose revocation this member has appended as leader, and not applied yet. A follower may have applied and
 * acknowledged it already. Bounded by the entries of the log that are not applied.
 */
public final class PendingRevocations {
    /** The index of the last revocation of each lease. Written by the Raft loop. */
    private final ConcurrentHashMap<Long, Long> indexes = new ConcurrentHashMap<>();

    /** Any thread. */
    public boolean contains(long lease) {
        return indexes.containsKey(lease);
    }

    /** Call before the entries are sent to any member. */
    void appended(List<Entry> entries) {
        for (Entry entry : entries) {
            if (entry.type() == EntryType.NORMAL) {
                addIfRevocation(entry);
            }
        }
    }

    /** All entries up to the index are applied. */
    void applied(long index) {
        if (!indexes.isEmpty()) {
            indexes.values().removeIf(pending -> pending <= index);
        }
    }

    private void addIfRevocation(Entry entry) {
        InternalRaftRequest request =
                EntryFields.parseIfHas(entry.data(), number -> number == InternalRaftRequest.LEASE_REVOKE_FIELD_NUMBER);
        if (request != null) {
            indexes.put(request.getLeaseRevoke().getID(), entry.index());
        }
    }
}
