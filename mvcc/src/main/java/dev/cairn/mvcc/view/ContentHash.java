package dev.cairn.mvcc.view;

import static dev.cairn.mvcc.Checksums.mix;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.RevisionRecord;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.authpb.User;
import dev.cairn.proto.leasepb.Lease;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The hash of what a store holds: the sum of one term for each live key, lease, user, role and alarm, and one if
 * authentication is on. A write subtracts the old term and adds the new one. So the hash costs a constant time per
 * write, and depends on the content alone, whether that came from the log, a snapshot or etcd. Stateless.
 *
 * <p>The terms leave out what healthy members may store differently:
 *
 * <ul>
 *   <li>the remaining TTL of a lease, which etcd stores or not, depending on its flags;
 *   <li>a short TTL, which etcd raises to a minimum that follows from its own election timeout;
 *   <li>password hashes, which each member of etcd 3.4 salted by itself;
 *   <li>the revision of the users, and the order of roles and permissions.
 * </ul>
 *
 * <p>Stores and peers rely on these terms. A change needs another {@link Layout#STORE_HASH} and another format of the
 * reports between members.
 */
public final class ContentHash {
    /** The small tables whose rows count. */
    static final Set<Table> TABLES = Set.of(Table.LEASE, Table.AUTH, Table.AUTH_USERS, Table.AUTH_ROLES, Table.ALARM);

    /** One and a half times the longest election timeout that etcd accepts. */
    private static final long HIGHEST_MINIMUM_TTL_SECONDS = 75;

    private static final ByteString AUTH_ENABLED = ByteString.copyFromUtf8("authEnabled");
    private static final ByteString ON = ByteString.copyFrom(new byte[] {1});

    private ContentHash() {}

    /** The term of a key with this newest version; 0 if the key is not live. */
    public static long ofKey(ReadTxn txn, @Nullable KeyState newest) {
        if (newest == null || newest.tombstone()) {
            return 0;
        }
        return mix(newest.revision().main(), newest.checksum() != 0 ? newest.checksum() : storedChecksum(txn, newest));
    }

    /**
     * The checksum of the record that a live key refers to.
     *
     * @throws DamagedStoreException when the record is missing
     */
    public static int storedChecksum(ReadTxn txn, KeyState newest) {
        ByteBuffer record = txn.get(Layout.REV, Layout.revisionKey(newest.revision()));
        if (record == null) {
            throw new DamagedStoreException("a key refers to revision " + newest.revision() + ", which is missing");
        }
        return KeyState.checksumOf(RevisionRecord.stored(record));
    }

    /** The term of a row in one of the {@link #TABLES}; 0 if there is no row. */
    static long ofRow(Table table, ByteString key, @Nullable ByteString value) {
        if (value == null) {
            return 0;
        }
        long row = mix(table.bucket().hashCode(), key);
        try {
            return switch (table) {
                case LEASE ->
                    mix(
                            row,
                            Math.max(
                                    HIGHEST_MINIMUM_TTL_SECONDS,
                                    Lease.parseFrom(value).getTTL()));
                case AUTH -> key.equals(AUTH_ENABLED) && value.equals(ON) ? row : 0;
                case AUTH_USERS -> mix(row, ofUser(User.parseFrom(value)));
                case AUTH_ROLES -> mix(row, ofRole(Role.parseFrom(value)));
                case ALARM -> row;
                case CLUSTER, MEMBERS, MEMBERS_REMOVED, META -> 0;
            };
        } catch (InvalidProtocolBufferException e) {
            // The owner of the table refuses this row when it loads it, and names the cause.
            return mix(row, value);
        }
    }

    private static long ofUser(User user) {
        long roles = user.getRolesList().asByteStringList().stream()
                .mapToLong(role -> mix(0, role))
                .distinct()
                .sum();
        return mix(roles, user.getOptions().getNoPassword() ? 1 : 0);
    }

    private static long ofRole(Role role) {
        return role.getKeyPermissionList().stream()
                .mapToLong(grant -> mix(mix(grant.getPermTypeValue(), grant.getKey()), grant.getRangeEnd()))
                .distinct()
                .sum();
    }

    /** Reads the index of the keys and the small tables. The index must be complete in this transaction. */
    public static long compute(ReadTxn txn) {
        long hash = 0;
        try (KeyTable.Scan scan = ReadView.IDX.scan(txn, ByteString.EMPTY)) {
            for (; !scan.atEnd(); scan.next()) {
                hash += ofKey(txn, KeyState.decode(scan.value()));
            }
        }
        return hash + ofTables(txn);
    }

    /** The sum of the terms of all small tables. */
    public static long ofTables(ReadTxn txn) {
        return TABLES.stream().mapToLong(table -> ofTable(txn, table)).sum();
    }

    /** The sum of the terms of one of the {@link #TABLES}. */
    static long ofTable(ReadTxn txn, Table table) {
        long hash = 0;
        try (KeyTable.Scan scan = SmallTables.stored(table).scan(txn, ByteString.EMPTY)) {
            for (; !scan.atEnd(); scan.next()) {
                hash += ofRow(table, scan.key(), ByteString.copyFrom(scan.value()));
            }
        }
        return hash;
    }

    /** Records the hash for the applied index of this transaction. */
    public static void record(WriteTxn txn, long hash) {
        long index = appliedIndex(txn);
        txn.reserve(Layout.STORE, Layout.STORE_HASH, 2 * Long.BYTES)
                .putLong(index)
                .putLong(hash);
    }

    /** Empty if the last entry was applied by a release that keeps no hash. */
    public static OptionalLong recorded(ReadTxn txn) {
        long index = appliedIndex(txn);
        ByteBuffer record = txn.get(Layout.STORE, Layout.STORE_HASH);
        return record != null && record.getLong(0) == index
                ? OptionalLong.of(record.getLong(Long.BYTES))
                : OptionalLong.empty();
    }

    private static long appliedIndex(ReadTxn txn) {
        ByteBuffer index = SmallTables.stored(Table.META).get(txn, Layout.META_CONSISTENT_INDEX);
        return index == null ? 0 : index.getLong(0);
    }

    /**
     * Compares the content with its recorded hash, which finds pages that a disk has lost although all checksums match.
     * The parts of an unfinished entry have no hash yet, so a transaction that sees them passes.
     */
    public static boolean matches(ReadTxn txn) {
        OptionalLong recorded = recorded(txn);
        return recorded.isEmpty()
                || txn.get(Layout.STORE, Layout.STORE_UNFINISHED) != null
                || recorded.getAsLong() == compute(txn);
    }
}
