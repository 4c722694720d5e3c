package dev.cairn.backup.schedule;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.backup.archive.BackupDirectory;
import dev.cairn.backup.archive.PointInTime;
import dev.cairn.backup.archive.Target;
import dev.cairn.backup.destination.BackupSource;
import dev.cairn.backup.recording.RevisionArchive;
import dev.cairn.backup.writer.BackupHost;
import dev.cairn.backup.writer.RateLimit;
import dev.cairn.backup.writer.Timeline;
import dev.cairn.backup.writer.Timelines;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.leasepb.Lease;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.storage.snapshot.DatabaseFile;
import dev.cairn.storage.snapshot.TableSource;
import dev.cairn.storage.snapshot.WorkProgress;
import dev.cairn.telemetry.metrics.BackupMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.Seed;
import dev.cairn.virtual.MemoryDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A store with its backups and a manually set clock. A second store, the twin, receives the same writes, but is never
 * compacted and so keeps the whole history.
 */
final class BackupFixture {
    static final long CLUSTER = 0xc1;
    static final long BOOTSTRAP_ID = 0xf1;

    final long seed = Seed.choose();
    final Random random = new Random(seed);
    final BackupMetrics metrics = new Metrics().backups();

    /** The applied entries, from which a clone is made. */
    final List<Entry> log = new ArrayList<>();

    /** Those of the members that run. */
    final List<Timelines> listeners = new ArrayList<>();

    private final List<BackupFixture> replicas = new ArrayList<>();

    private @Nullable MemoryBackend backend;
    final MvccStore store = MvccStore.open(StoreOptions.of(tables -> backend = new MemoryBackend.Disk().open(tables))
            .withCompaction(20, 0));
    final MvccStore twin = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    final Path top;
    final BackupDirectory directory;
    boolean leading = true;
    long index;
    long term;
    private @Nullable Timelines own;
    private long nanos;
    private Instant now = Instant.parse("2026-11-22T03:00:00Z");

    final Clock clock = new Clock() {
        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Instant instant() {
            return now;
        }
    };

    /** An entry of the log. A compaction is left out in the twin. */
    record Entry(long term, Change change, boolean inTwin) {}

    /** What an entry does to a store. */
    @FunctionalInterface
    interface Change {
        void applyTo(MvccStore target) throws KvException;
    }

    BackupFixture(Path top) {
        this.top = top;
        this.directory = BackupDirectory.of(top, CLUSTER, BOOTSTRAP_ID);
        for (MvccStore each : List.of(store, twin)) {
            each.setLeases(LeaseAttachments.forgetful(lease -> true));
        }
    }

    /** A member that leads unless {@link #leading} is false, and has a timeline in each term. */
    BackupHost host(long member) {
        return TestCluster.hostAlone(this, member, timelines());
    }

    private Timelines timelines() {
        Timelines known = own;
        if (known == null) {
            try {
                known = open(
                        Files.createDirectories(new MemoryDisk().fileSystem().getPath("/log")), 1);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            own = known;
        }
        known.draw(term);
        return known;
    }

    Timelines open(Path logDirectory, long directoryId) {
        Timelines opened = new Timelines(
                logDirectory, directoryId, store, new AppliedState(index, term, ByteString.EMPTY), random::nextLong);
        listeners.add(opened);
        return opened;
    }

    Timeline timeline() {
        return Objects.requireNonNull(timelines().current());
    }

    RevisionArchive archive(long member) {
        return archive(member, () -> leading);
    }

    RevisionArchive archive(long member, BooleanSupplier leads) {
        return new RevisionArchive(
                host(member),
                host(member).newIndex(() -> directory),
                () -> leads.getAsBoolean() ? timeline() : null,
                store::currentRevision,
                metrics);
    }

    FullBackup.Result full() throws IOException {
        RateLimit unlimited = new RateLimit(0, () -> nanos, wait -> {}, () -> true);
        FullBackup.Result taken = FullBackup.take(host(1), directory, timeline(), unlimited);
        // The name of the backup is rounded up to a full second, which must be over.
        pass(Duration.ofSeconds(1));
        return taken;
    }

    Instant now() {
        return now;
    }

    long nanos() {
        return nanos;
    }

    void pass(Duration time) {
        now = now.plus(time);
        nanos += time.toNanos();
    }

    /** Steps the wall clock alone. */
    void step(Duration by) {
        now = now.plus(by);
    }

    /** Applies and flushes an entry that writes to a small table; null deletes. */
    void set(Table table, String key, @Nullable String value) {
        ByteString name = ByteString.copyFromUtf8(key);
        apply(new Entry(
                term,
                target -> {
                    if (value == null) {
                        target.delete(table, name);
                    } else {
                        target.put(table, name, ByteString.copyFromUtf8(value));
                    }
                },
                true));
        store.flusher().flush();
    }

    /** Applies and flushes the first entry of a new term. */
    void elect() {
        apply(new Entry(term + 1, target -> {}, true));
        store.flusher().flush();
    }

    void apply(Entry entry) {
        index++;
        term = entry.term();
        log.add(entry);
        try {
            entry.change().applyTo(store);
            if (entry.inTwin()) {
                entry.change().applyTo(twin);
            }
        } catch (KvException e) {
            throw new AssertionError(e);
        }
        store.applied(index, term);
        twin.applied(index, term);
        listeners.forEach(each -> each.applied(index, term));
        for (BackupFixture replica : replicas) {
            replica.apply(entry);
            replica.store.flusher().flush();
        }
    }

    /** Returns a fixture whose store gets all entries of this one, but none of its damage. */
    BackupFixture replica() {
        BackupFixture replica = new BackupFixture(top);
        log.forEach(replica::apply);
        replicas.add(replica);
        return replica;
    }

    /** Applies some random transactions and flushes them. */
    void write(int count) {
        for (int i = 0; i < count; i++) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int op = 0; op <= random.nextInt(3); op++) {
                ByteString key = ByteString.copyFromUtf8("key-" + op + random.nextInt(9));
                if (random.nextInt(4) == 0) {
                    txn.addSuccess(RequestOp.newBuilder()
                            .setRequestDeleteRange(
                                    DeleteRangeRequest.newBuilder().setKey(key)));
                } else {
                    txn.addSuccess(RequestOp.newBuilder()
                            .setRequestPut(PutRequest.newBuilder()
                                    .setKey(key)
                                    .setLease(random.nextInt(4))
                                    .setValue(ByteString.copyFromUtf8("value-" + random.nextInt()))));
                }
            }
            apply(txn.build());
        }
        store.flusher().flush();
    }

    private void apply(TxnRequest txn) {
        apply(new Entry(term, target -> target.txn(txn), true));
    }

    /** Applies and flushes a single put. */
    void put(String key, long lease) {
        apply(TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setLease(lease)))
                .build());
        store.flusher().flush();
    }

    /** Applies and flushes one transaction that puts several values of this size. */
    void putLarge(int count, int bytes) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < count; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("large-" + i))
                            .setValue(ByteString.copyFrom(new byte[bytes]))));
        }
        apply(txn.build());
        store.flusher().flush();
    }

    void grant(long id, long ttl) {
        ByteString key = ByteString.copyFrom(ByteBuffer.allocate(8).putLong(0, id));
        ByteString lease = Lease.newBuilder().setID(id).setTTL(ttl).build().toByteString();
        apply(new Entry(term, target -> target.put(Table.LEASE, key, lease), true));
        store.flusher().flush();
    }

    /** Changes one bit in the stored record of a revision, without its checksum. */
    void damage(long revision) {
        byte[] key = Layout.revisionKey(revision, 0);
        try (WriteTxn txn = Objects.requireNonNull(backend).write()) {
            byte[] record = ByteString.copyFrom(Objects.requireNonNull(txn.get(Layout.REV, key)))
                    .toByteArray();
            record[record.length / 2] ^= 1;
            txn.put(Layout.REV, key, record);
            txn.commit();
        }
    }

    /** Compacts the store to its newest revision, and removes as much as is allowed. */
    void compact() {
        if (store.compactedRevision() < store.currentRevision()) {
            apply(new Entry(term, target -> target.scheduleCompaction(target.currentRevision(), null), false));
        }
        store.hash();
    }

    /** The content of a restored database: the rows of keys, and the TTLs of leases. */
    record Content(Map<String, KeyValue> rows, Map<Long, Long> leases) {
        /** The keys at a revision. */
        Map<String, KeyValue> at(long revision) {
            Map<String, KeyValue> keys = new TreeMap<>();
            rows.forEach((place, row) -> {
                if (Long.parseLong(place.substring(0, 16), 16) <= revision) {
                    String key = row.getKey().toStringUtf8();
                    if (place.endsWith("74")) {
                        keys.remove(key);
                    } else {
                        keys.put(key, row);
                    }
                }
            });
            return keys;
        }
    }

    static Content contentOf(TableSource source) throws IOException {
        Content content = new Content(new TreeMap<>(), new TreeMap<>());
        List<byte[]> order = new ArrayList<>();
        source.visit(new TableSource.Visitor() {
            private String open = "";

            @Override
            public void bucket(String name) {
                open = name;
                order.clear();
            }

            @Override
            public void pair(byte[] key, byte[] value) {
                if (!order.isEmpty() && java.util.Arrays.compareUnsigned(order.get(0), key) >= 0) {
                    throw new AssertionError(
                            "not in order: " + open + " " + HexFormat.of().formatHex(key));
                }
                order.clear();
                order.add(key);
                try {
                    if (open.equals("key")) {
                        String place = HexFormat.of().formatHex(key);
                        // Removes the separator between main and sub revision.
                        content.rows().put(place.substring(0, 16) + place.substring(18), KeyValue.parseFrom(value));
                    } else if (open.equals("lease")) {
                        content.leases()
                                .put(
                                        ByteBuffer.wrap(key).getLong(),
                                        Lease.parseFrom(value).getTTL());
                    }
                } catch (InvalidProtocolBufferException e) {
                    throw new AssertionError(e);
                }
            }
        });
        return content;
    }

    /** The restored users, roles and quotas, by bucket and key. */
    static Map<String, String> settingsOf(PointInTime point) throws IOException {
        Map<String, String> found = new TreeMap<>();
        try (DatabaseFile base = DatabaseFile.open(point.full().file(), false, WorkProgress.UNSEEN)) {
            point.from(base).visit(new TableSource.Visitor() {
                private String open = "";

                @Override
                public void bucket(String name) {
                    open = name;
                }

                @Override
                public void pair(byte[] key, byte[] value) {
                    if (open.startsWith("auth") || open.equals("cluster")) {
                        String name =
                                QuotaRows.suspend(ByteString.copyFrom(key)).toStringUtf8();
                        found.put(open + ' ' + name, ByteString.copyFrom(value).toStringUtf8());
                    }
                }
            });
        }
        return found;
    }

    /** The history of the twin. */
    Content history() throws IOException {
        return contentOf(new TableSource() {
            @Override
            public void visit(Visitor visitor) {
                twin.export(new BucketVisitor() {
                    @Override
                    public void bucket(String name) {
                        try {
                            visitor.bucket(name);
                        } catch (IOException e) {
                            throw new AssertionError(e);
                        }
                    }

                    @Override
                    public void pair(ByteString key, ByteString value) {
                        try {
                            visitor.pair(key.toByteArray(), value.toByteArray());
                        } catch (IOException e) {
                            throw new AssertionError(e);
                        }
                    }
                });
            }

            @Override
            public long bytes() {
                return 0;
            }
        });
    }

    PointInTime find(Target target) throws IOException {
        return BackupSource.of(top, null)
                .open(top, WorkProgress.UNSEEN)
                .find(target, OptionalLong.empty(), false)
                .point();
    }

    Content restored(PointInTime point) throws IOException {
        try (DatabaseFile base = DatabaseFile.open(point.full().file(), false, WorkProgress.UNSEEN)) {
            return contentOf(point.from(base));
        }
    }

    Content restored(long revision) throws IOException {
        return restored(find(new Target.AtRevision(revision)));
    }
}
