package dev.cairn.storage.install;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.UserTokens;
import dev.cairn.bbolt.BoltBucket;
import dev.cairn.bbolt.BoltFile;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.Table;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * What a database of etcd says about itself, apart from its data. Immutable.
 *
 * @param appliedIndex the last log entry that the database includes; 0 if the file does not name it
 * @param term the term of that entry; 0 in a file of etcd 3.4 or older
 * @param storageVersion empty in a file of etcd 3.5 or older
 * @param cluster the cluster according to the buckets, which {@link EtcdMembership} corrects
 * @param hasRestrictedUser whether authentication is enabled, and a user lacks the role root
 * @param isEmpty whether the database has no key and includes no log entry
 */
public record DatabaseSummary(
        long appliedIndex,
        long term,
        String storageVersion,
        Cluster.View cluster,
        boolean hasRestrictedUser,
        boolean isEmpty) {
    private static final int ATTEMPTS_MAX = 20;

    /** Reads a file that a running etcd may be writing. */
    public static DatabaseSummary read(Path database) throws IOException {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            try (BoltFile file = BoltFile.open(database)) {
                DatabaseSummary summary = read(database, file);
                // bbolt does not reuse the pages of a transaction before the next one has been committed.
                try (BoltFile again = BoltFile.open(database)) {
                    if (again.transaction() == file.transaction()) {
                        return summary;
                    }
                }
            } catch (UncheckedIOException e) {
                throw new IOException(database + ": " + GoErrors.text(e), e.getCause());
            }
        }
        throw new IOException(database + " changes faster than it can be read; stop etcd first");
    }

    private static DatabaseSummary read(Path database, BoltFile file) throws IOException {
        BoltBucket meta = file.root().bucket(Table.META.bucket());
        BoltBucket keys = file.root().bucket("key");
        DatabaseTables tables = new DatabaseTables(file);
        long index = number(value(meta, "consistent_index"));
        return new DatabaseSummary(
                index,
                number(value(meta, "term")),
                new String(value(meta, "storageVersion"), US_ASCII),
                cluster(database, tables),
                hasRestrictedUser(database, tables),
                index == 0 && (keys == null || !keys.cursor().next()));
    }

    private static boolean hasRestrictedUser(Path database, DatabaseTables tables) throws IOException {
        try {
            AuthStore users = new AuthStore(tables, UserTokens.STATELESS);
            users.restore();
            return users.snapshot().hasRestrictedUser();
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IOException("invalid database " + database + ": " + e.getMessage(), e);
        }
    }

    private static Cluster.View cluster(Path database, DatabaseTables tables) throws IOException {
        try {
            return new Cluster(new MemberIdentity(0, 0), tables).view();
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IOException(database + " has an invalid record of its cluster: " + e.getMessage(), e);
        }
    }

    private static byte[] value(@Nullable BoltBucket bucket, String key) throws IOException {
        byte[] value = bucket == null ? null : bucket.get(key.getBytes(US_ASCII));
        return value == null ? new byte[0] : value;
    }

    private static long number(byte[] value) {
        return value.length == Long.BYTES ? ByteBuffer.wrap(value).getLong() : 0;
    }
}
