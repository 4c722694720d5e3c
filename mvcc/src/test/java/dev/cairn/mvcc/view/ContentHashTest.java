package dev.cairn.mvcc.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.backend.TableRef;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.FormatOne;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.inspection.StoreScrub;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.authpb.Role;
import dev.cairn.proto.authpb.User;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.leasepb.Lease;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** That the running hash equals the computed one after any writes and crashes is a part of {@code StoreCheck}. */
class ContentHashTest {
    private static final ByteString NAME = text("name");

    private final MemoryBackend.Disk disk = new MemoryBackend.Disk();

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static MvccStore open(MemoryBackend.Disk disk) {
        return MvccStore.open(StoreOptions.of(disk));
    }

    private static void put(MvccStore store, String key, String value) throws KvException {
        store.put(
                PutRequest.newBuilder().setKey(text(key)).setValue(text(value)).build());
        store.applied(store.currentRevision(), 2);
    }

    private static long hashAfterPut(String key, String value) throws KvException {
        try (MvccStore store = open(new MemoryBackend.Disk())) {
            put(store, key, value);
            return store.stateHash();
        }
    }

    private static long ofLease(long ttl, long remaining) {
        Lease lease = Lease.newBuilder().setTTL(ttl).setRemainingTTL(remaining).build();
        return ContentHash.ofRow(Table.LEASE, NAME, lease.toByteString());
    }

    private static long ofUser(String password, String... roles) {
        User user = User.newBuilder()
                .setPassword(text(password))
                .addAllRoles(List.of(roles))
                .build();
        return ContentHash.ofRow(Table.AUTH_USERS, NAME, user.toByteString());
    }

    private static long ofRole(Permission.Type type, String key) {
        Role.Builder role = Role.newBuilder();
        role.addKeyPermissionBuilder().setPermType(type).setKey(text(key));
        return ContentHash.ofRow(Table.AUTH_ROLES, NAME, role.build().toByteString());
    }

    @Test
    void shouldTellApartWhatClientsCanTellApart() throws KvException {
        assertThat(List.of(
                        hashAfterPut("a", "1"),
                        hashAfterPut("a", "2"),
                        hashAfterPut("b", "1"),
                        ofLease(100, 0),
                        ofLease(101, 0),
                        ofUser("", "one"),
                        ofUser("", "one", "two"),
                        ofRole(Permission.Type.READ, "a"),
                        ofRole(Permission.Type.WRITE, "a"),
                        ofRole(Permission.Type.READ, "b"),
                        ContentHash.ofRow(Table.AUTH, text("authEnabled"), ByteString.copyFrom(new byte[] {1})),
                        ContentHash.ofRow(Table.ALARM, NAME, ByteString.EMPTY),
                        0L))
                .doesNotHaveDuplicates();
    }

    @Test
    void shouldLeaveOutWhatHealthyMembersOfEtcdStoreDifferently() {
        assertThat(ofLease(100, 40)).isEqualTo(ofLease(100, 0));
        assertThat(ofLease(2, 0)).isEqualTo(ofLease(8, 0));
        assertThat(ofUser("salt", "one", "two")).isEqualTo(ofUser("pepper", "two", "one"));
        assertThat(ContentHash.ofRow(Table.AUTH, text("authEnabled"), ByteString.copyFrom(new byte[] {0})))
                .isZero();
    }

    /** Stores and peers hold hashes that earlier builds have computed. */
    @Test
    void shouldKeepItsDefinition() throws KvException {
        assertThat(hashAfterPut("a", "1") + ofLease(100, 0) + ofUser("", "one") + ofRole(Permission.Type.WRITE, "a"))
                .isEqualTo(-3047535335567396968L);
    }

    @Test
    void shouldNotDependOnHowTheContentCameIntoTheStore() throws Exception {
        long written;
        try (MvccStore store = open(disk);
                MvccStore copy = open(new MemoryBackend.Disk())) {
            put(store, "kept", "1");
            put(store, "deleted", "1");
            store.deleteRange(
                    DeleteRangeRequest.newBuilder().setKey(text("deleted")).build());
            store.put(Table.ALARM, NAME, ByteString.EMPTY);
            store.scheduleCompaction(3, null);
            put(store, "kept", "2");
            written = store.stateHash();
            copy.replace(StoreCopies.copy(store, StoreOptions.of(new MemoryBackend.Disk())))
                    .close();
            assertThat(copy.stateHash()).as("from a snapshot").isEqualTo(written);
        }
        try (MvccStore store = open(disk)) {
            assertThat(store.stateHash()).as("after a restart").isEqualTo(written);
        }
    }

    @Test
    void shouldGoOnFromAStoreWhoseIndexHasNoChecksums() throws KvException {
        try (MvccStore store = open(disk)) {
            put(store, "a", "1");
            put(store, "b", "1");
        }
        MemoryBackend.Disk old = disk.copy();
        FormatOne.rewrite(old);
        try (MvccStore store = open(disk);
                MvccStore upgraded = open(old)) {
            put(store, "a", "2");
            put(upgraded, "a", "2");
            assertThat(upgraded.stateHash()).isEqualTo(store.stateHash());
        }
    }

    @Test
    void shouldIgnoreAHashThatAnEarlierReleaseHasLeftBehind() throws KvException {
        long expected = loseWriteTo(Layout.STORE, Layout.STORE_HASH);
        try (MvccStore store = open(disk)) {
            assertThat(store.stateHash()).isEqualTo(expected);
            scrub(store);
        }
    }

    @Test
    void shouldFailTheStoreWhenTheScrubFindsAnOldPageWithValidChecksums() throws KvException {
        loseWriteTo(Layout.IDX, text("a").toByteArray());
        List<Throwable> failures = new ArrayList<>();
        try (MvccStore store = MvccStore.open(StoreOptions.of(disk).onFailure(failures::add))) {
            assertThatThrownBy(() -> scrub(store))
                    .isInstanceOf(DamagedStoreException.class)
                    .hasMessageContaining("does not match its hash");
            assertThat(failures).hasSize(1);
        }
    }

    private static void scrub(MvccStore store) {
        for (StoreScrub pass = store.scrub(); !pass.isDone(); ) {
            pass.step(1000);
        }
    }

    /** Writes a key twice, and then puts back this record as it was in between. Returns the right hash. */
    private long loseWriteTo(TableRef table, byte[] key) throws KvException {
        try (MvccStore store = open(disk)) {
            put(store, "a", "1");
        }
        byte[] old;
        try (Backend raw = disk.open(Layout.TABLES);
                ReadTxn txn = raw.read()) {
            ByteBuffer record = Objects.requireNonNull(txn.get(table, key));
            old = ByteString.copyFrom(record).toByteArray();
        }
        long hash;
        try (MvccStore store = open(disk)) {
            put(store, "a", "2");
            hash = store.stateHash();
        }
        try (Backend raw = disk.open(Layout.TABLES);
                WriteTxn txn = raw.write()) {
            txn.put(table, key, old);
            txn.commit();
        }
        return hash;
    }
}
