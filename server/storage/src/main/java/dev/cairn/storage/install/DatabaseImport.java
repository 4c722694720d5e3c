package dev.cairn.storage.install;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.files.DiskReserve;
import dev.cairn.lease.LeaseFormat;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.snapshot.StoreLoader;
import dev.cairn.mvcc.snapshot.StoreStream;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.snapshot.AddedPairs;
import dev.cairn.storage.snapshot.DatabaseFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a store from a database file of etcd. Confined to one thread. Holds a few pages of the file and one batch of
 * the store in memory.
 *
 * <p>The content of the file is not trusted. Any damage causes an {@link IOException} that names the file and the
 * place. The incomplete store is then unusable and must be deleted.
 *
 * <p><b>Members.</b> The store gets the cluster that {@link EtcdMembership} has determined, whatever the buckets say.
 *
 * <p><b>Quotas.</b> Backups of earlier releases hold quotas as in force. If etcd has applied entries to such a
 * database, it has ignored them, so they are imported as suspended.
 */
public final class DatabaseImport {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseImport.class);

    private static final String KEY_BUCKET = "key";
    private static final byte[] TERM = "term".getBytes(US_ASCII);

    private static final byte[] CONFIGURATION = "confState".getBytes(US_ASCII);

    /** The term of a cluster that has not had a leader yet. */
    private static final long BOOTSTRAP_TERM = 1;

    private final Path database;
    private final BoltFile file;
    private final StoreLoader loader;
    private final ImportProgress progress;

    private DatabaseImport(Path database, BoltFile file, StoreLoader loader) {
        this.database = database;
        this.file = file;
        this.loader = loader;
        this.progress = new ImportProgress(database, file.sizeBytes(), loader);
    }

    /** Imports a database that has no log, with the members of its buckets. */
    public static AppliedState run(Path database, StoreOptions into) throws IOException {
        return run(database, into, new Snapshot(ByteString.EMPTY, SnapshotMetadata.EMPTY));
    }

    /** Imports what a leader has sent with this snapshot: a database, or a store stream. */
    static AppliedState run(Path database, StoreOptions into, Snapshot snapshot) throws IOException {
        if (StoreStream.isFile(database)) {
            return StreamImport.run(database, into);
        }
        DatabaseSummary stored = DatabaseSummary.read(database);
        return run(database, into, EtcdMembership.resolve(stored.cluster(), snapshot), stored.term());
    }

    /**
     * Fills an empty store and makes it durable.
     *
     * @param into the location of the store
     * @param term the term of the last log entry that the database includes; 0 if it is unknown
     * @return that entry
     */
    static AppliedState run(Path database, StoreOptions into, EtcdMembership membership, long term) throws IOException {
        try (BoltFile file = BoltFile.open(database)) {
            DatabaseFile.checkContent(database, file);
            if (term == 0) {
                throw new IOException(database + " names no term: it was written by etcd 3.4 or older");
            }
            try (StoreLoader loader = StoreLoader.open(into)) {
                return new DatabaseImport(database, file, loader).run(membership, term, into.reserve(file.sizeBytes()));
            }
        } catch (BackendException e) {
            throw new IOException("failed to import " + database + ": " + e.getMessage(), e);
        }
    }

    private AppliedState run(EtcdMembership membership, long term, DiskReserve reserve) throws IOException {
        for (String unknown : unknownBuckets()) {
            LOG.atWarn()
                    .setMessage("skipped unknown bucket of database")
                    .addKeyValue("path", database)
                    .addKeyValue("bucket", unknown)
                    .log();
        }
        for (Table table : Table.values()) {
            BoltBucket bucket = file.root().bucket(table.bucket());
            if (table == Table.CLUSTER && hasEtcdApplied(term)) {
                importWithSuspendedQuotas(bucket);
            } else if (table == Table.LEASE && (term <= BOOTSTRAP_TERM || hasEtcdApplied(term))) {
                each(bucket, (key, value) -> loader.pair(table, key, LeaseFormat.imported(value)));
            } else if (table != Table.MEMBERS && table != Table.MEMBERS_REMOVED) {
                each(bucket, (key, value) -> loader.pair(table, key, value));
            }
        }
        importCluster(membership);
        loader.pair(
                Table.META, TERM, ByteBuffer.allocate(Long.BYTES).putLong(term).array());

        each(file.root().bucket(KEY_BUCKET), (key, value) -> {
            reserve.take(value.length);
            loader.revision(key, value);
            progress.read((long) key.length + value.length);
        });
        AppliedState applied = loader.finish();
        progress.done(applied.index());
        return applied;
    }

    /** etcd's restore tool also commits to the file, but leaves the term of the bootstrap entries. */
    private boolean hasEtcdApplied(long term) {
        return file.isWrittenByBbolt() && term > BOOTSTRAP_TERM;
    }

    private void importWithSuspendedQuotas(@Nullable BoltBucket cluster) throws IOException {
        Map<byte[], byte[]> pairs = AddedPairs.none();
        each(
                cluster,
                (key, value) -> pairs.putIfAbsent(
                        QuotaRows.suspend(ByteString.copyFrom(key)).toByteArray(), value));
        for (Map.Entry<byte[], byte[]> pair : pairs.entrySet()) {
            loader.pair(Table.CLUSTER, pair.getKey(), pair.getValue());
        }
    }

    private void importCluster(EtcdMembership membership) throws IOException {
        for (String correction : membership.corrections()) {
            LOG.atWarn()
                    .setMessage("corrected the members of the database by the Raft log")
                    .addKeyValue("path", database)
                    .addKeyValue("reason", correction)
                    .log();
        }
        for (Cluster.Row row : Cluster.rows(membership.cluster())) {
            loader.pair(row.table(), row.key().toByteArray(), row.value().toByteArray());
        }
        loader.pair(
                Table.META,
                CONFIGURATION,
                ConfStateFormat.encode(membership.cluster()).toByteArray());
    }

    private List<String> unknownBuckets() throws IOException {
        List<String> unknown = new ArrayList<>();
        BoltCursor cursor = file.root().cursor();
        while (cursor.next()) {
            String name = new String(cursor.key(), UTF_8);
            boolean known = name.equals(KEY_BUCKET);
            for (Table table : Table.values()) {
                known |= name.equals(table.bucket());
            }
            if (!known) {
                unknown.add(name);
            }
        }
        return unknown;
    }

    private interface PairTaker {
        void take(byte[] key, byte[] value) throws IOException;
    }

    private void each(@Nullable BoltBucket bucket, PairTaker taker) throws IOException {
        if (bucket == null) {
            return;
        }
        BoltCursor cursor = bucket.cursor();
        while (cursor.next()) {
            if (cursor.isBucket()) {
                throw new IOException(database + " has nested bucket '" + new String(cursor.key(), UTF_8) + "'");
            }
            taker.take(cursor.key(), cursor.value());
        }
    }
}
