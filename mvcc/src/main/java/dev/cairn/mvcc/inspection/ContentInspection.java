package dev.cairn.mvcc.inspection;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.InvalidContentException;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.snapshot.ImportedRevision;
import dev.cairn.mvcc.snapshot.StoreLoader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks the content of etcd's buckets pair by pair, and reports what no store can have written. Confined to one
 * thread. Keeps in memory the keys that are attached to leases, and the leases.
 */
public final class ContentInspection {
    private final Consumer<String> onProblem;
    private final Map<ByteString, Long> leased = new HashMap<>();
    private final Set<Long> leases = new HashSet<>();
    private Revision last = new Revision(-1, 0);
    private long revisions;
    private long index;
    private long term;
    private long scheduled = -1;
    private long finished = -1;

    /** @param onProblem receives each problem and its location; may be called for every pair */
    public ContentInspection(Consumer<String> onProblem) {
        this.onProblem = onProblem;
    }

    /** Checks a pair of the bucket with the revisions. Pairs are passed in order. */
    public void revision(byte[] key, byte[] keyValue) {
        ImportedRevision found;
        try {
            found = ImportedRevision.decode(key, keyValue);
        } catch (InvalidContentException e) {
            onProblem.accept(String.valueOf(e.getMessage()));
            return;
        }
        revisions++;
        if (found.revision().compareTo(last) <= 0) {
            onProblem.accept(
                    ImportedRevision.place(key) + ": revision " + found.revision() + " follows revision " + last);
        }
        last = found.revision();
        if (found.lease() == 0) {
            leased.remove(found.key());
        } else {
            leased.put(found.key(), found.lease());
        }
    }

    /** Checks a pair of another bucket. */
    public void pair(Table table, byte[] key, byte[] value) {
        if (table == Table.LEASE) {
            if (key.length == Long.BYTES) {
                leases.add(ByteBuffer.wrap(key).getLong());
            } else {
                onProblem.accept(
                        "bucket " + table.bucket() + ": lease ID has " + key.length + " bytes, expected " + Long.BYTES);
            }
        }
        if (table == Table.META) {
            meta(ByteString.copyFrom(key), value);
        }
    }

    private void meta(ByteString name, byte[] value) {
        long number;
        try {
            number = StoreLoader.checkedMeta(name, value);
        } catch (InvalidContentException e) {
            onProblem.accept(String.valueOf(e.getMessage()));
            return;
        }
        if (name.equals(Layout.META_CONSISTENT_INDEX)) {
            index = number;
        } else if (name.equals(Layout.META_TERM)) {
            term = number;
        } else if (name.equals(Layout.META_SCHEDULED_COMPACTION)) {
            scheduled = number;
        } else if (name.equals(Layout.META_FINISHED_COMPACTION)) {
            finished = number;
        }
    }

    /** Called after the last pair. Checks the buckets against each other. */
    public void finish() {
        leased.forEach((key, lease) -> {
            if (!leases.contains(lease)) {
                onProblem.accept(KeyText.describe(key) + " is attached to lease " + Long.toHexString(lease)
                        + ", which is not in bucket " + Table.LEASE.bucket());
            }
        });
        if (finished > scheduled && scheduled >= 0) {
            onProblem.accept("bucket " + Table.META.bucket() + ": finished compaction revision " + finished
                    + " is greater than scheduled compaction revision " + scheduled);
        }
    }

    /** The index of the last log entry applied to the content; 0 when it is not recorded. */
    public long index() {
        return index;
    }

    public long term() {
        return term;
    }

    /** The newest main revision; 0 when there is none. */
    public long newestRevision() {
        return Math.max(last.main(), 0);
    }

    /** The revision of the last requested compaction; -1 when there was none. */
    public long compactedRevision() {
        return Math.max(scheduled, finished);
    }

    public long revisions() {
        return revisions;
    }
}
