package dev.cairn.mvcc.store;

import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.mvcc.accounting.KeySampler;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.accounting.SpaceScan;
import dev.cairn.mvcc.range.KeyReader;
import dev.cairn.mvcc.range.RangeReader;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.function.Function;

/** Reads of keys and their history. Thread-safe. A read sees one revision, and takes no lock that a write needs. */
public interface StoreReads extends RevisionLog {
    /** For reads that need not make way for others. */
    Runnable UNSLICED = ReadView.UNSLICED;

    /**
     * Evaluates a range at the requested revision, or at the current one if that is 0 or less. The field
     * {@code serializable} is ignored; the caller handles it.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    RangeResult range(RangeRequest request) throws KvException;

    /**
     * As {@link #range(RangeRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory. The
     * remaining key-values are only measured, and their values are read later, through {@link RangeResult#deferred}.
     * Close the result.
     *
     * @param memory counts what the result holds beyond the kept key-values
     * @param endSlice runs after each slice of some thousand keys, while the read keeps its view. It may block, or
     *     end the read by throwing, but must not use the store
     * @throws KvException also RESPONSE_TOO_LARGE
     */
    RangeResult range(RangeRequest request, long keptBytesMax, ResponseReservation memory, Runnable endSlice)
            throws KvException;

    /** Whether the range is known to take about as long as a get. Finding that out takes no longer. */
    boolean isShort(RangeRequest request);

    /** As {@link #isShort(RangeRequest)}, for a transaction that consists only of compares and ranges. */
    boolean isShort(TxnRequest request);

    /** Whether the range holds a key at the current revision. Does not count as a client's range in the metrics. */
    boolean holdsAny(KeyRange range) throws KvException;

    /**
     * Opens a range that is read in pieces. The request must have no revision filters, and ask for the order of the
     * keys. Each piece keeps at most about {@code keptBytesMax} bytes in memory, as in
     * {@link #range(RangeRequest, long, ResponseReservation, Runnable)}.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    RangeReader rangeStream(RangeRequest request, long keptBytesMax) throws KvException;

    /**
     * Evaluates a transaction that consists only of compares and ranges, at a single revision.
     *
     * @throws KvException when the revision of a range to be evaluated is COMPACTED or a FUTURE_REVISION
     */
    TxnResponse readTxn(TxnRequest request) throws KvException;

    /**
     * As {@link #readTxn(TxnRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory.
     *
     * @param endSlice see {@link #range(RangeRequest, long, ResponseReservation, Runnable)}
     * @throws KvException also RESPONSE_TOO_LARGE
     */
    StoreResponse readTxn(TxnRequest request, long keptBytesMax, ResponseReservation memory, Runnable endSlice)
            throws KvException;

    /**
     * Runs a function on the keys at the current revision. It keeps a transaction of the backend open, so it must end
     * within a fraction of a second, and must not use the store otherwise.
     */
    <T> T readKeys(Function<KeyReader, T> function) throws KvException;

    /**
     * As {@link #readKeys(Function)}, at the given revision.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    <T> T readKeys(long revision, Function<KeyReader, T> function) throws KvException;

    /**
     * Runs a {@link SpaceScan} at the current revision, and returns that revision.
     *
     * @throws KvException COMPACTED if a compaction came in between
     */
    long scanSpace(KeyRange range, SpaceScan.Visitor visitor) throws KvException;

    /** The keys that were put or deleted lately. */
    KeySampler sampledWrites();

    /** The first keys of the ranges that were read lately. */
    KeySampler sampledReads();

    PrefixQuotas quotas();

    /** The number of live keys at the current revision. */
    long keys();

    /** The memory that all responses of this member share. */
    MemoryAccount responseMemory();

    /** The memory plan of the member that this store belongs to. */
    MemoryPlan memory();
}
