package dev.cairn.mvcc.store;

import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.inspection.StoreScrub;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.SettingsHistory;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.TableJournal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads of the whole store, for hashes, checks, snapshots and backups. Thread-safe. */
public interface StoreExports {
    /**
     * The hash at a revision (0 means the current one), computed as etcd does. Flushes first. The time it takes is
     * proportional to the size of the store.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    default HashKv hashKv(long revision) throws KvException {
        return hashKv(revision, StoreReads.UNSLICED);
    }

    /** As {@link #hashKv(long)}. {@code endSlice} runs after each slice of the scan, and may end it by throwing. */
    HashKv hashKv(long revision, Runnable endSlice) throws KvException;

    /** As {@link #hashKv(long)}, for checks between members. It {@linkplain #toleratingDamage tolerates damage}. */
    HashKv hashKvForCheck(long revision) throws KvException;

    /** The hashes that the latest compactions stored, oldest first. Fast. */
    List<HashKv> compactionHashes();

    /**
     * The hash of the whole store, computed as etcd's {@code Maintenance.Hash} does. Flushes first. The time it takes
     * is proportional to the size of the store.
     */
    default int hash() {
        return hash(StoreReads.UNSLICED);
    }

    /** As {@link #hash()}. {@code endSlice} runs after each slice of the scan, and may end it by throwing. */
    int hash(Runnable endSlice);

    /**
     * Passes the whole content to the visitor in the form of etcd's buckets. Buckets and pairs come in byte order, and
     * keys of the bucket {@code key} have etcd's format. Flushes first, then reads one snapshot.
     */
    void export(BucketVisitor visitor);

    /** See {@link StoreFailure#takeTolerated}. */
    @Nullable
    RuntimeException takeToleratedFailure();

    /** Begins a check of all stored records, which goes on while the store is used. */
    StoreScrub scrub();

    /**
     * An image of the whole store at this moment, to be read in pieces. Flushes first. Close it: compaction waits for
     * it.
     */
    StoreImage image();

    /** Like {@link #image}, with the lower limits of a scheduled backup. */
    StoreImage imageForBackup();

    /**
     * Follows the revisions written after the given one, see {@link RevisionTail}. Close it: compaction waits for it.
     *
     * @return null if some of the rows after the revision may have been compacted, or if the store has not reached the
     *     revision
     */
    @Nullable
    RevisionTail tail(long after);

    /**
     * Runs reads that no client has asked for, such as those of a backup. Damage that they find is thrown, but does not
     * make the store fail: it has hurt nobody yet, and the member may be needed for a quorum. They may take an image,
     * but must not write or flush.
     */
    <T, E extends Exception> T toleratingDamage(StoreFailure.Reading<T, E> reading) throws E;

    /** The recent changes of users, roles and quotas, which no revision shows. */
    SettingsHistory settings();

    /** The recent changes of leases, alarms and the cluster's version, which no revision shows. */
    TableJournal journal();
}
