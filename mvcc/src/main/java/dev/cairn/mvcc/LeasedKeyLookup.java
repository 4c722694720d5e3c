package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds leased keys in the store, so that their leases need only remember revisions. Thread-safe. */
public interface LeasedKeyLookup {
    long compactedRevision();

    /**
     * The keys that were put under the lease at these revisions.
     *
     * @param revisions each was the newest version of its key after {@code compacted} was read
     * @param compacted a result of {@link #compactedRevision}
     * @return null if a compaction has been requested since, which may have removed some of the revisions
     * @throws DamagedStoreException when a revision is missing or names another lease
     */
    @Nullable
    List<ByteString> keysAt(long lease, List<Revision> revisions, long compacted, Runnable endSlice);

    /** The lease that the newest version of the key names; 0 for none. */
    long leaseOf(ByteString key);
}
