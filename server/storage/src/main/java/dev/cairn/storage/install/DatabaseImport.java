package dev.cairn.storage.install;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltCursor;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.files.DiskReserve;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.version.ServerVersion;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.backend.BackendException;
import dev.cairn.mvcc.snapshot.StoreLoader;
import dev.cairn.raft.message.IdSet;
import dev.cairn.storage.snapshot.AddedPairs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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
 * <p><b>Promoted learners.</b> etcd 3.5.1 to 3.5.19 did not write a promotion to the {@code members} bucket, and later
 * releases did not correct it. A learner in that bucket that {@code meta/confState} lists as a voter has been promoted,
 * and is imported as a voter. {@code confState} alone removes no member: in a directory that etcd's tool has restored
 * from a snapshot, it describes the former cluster until the first change of members.
 *
 * <p><b>Former members.</b> etcd before 3.5.26 may leave members in that bucket that the Raft group no longer has. They
 * would count for the quorum here. So a member is left out if the Raft log does not have it and {@code confState} does
 * not list it as a voter.
 *
 * <p><b>Quotas.</b> Backups of earlier releases hold quotas as in force. If etcd has applied entries to such a
 * database, it has ignored them, so they are imported as suspended.
 */
public final class DatabaseImport {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseImport.class);
    private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** How many revisions to import between two checks of the clock. */
    private static final int REVISIONS_BETWEEN_CHECKS = 8192;

    private static final String KEY_BUCKET = "key";
    private static final String META_BUCKET = "meta";

    private static final byte[] CONFIGURATION = "confState".getBytes(US_ASCII);

    /** The term of a cluster that has not had a leader yet. */
    private static final long FOUNDING_TERM = 1;

    /** The first release that wrote its version to the file. */
    private static final String VERSIONED_SINCE = "3.6.0";

    private final Path database;
    private final BoltFile file;
    private final StoreLoader loader;
    private final long begunNanos = System.nanoTime();
    private long nextProgressNanos = begunNanos + PROGRESS_NANOS;

    private DatabaseImport(Path database, BoltFile file, StoreLoader loader) {
        this.database = database;
        this.file = file;
        this.loader = loader;
    }

    /**
     * Fills an empty store and makes it durable.
     *
     * @param into the location of the store
     * @return the last log entry that the database includes
     */
    public static AppliedState run(Path database, StoreOptions into) throws IOException {
        return run(database, into, IdSet.EMPTY);
    }

    /** @param logged the members according to the Raft log, at the index of the database; empty if they are unknown */
    static AppliedState run(Path database, StoreOptions into, IdSet logged) throws IOException {
        try (BoltFile file = BoltFile.open(database)) {
            checkVersion(database, file);
            try (StoreLoader loader = StoreLoader.open(into)) {
                return new DatabaseImport(database, file, loader).run(logged);
            }
        } catch (BackendException e) {
            throw new IOException("failed to import " + database + ": " + e.getMessage(), e);
        }
    }

    /** @param appliedIndex the last log entry that a database includes; 0 when the file does not contain it */
    public record Summary(long appliedIndex, boolean isEmpty) {}

    /** A database is empty if it has no key and includes no log entry. */
    public static Summary summary(Path database) throws IOException {
        try (BoltFile file = BoltFile.open(database)) {
            BoltBucket meta = file.root().bucket(META_BUCKET);
            byte[] stored = meta == null ? null : meta.get("consistent_index".getBytes(US_ASCII));
            long index = stored == null || stored.length != Long.BYTES
                    ? 0
                    : ByteBuffer.wrap(stored).getLong();
            BoltBucket keys = file.root().bucket(KEY_BUCKET);
            return new Summary(
                    index, index == 0 && (keys == null || !keys.cursor().next()));
        }
    }

    private static void checkVersion(Path database, BoltFile file) throws IOException {
        BoltBucket meta = file.root().bucket(META_BUCKET);
        if (meta == null || file.root().bucket(KEY_BUCKET) == null) {
            throw new IOException(
                    database + " is not an etcd database: missing bucket " + (meta == null ? META_BUCKET : KEY_BUCKET));
        }
        byte[] text = meta.get("storageVersion".getBytes(US_ASCII));
        if (text == null || text.length == 0) {
            // Releases up to 3.5 write no version, but the term shows that the file was written by 3.5.
            byte[] term = meta.get("term".getBytes(US_ASCII));
            if (term == null || meta.get(CONFIGURATION) == null) {
                throw new IOException(database
                        + " has no storage version, and no term or confState: it was written by etcd 3.4 or older,"
                        + " or by etcd 3.5 before its first snapshot; start etcd " + VERSIONED_SINCE
                        + " or newer with it first");
            }
            return;
        }
        String named = new String(text, UTF_8);
        ServerVersion version;
        try {
            version = ServerVersion.require(named);
        } catch (IllegalStateException | IllegalArgumentException e) {
            throw new IOException(database + " has invalid storage version '" + named + "'", e);
        }
        if (ServerVersion.current().isOlderThan(version)) {
            throw new IOException(database + " has storage version " + named + ", which is newer than this server's "
                    + ServerVersion.current());
        }
    }

    private AppliedState run(IdSet logged) throws IOException {
        for (String unknown : unknownBuckets()) {
            LOG.atWarn()
                    .setMessage("skipped unknown bucket of database")
                    .addKeyValue("path", database)
                    .addKeyValue("bucket", unknown)
                    .log();
        }
        IdSet voters = voters();
        for (Table table : Table.values()) {
            BoltBucket bucket = file.root().bucket(table.bucket());
            if (table == Table.CLUSTER && hasEtcdApplied()) {
                importWithSuspendedQuotas(bucket);
            } else if (table == Table.MEMBERS) {
                each(bucket, (key, value) -> importMember(key, value, voters, logged));
            } else {
                each(bucket, (key, value) -> loader.pair(table, key, value));
            }
        }
        DiskReserve reserve = DiskReserve.before(database.toAbsolutePath().resolveSibling("."), file.sizeBytes());
        each(file.root().bucket(KEY_BUCKET), (key, value) -> {
            reserve.take(value.length);
            loader.revision(key, value);
            if (loader.revisions() % REVISIONS_BETWEEN_CHECKS == 0) {
                logProgress();
            }
        });
        AppliedState applied = loader.finish();
        LOG.atInfo()
                .setMessage("imported database")
                .addKeyValue("path", database)
                .addKeyValue("size-bytes", file.sizeBytes())
                .addKeyValue("revisions", loader.revisions())
                .addKeyValue("consistent-index", applied.index())
                .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos) + "ms")
                .log();
        return applied;
    }

    /** etcd's restore tool also commits to the file, but leaves the term of the founding entries. */
    private boolean hasEtcdApplied() throws IOException {
        BoltBucket meta = file.root().bucket(META_BUCKET);
        byte[] term = meta == null ? null : meta.get("term".getBytes(US_ASCII));
        return file.isWrittenByBbolt()
                && term != null
                && term.length == Long.BYTES
                && ByteBuffer.wrap(term).getLong() > FOUNDING_TERM;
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

    private IdSet voters() throws IOException {
        BoltBucket meta = file.root().bucket(META_BUCKET);
        byte[] configuration = meta == null ? null : meta.get(CONFIGURATION);
        try {
            return configuration == null ? IdSet.EMPTY : ConfStateFormat.voters(ByteString.copyFrom(configuration));
        } catch (IOException e) {
            throw new IOException(database + ", bucket " + META_BUCKET + ", key confState: " + e.getMessage(), e);
        }
    }

    private void importMember(byte[] key, byte[] json, IdSet voters, IdSet logged) throws IOException {
        Member member;
        try {
            member = MemberFormat.decode(ByteString.copyFrom(json));
        } catch (IOException e) {
            throw new IOException(database + ", bucket members: " + e.getMessage(), e);
        }
        if (logged.isEmpty() || logged.contains(member.id()) || voters.contains(member.id())) {
            loader.pair(Table.MEMBERS, key, promoted(member, json, voters));
            return;
        }
        LOG.atWarn()
                .setMessage("database lists a former member due to a bug in etcd before 3.5.26; not imported")
                .addKeyValue("path", database)
                .addKeyValue("member-id", MemberIdentity.hex(member.id()))
                .addKeyValue("peer-urls", member.peerUrls())
                .log();
    }

    /** The record of a member, changed to a voter if it is a learner in this set. */
    private byte[] promoted(Member member, byte[] json, IdSet voters) {
        if (!member.learner() || !voters.contains(member.id())) {
            return json;
        }
        LOG.atWarn()
                .setMessage("database lists a voter as learner due to a bug in etcd 3.5.1 to 3.5.19; imported as voter")
                .addKeyValue("path", database)
                .addKeyValue("member-id", MemberIdentity.hex(member.id()))
                .addKeyValue("peer-urls", member.peerUrls())
                .log();
        return MemberFormat.encode(member.promoted()).toByteArray();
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

    private void logProgress() {
        long now = System.nanoTime();
        if (now - nextProgressNanos >= 0) {
            nextProgressNanos = now + PROGRESS_NANOS;
            LOG.atInfo()
                    .setMessage("importing database")
                    .addKeyValue("path", database)
                    .addKeyValue("size-bytes", file.sizeBytes())
                    .addKeyValue("revisions", loader.revisions())
                    .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(now - begunNanos) + "ms")
                    .log();
        }
    }
}
