package dev.cairn.backup.archive;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.format.KeyValueFields;
import dev.cairn.proto.leasepb.Lease;
import dev.cairn.storage.directory.RestoreNote;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A lease that has a key at the end of the backups which a restore loses. Its holder may take that key for a lock that
 * it still has. Immutable.
 *
 * @param key one such key
 * @param isRestored whether the lease itself is older than the restored point. Its renewals then go on succeeding
 */
public record LostLease(long id, long ttlSeconds, ByteString key, boolean isRestored) {
    /** Whether the holder notices the loss by itself while a restore waits. */
    public boolean isAwaited() {
        return !isRestored && ttlSeconds <= RestoreNote.LEASE_WAIT_MAX.toSeconds();
    }

    /** Reads the newer state. Holds the leased keys in memory that were created after the point. */
    public static List<LostLease> between(long revision, Tables then, PointInTime now, WorkProgress progress)
            throws IOException {
        Map<Long, Long> ttls = ttls(now.tables());
        if (ttls.isEmpty()) {
            return List.of();
        }
        Map<ByteString, Long> leaseByKey = new LinkedHashMap<>();
        // The search has compared the checksum.
        try (DatabaseFile full = DatabaseFile.open(now.full().file(), true, progress)) {
            now.from(full).visit(leasedKeysAfter(revision, leaseByKey));
        }
        Set<Long> restored = ttls(then).keySet();
        Map<Long, LostLease> lost = new LinkedHashMap<>();
        leaseByKey.forEach((key, id) -> {
            Long ttl = ttls.get(id);
            if (ttl != null) {
                lost.putIfAbsent(id, new LostLease(id, ttl, key, restored.contains(id)));
            }
        });
        return List.copyOf(lost.values());
    }

    private static TableSource.Visitor leasedKeysAfter(long revision, Map<ByteString, Long> leaseByKey) {
        return new TableSource.Visitor() {
            private boolean inKeys;

            @Override
            public void bucket(String name) {
                inKeys = name.equals("key");
            }

            @Override
            public void pair(byte[] place, byte[] value) throws IOException {
                if (!inKeys || value.length == 0) {
                    return;
                }
                // A tombstone has no lease.
                KeyValueFields fields = KeyValueFields.decode(value);
                if (fields.lease() != 0 && fields.create() > revision) {
                    leaseByKey.put(fields.key(), fields.lease());
                } else {
                    leaseByKey.remove(fields.key());
                }
            }
        };
    }

    private static Map<Long, Long> ttls(Tables tables) throws IOException {
        List<ByteString> rows = new ArrayList<>();
        tables.forEach(Table.LEASE, (_, row) -> rows.add(row));
        Map<Long, Long> ttls = new HashMap<>();
        for (ByteString row : rows) {
            Lease lease = Lease.parseFrom(row);
            ttls.put(lease.getID(), lease.getTTL());
        }
        return ttls;
    }
}
