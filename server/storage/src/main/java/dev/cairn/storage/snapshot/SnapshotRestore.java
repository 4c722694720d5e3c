package dev.cairn.storage.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.ConfStateFormat;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.accounting.QuotaRows;
import dev.cairn.mvcc.format.EtcdRevision;
import dev.cairn.storage.snapshot.AddedPairs.Preference;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the content of a database so that a new cluster can start with it. It only transforms a {@link TableSource}
 * and does not use files. Immutable.
 *
 * <p>Keys, leases, users, roles, alarms and the cluster version are kept. Quotas are suspended. The members are
 * replaced, the list of removed members is emptied, and the applied index and term are set to those of the new log.
 * {@link #restored} returns a source that makes these changes while it is read.
 *
 * @param members the members of the new cluster, in the order of their IDs
 * @param index the last entry of the new log that the database includes
 * @param term the term of this entry
 * @param revisionBump how much to add to the newest revision, which is then also marked as compacted; 0 for neither.
 *     Clients may have seen later revisions of the old cluster than the database contains, and must not see the same
 *     revisions again with other content. With the mark they get the error that their revision was compacted, and start
 *     over.
 */
public record SnapshotRestore(List<Member> members, long index, long term, long revisionBump) {
    private static final String CLUSTER = "cluster";
    private static final String KEY = "key";
    private static final String MEMBERS = "members";
    private static final String MEMBERS_REMOVED = "members_removed";
    private static final String META = "meta";

    public SnapshotRestore {
        members = List.copyOf(members);
        if (revisionBump < 0) {
            throw new IllegalArgumentException("revisionBump: " + revisionBump + " (expected: at least 0)");
        }
    }

    /**
     * Returns the same content as the initial state of the new cluster. Reading it fails if the content is not a valid
     * database.
     */
    public TableSource restored(TableSource content) {
        return new TableSource() {
            @Override
            public void visit(Visitor visitor) throws IOException {
                Rewriting rewriting = new Rewriting(visitor);
                content.visit(rewriting);
                rewriting.finish();
            }

            @Override
            public long bytes() {
                return content.bytes();
            }
        };
    }

    /** The pairs to write to a bucket, in addition to its own or instead of them. */
    private record Rewrite(boolean keepsOthers, NavigableMap<byte[], byte[]> pairs) {}

    /** One pass over the content. */
    private final class Rewriting implements TableSource.Visitor {
        private final TableSource.Visitor out;

        /** The buckets that the result must contain and that have not been written yet. */
        private final NavigableMap<String, Rewrite> wanted = new TreeMap<>();

        /** The pairs to merge into the current bucket. */
        private AddedPairs added;

        /** The few pairs of the bucket {@code cluster}, whose order changes with the keys of quotas. */
        private final NavigableMap<byte[], byte[]> cluster = AddedPairs.none();

        private boolean keepsOthers = true;
        private @Nullable String open;
        private long newest;

        Rewriting(TableSource.Visitor out) {
            this.out = out;
            this.added = new AddedPairs(AddedPairs.none(), Preference.ADDED, out);
            NavigableMap<byte[], byte[]> present = AddedPairs.none();
            for (Member member : members) {
                present.put(
                        MemberIdentity.hex(member.id()).getBytes(UTF_8),
                        MemberFormat.encode(member).toByteArray());
            }
            wanted.put(KEY, new Rewrite(true, AddedPairs.none()));
            wanted.put(MEMBERS, new Rewrite(false, present));
            wanted.put(MEMBERS_REMOVED, new Rewrite(false, AddedPairs.none()));
            wanted.put(META, new Rewrite(true, AddedPairs.none()));
        }

        @Override
        public void bucket(String name) throws IOException {
            close();
            addBucketsBefore(name);
            Rewrite rewrite = wanted.remove(name);
            enter(name, rewrite == null ? new Rewrite(true, AddedPairs.none()) : rewrite);
        }

        @Override
        public void pair(byte[] key, byte[] value) throws IOException {
            if (KEY.equals(open)) {
                newest = EtcdRevision.decode("bucket " + KEY + ", key", key).main();
            }
            if (CLUSTER.equals(open)) {
                cluster.putIfAbsent(QuotaRows.suspend(ByteString.copyFrom(key)).toByteArray(), value);
            } else if (keepsOthers) {
                added.pair(key, value);
            }
        }

        /** Ends the pass: there are no more buckets. */
        void finish() throws IOException {
            close();
            while (!wanted.isEmpty()) {
                Map.Entry<String, Rewrite> missing = wanted.pollFirstEntry();
                enter(missing.getKey(), missing.getValue());
                close();
            }
        }

        private void addBucketsBefore(String name) throws IOException {
            while (!wanted.isEmpty() && wanted.firstKey().compareTo(name) < 0) {
                Map.Entry<String, Rewrite> missing = wanted.pollFirstEntry();
                enter(missing.getKey(), missing.getValue());
                close();
            }
        }

        private void enter(String name, Rewrite rewrite) throws IOException {
            open = name;
            if (name.equals(META)) {
                // The bucket of revisions comes earlier in the order of names, so the newest revision is known.
                describe(rewrite.pairs());
            }
            keepsOthers = rewrite.keepsOthers();
            added = new AddedPairs(rewrite.pairs(), Preference.ADDED, out);
            out.bucket(name);
        }

        private void close() throws IOException {
            added.finish();
            if (CLUSTER.equals(open)) {
                new AddedPairs(cluster, Preference.ADDED, out).finish();
            }
            if (KEY.equals(open) && revisionBump > 0) {
                // An empty value is etcd's marker for a revision at which nothing was written.
                newest = bumped(newest);
                out.pair(EtcdRevision.encode(newest), new byte[0]);
            }
            open = null;
        }

        private void describe(NavigableMap<byte[], byte[]> meta) {
            meta.put(name("consistent_index"), number(index));
            meta.put(name("term"), number(term));
            Cluster.View view = new Cluster.View(members, Set.of(), null, null);
            meta.put(name("confState"), ConfStateFormat.encode(view).toByteArray());
            if (revisionBump > 0) {
                meta.put(name("scheduledCompactRev"), EtcdRevision.encode(newest));
            }
        }
    }

    private long bumped(long newest) throws IOException {
        if (newest > Long.MAX_VALUE - revisionBump) {
            throw new IOException("cannot bump newest revision " + newest + " by " + revisionBump);
        }
        return newest + revisionBump;
    }

    private static byte[] number(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }

    private static byte[] name(String text) {
        return text.getBytes(UTF_8);
    }
}
