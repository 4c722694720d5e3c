package dev.cairn.mvcc.store;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.Collection;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The changes of keys and tables. Confined to the apply loop, or to the thread that has opened the store before that
 * loop runs.
 *
 * <p>All writes since the previous call of {@link #applied} belong to one log entry. They become durable together with
 * the index given there, or not at all: after a crash, {@link #appliedState} names the last entry whose writes are
 * durable, and the caller resumes with the next one. Every entry must be closed with {@code applied}, even if it was
 * refused or changed nothing.
 */
public interface StoreWrites extends SharedStore, Tables {
    /**
     * Sets the lease attachments, and starts attaching every stored key to its lease, if that lease exists. Call this
     * before the first write, and again after {@link #replace}; without it, no lease exists.
     *
     * <p>If the store has up to some ten thousand keys, all of them are attached on return. If it has more,
     * {@link #attachMore} and {@link #attachAll} continue the scan; entries may be applied in between, and
     * {@link LeaseAttachments#attachedAll} reports the end. The scan also counts the keys: a count that differs from
     * the recorded number of keys means damage.
     */
    void setLeases(LeaseAttachments attachments);

    /**
     * Attaches some thousand more keys to their leases. Call this repeatedly between log entries, interleaved with
     * other work.
     *
     * @return whether there are more keys to attach
     */
    boolean attachMore();

    /**
     * Attaches all remaining keys to their leases. Call this before an operation that depends on which keys are
     * attached to a lease, and not in the middle of an entry's writes.
     */
    void attachAll();

    /** Sets the listener for changes; a setter, because the listener reads this store. Call before the first write. */
    void setListener(EventListener eventListener);

    /**
     * Sets or deletes the quota of a prefix.
     *
     * @throws KvException QUOTA_EXCEEDED if there would be too many
     */
    QuotaUsage setQuota(PrefixQuota quota) throws KvException;

    /**
     * Writes a new version of a key.
     *
     * @throws KvException LEASE_NOT_FOUND, QUOTA_EXCEEDED, or KEY_NOT_FOUND for {@code ignore_value} and
     *     {@code ignore_lease}
     */
    PutResponse put(PutRequest request) throws KvException;

    /**
     * As {@link #put(PutRequest)}, but a previous key-value of more than {@code keptBytesMax} bytes stays in the store.
     *
     * @throws KvException also RESPONSE_TOO_LARGE if the key was written, but there is no memory for the response
     */
    StoreResponse put(PutRequest request, long keptBytesMax) throws KvException;

    /** As {@link #put}, if the response is not needed: it contains no key-value. */
    PutResponse putWithoutResponse(PutRequest request) throws KvException;

    /** Deletes all keys of the range in one revision. If there are none, no revision is created. */
    DeleteRangeResponse deleteRange(DeleteRangeRequest request);

    /** As {@link #deleteRange}, if the response is not needed: it contains no key-values. */
    DeleteRangeResponse deleteRangeWithoutResponse(DeleteRangeRequest request);

    /**
     * As {@link #deleteRange(DeleteRangeRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in
     * memory.
     *
     * @throws KvException RESPONSE_TOO_LARGE if the keys were deleted, but there is no memory for the response
     */
    StoreResponse deleteRange(DeleteRangeRequest request, long keptBytesMax) throws KvException;

    /**
     * Evaluates the compares, then executes the operations of one branch. All writes share one revision.
     *
     * @throws KvException for the first put or range of the branch that is refused
     */
    TxnResponse txn(TxnRequest request) throws KvException;

    /**
     * As {@link #txn}, if the response is not needed: it contains no key-values, and ranges are checked but not
     * evaluated.
     */
    TxnResponse txnWithoutResponse(TxnRequest request) throws KvException;

    /**
     * As {@link #txn(TxnRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory, and
     * leaves long ranges to {@linkplain StoreResponse#postponed another thread}.
     *
     * @throws KvException also RESPONSE_TOO_LARGE if the transaction was executed, but there is no memory for the
     *     response
     */
    StoreResponse txn(TxnRequest request, long keptBytesMax) throws KvException;

    /**
     * Deletes those of the given keys that exist, in key order and in one revision. Used when a lease is revoked.
     *
     * @return the number of keys deleted; 0 means that no revision was created
     */
    int deleteKeys(Collection<ByteString> keys);

    /**
     * Makes revisions that are superseded at {@code revision} unreadable immediately, and schedules their removal in
     * the background.
     *
     * @param whenRemoved runs on the flusher's thread after they are removed from the backend; must not block
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    void scheduleCompaction(long revision, @Nullable Runnable whenRemoved) throws KvException;

    /**
     * Goes on at a higher revision, which is marked as compacted, as in a snapshot that was restored to it. It must be
     * the entry's only write. {@link #applied} then waits for a flush.
     */
    void raiseRevision(long revision);

    /** Records the cluster configuration after the current entry, in etcd's JSON form. */
    void confState(ByteString json);

    /** Closes the current log entry: all writes since the previous call belong to it. The index must not decrease. */
    void applied(long index, long term);

    /**
     * A hash of the {@linkplain ContentHash content} and of the current and the compacted revision, in constant time.
     * Members that have applied the same entries have the same hash.
     */
    long stateHash();

    /** The share of the live keys in the {@link ContentHash}, in constant time. */
    long keysHash();

    /** The share of a small table in the {@link ContentHash}, in constant time. */
    long tableHash(Table table);

    /** The member's note on the terms of the applied entries. It outlasts {@link #replace}. */
    ByteString lineage();

    /** Replaces that note. It becomes durable with the next entry, and is no part of any image. */
    void setLineage(ByteString note);

    /**
     * Frees room that the background work would free later, until no bytes are missing. Gives up the readers that
     * prevent this, as far as their {@link HistoryHolder} permits. Called on the apply loop between two entries.
     *
     * @return false if bytes are still missing
     */
    boolean reclaim(LongSupplier missingBytes);

    /**
     * Replaces the content with a store that was built separately and has applied more of the log. Called on the apply
     * loop between two entries. Afterwards the caller must reload what it caches of the small tables, leases first, and
     * call {@link #setLeases} again.
     *
     * <p>Reads in progress finish in the old store; later reads use the new one. Open images become unusable. The new
     * store completes compactions that are still pending.
     *
     * @return closes the old store and waits for its readers; close it on a thread that may block
     * @throws IllegalArgumentException when the other store is not newer than this one
     * @throws StoreFailedException when the files cannot be exchanged
     */
    Retired replace(StoreReplacement newer);
}
