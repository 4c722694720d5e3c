package dev.cairn.mvcc.store;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.BucketVisitor;
import dev.cairn.mvcc.Checksums;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.Flusher;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.HeldHistory;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.RevisionLog;
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.StoreSizes;
import dev.cairn.mvcc.Table;
import dev.cairn.mvcc.Tables;
import dev.cairn.mvcc.accounting.Accounting;
import dev.cairn.mvcc.accounting.KeySampler;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.accounting.QuotaCheck;
import dev.cairn.mvcc.accounting.SpaceScan;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.BackendStats;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.compaction.Compactor;
import dev.cairn.mvcc.compaction.KvHash;
import dev.cairn.mvcc.compaction.KvHashes;
import dev.cairn.mvcc.flush.StoreFlusher;
import dev.cairn.mvcc.format.ChecksummedBackend;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.StoreFailure;
import dev.cairn.mvcc.index.BufferedIndex;
import dev.cairn.mvcc.inspection.StoreScrub;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import dev.cairn.mvcc.range.KeyReader;
import dev.cairn.mvcc.range.RangeQuery;
import dev.cairn.mvcc.range.RangeReader;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.range.ResponseRetention;
import dev.cairn.mvcc.range.ShortReads;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.range.StreamedRange;
import dev.cairn.mvcc.recovery.StoreAtStart;
import dev.cairn.mvcc.snapshot.EtcdView;
import dev.cairn.mvcc.snapshot.RevisionTail;
import dev.cairn.mvcc.snapshot.SettingsHistory;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.snapshot.TableJournal;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.HistoryReader;
import dev.cairn.mvcc.view.LeasedKeyReader;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.SmallTables;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.mvcc.write.LeaseKeyScan;
import dev.cairn.mvcc.write.TxnEvaluator;
import dev.cairn.mvcc.write.WriteScope;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The MVCC store: every revision of every key.
 *
 * <p><b>Threads.</b> A single apply loop writes. {@link #put}, {@link #deleteRange}, {@link #txn}, {@link #deleteKeys},
 * {@link #attachMore}, {@link #attachAll}, {@link #scheduleCompaction}, {@link #confState}, {@link #applied} and the
 * {@link Tables} methods are confined to it. Reads, statistics, hashes, {@link #defragment} and {@link #close} may be
 * called on any thread. A read takes no lock that a write needs, and it sees a single consistent revision.
 *
 * <p><b>Log entries.</b> All writes since the previous call of {@link #applied} belong to one log entry. They become
 * durable together with the index given there, or not at all: after a crash, {@link #appliedState} names the last entry
 * whose writes are durable, and the caller resumes with the next one. Every entry must be closed with {@code applied},
 * even if it was refused or changed nothing.
 *
 * <p><b>Errors.</b> A method that throws {@link KvException} has changed nothing, unless the response to a write is too
 * large. {@link StoreFailedException} means that the backend has failed,
 * {@link DamagedStoreException} that its content is damaged, and
 * {@link IllegalStateException} that the store is closed or that the caller has broken one of the rules above.
 *
 * <p>Keys must not be empty. The caller has already validated the form of requests, including the number of operations
 * and duplicate keys in transactions.
 */
public final class MvccStore implements RevisionLog, Tables, AutoCloseable {
    /** For reads that need not make way for others. */
    public static final Runnable UNSLICED = ReadView.UNSLICED;

    private static final EventListener NO_LISTENER = (mainRevision, events) -> {};

    /** Package-private for tests that inspect the internal state. */
    final StoreState state;

    private final Accounting accounting;
    private final StoreFlusher flusher;
    private final Compactor compactor;
    private final CompactionPins pins;
    private final KvHashes hashes;
    private final StoreMeter meter;
    private final SmallTables tables;
    private final SettingsHistory settings = new SettingsHistory();
    private final TableJournal journal;
    private final long overlayBytesMax;
    private final long indexBytesMax;
    private final HistoryReader history;
    private final AppliedState appliedAtOpen;
    private final MemoryPlan memory;
    private final ResponseRetention.Factory retentionFactory;

    // Confined to the apply loop once the loop runs.

    /** Until {@link #setLeases} is called, no lease exists. */
    private LeaseAttachments leases = LeaseAttachments.forgetful(lease -> false);

    private LeaseKeyScan leaseScan;

    private EventListener listener = NO_LISTENER;
    private long appliedIndex;
    private ByteString lineage;

    private MvccStore(StoreAtStart recovered, StoreState state, StoreOptions options) {
        this.state = state;
        this.accounting = Accounting.of(state);
        this.meter = options.meter();
        this.hashes = new KvHashes();
        this.pins = new CompactionPins(options.clock());
        this.compactor = new Compactor(state, hashes, pins, options, recovered.finished(), recovered.scheduled());
        this.flusher =
                new StoreFlusher(state, options, compactor, recovered.applied().index());
        this.overlayBytesMax = options.overlayBytesMax();
        this.tables = new SmallTables(state);
        this.history = new HistoryReader(state, pins);
        this.leaseScan = LeaseKeyScan.none(state);
        this.appliedAtOpen = recovered.applied();
        this.memory = options.memory();
        this.retentionFactory = new ResponseRetention.Factory(state, pins, memory);
        this.appliedIndex = recovered.applied().index();
        this.lineage = recovered.lineage();
        this.journal = new TableJournal(MemoryCap.JOURNAL.of(memory.heapBytes()));
        this.indexBytesMax = options.indexBytesMax();
        accounting.quotas().restore(tables);
        settings.reset(tables, currentRevision(), appliedIndex);
        journal.reset(appliedIndex);
    }

    /**
     * Opens the store and recovers its revision, compacted revision and applied index. An interrupted compaction
     * resumes automatically.
     *
     * @throws dev.cairn.mvcc.backend.BackendException when the storage cannot be opened
     * @throws DamagedStoreException when the content is damaged
     */
    public static MvccStore open(StoreOptions options) {

        StoreFailure failure = new StoreFailure(options.onFailure());
        Backend backend = new ChecksummedBackend(options.backend().open(Layout.TABLES), Layout.TABLES, failure);
        try {
            StoreAtStart recovered = StoreAtStart.from(backend, options.limits());
            BufferedIndex index = BufferedIndex.open(backend, options);
            StoreState state = new StoreState(
                    index, failure, options.limits(), recovered.current(), recovered.compacted(), recovered.keys());
            return new MvccStore(recovered, state, options);
        } catch (RuntimeException e) {
            backend.close();
            throw e;
        }
    }

    /**
     * Sets the lease attachments, and starts attaching every stored key to its lease, if that lease exists. Call this
     * before the first write, and again after {@link #replace}; without it, no lease exists.
     *
     * <p>If the store has up to some ten thousand keys, all of them are attached on return. If it has more,
     * {@link #attachMore} and {@link #attachAll} continue the scan; entries may be applied in between, and
     * {@link LeaseAttachments#attachedAll} reports the end. The scan also counts the keys: a count that differs from
     * the recorded number of keys means damage.
     */
    public void setLeases(LeaseAttachments attachments) {
        setLeases(attachments, state.limits().leaseScan());
    }

    void setLeases(LeaseAttachments attachments, StoreLimits.LeaseScan steps) {
        leases = attachments;
        attachments.setLookup(new LeasedKeyReader(state, flusher::countEntryStep));
        leaseScan = LeaseKeyScan.begin(state, attachments, steps);
        leaseScan.step();
    }

    /** Package-private for tests that inspect the internal state. */
    LeaseKeyScan leaseScan() {
        return leaseScan;
    }

    /**
     * Attaches some thousand more keys to their leases. Call this repeatedly between log entries, interleaved with
     * other work.
     *
     * @return whether there are more keys to attach
     */
    public boolean attachMore() {
        return leaseScan.step();
    }

    /**
     * Attaches all remaining keys to their leases. Call this before an operation that depends on which keys are
     * attached to a lease, and not in the middle of an entry's writes.
     */
    public void attachAll() {
        leaseScan.finish(flusher::countEntryStep);
    }

    /** Sets the listener for changes; a setter, because the listener reads this store. Call before the first write. */
    public void setListener(EventListener eventListener) {
        listener = eventListener;
    }

    /** The applied state that the backend held when the store was opened. */
    public AppliedState appliedState() {
        return appliedAtOpen;
    }

    /** The flusher, which the server runs on its own thread. */
    public Flusher flusher() {
        return flusher;
    }

    /** Size figures of the backend, for metrics. Thread-safe. */
    public BackendStats backendStats() {
        return state.backend().stats();
    }

    /** The estimated memory taken by changes that are not flushed yet, in bytes. Thread-safe. */
    public long overlayBytes() {
        return state.overlay().view().bytes();
    }

    /** The memory of the overlay, and that which is set aside for the index and the journal. Thread-safe. */
    public long memoryBytes() {
        return overlayBytes() + indexBytesMax + journal.bytesMax();
    }

    /** The size of the overlay, in bytes, above which writes wait for the flusher. */
    public long overlayBytesMax() {
        return overlayBytesMax;
    }

    @Override
    public long currentRevision() {
        return state.current();
    }

    @Override
    public long compactedRevision() {
        return state.compacted();
    }

    /**
     * Evaluates a range at the requested revision, or at the current one if that is 0 or less. The field
     * {@code serializable} is ignored; the caller handles it.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    public RangeResult range(RangeRequest request) throws KvException {
        meter.onRange();
        accounting.reads().record(request.getKey());
        RangeQuery query = new RangeQuery(request);
        return atRevision(request.getRevision(), (view, main, current) -> query.evaluate(view, main, current));
    }

    /**
     * As {@link #range(RangeRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory. The
     * remaining key-values are only measured, and their values are read later, through {@link RangeResult#deferred}.
     * Close the result.
     *
     * @param memory counts what the result holds beyond the kept key-values
     * @param endSlice runs after each slice of some thousand keys, while the read keeps its view. It may block, but
     *     must not use the store
     * @throws KvException also RESPONSE_TOO_LARGE
     */
    public RangeResult range(RangeRequest request, long keptBytesMax, ResponseReservation memory, Runnable endSlice)
            throws KvException {
        meter.onRange();
        accounting.reads().record(request.getKey());
        RangeQuery query = new RangeQuery(request);
        return atRevision(
                request.getRevision(),
                (view, main, current) -> retentionFactory.range(
                        keptBytesMax,
                        memory,
                        retention -> query.evaluate(view.slicedBy(endSlice), main, current, retention)));
    }

    /** Whether the range is known to take about as long as a get. Finding that out takes no longer. */
    public boolean isShort(RangeRequest request) {
        return ShortReads.isShort(state, request);
    }

    /** As {@link #isShort(RangeRequest)}, for a transaction that consists only of compares and ranges. */
    public boolean isShort(TxnRequest request) {
        return ShortReads.isShort(state, request);
    }

    /** Whether the range holds a key at the current revision. Does not count as a client's range in the metrics. */
    public boolean holdsAny(KeyRange range) throws KvException {
        return atRevision(0, (view, main, current) -> view.range(range, main).next());
    }

    /**
     * Opens a range that is read in pieces. Revision filters and sort orders must not be set; a sort target without an
     * order sorts each piece separately. Each piece keeps at most about {@code keptBytesMax} bytes in memory, as in
     * {@link #range(RangeRequest, long, ResponseReservation, Runnable)}.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    public RangeReader rangeStream(RangeRequest request, long keptBytesMax) throws KvException {
        meter.onRange();
        accounting.reads().record(request.getKey());
        return atRevision(
                request.getRevision(),
                (view, main, current) ->
                        new StreamedRange(state, request, main, current, retentionFactory, keptBytesMax));
    }

    /**
     * Evaluates a transaction that consists only of compares and ranges, at a single revision.
     *
     * @throws KvException when the revision of a range to be evaluated is COMPACTED or a FUTURE_REVISION
     */
    public TxnResponse readTxn(TxnRequest request) throws KvException {
        return atRevision(
                0,
                (view, main, current) -> TxnEvaluator.read(
                        request, state, accounting, meter, leases, view, current, ResponseRetention.KEEP_ALL));
    }

    /**
     * As {@link #readTxn(TxnRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory.
     *
     * @param endSlice see {@link #range(RangeRequest, long, ResponseReservation, Runnable)}
     * @throws KvException also RESPONSE_TOO_LARGE
     */
    public StoreResponse readTxn(TxnRequest request, long keptBytesMax, ResponseReservation memory, Runnable endSlice)
            throws KvException {
        return atRevision(
                0,
                (view, main, current) -> retentionFactory.readTxn(
                        keptBytesMax,
                        memory,
                        retention -> retention.complete(TxnEvaluator.read(
                                request,
                                state,
                                accounting,
                                meter,
                                leases,
                                view.slicedBy(endSlice),
                                current,
                                retention))));
    }

    /**
     * Runs a function on the keys at the current revision. It keeps a transaction of the backend open, so it must end
     * within a fraction of a second, and must not use the store otherwise.
     */
    public <T> T readKeys(Function<KeyReader, T> function) throws KvException {
        return readKeys(0, function);
    }

    /**
     * As {@link #readKeys(Function)}, at the given revision.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    public <T> T readKeys(long revision, Function<KeyReader, T> function) throws KvException {
        return atRevision(
                revision, (view, main, current) -> function.apply(new KeyReader(view, main, state.compacted())));
    }

    /**
     * Runs a {@link SpaceScan} at the current revision, and returns that revision.
     *
     * @throws KvException COMPACTED if a compaction came in between
     */
    public long scanSpace(KeyRange range, SpaceScan.Visitor visitor) throws KvException {
        return new SpaceScan(state, range, visitor).run();
    }

    /** The keys that were put or deleted lately. */
    public KeySampler sampledWrites() {
        return accounting.writes();
    }

    /** The first keys of the ranges that were read lately. */
    public KeySampler sampledReads() {
        return accounting.reads();
    }

    public PrefixQuotas quotas() {
        return accounting.quotas();
    }

    /**
     * Sets or deletes the quota of a prefix. Apply loop only.
     *
     * @throws KvException QUOTA_EXCEEDED if there would be too many
     */
    public QuotaUsage setQuota(PrefixQuota quota) throws KvException {
        return accounting.quotas().set(quota, this);
    }

    /** A read on a view that holds every revision up to {@code current} and is readable at {@code main}. */
    private interface AtRevision<T> {
        T read(ReadView view, long main, long current) throws KvException;
    }

    private <T> T atRevision(long requested, AtRevision<T> reader) throws KvException {
        while (true) {
            long current = state.current();
            try (ReadView view = state.open()) {
                if (requested > 0) {
                    state.checkReadable(requested, current);
                    return reader.read(view, requested, current);
                }
                // If this fails, a newer revision was just compacted: retry at the new current revision.
                if (current >= state.compacted()) {
                    return reader.read(view, current, current);
                }
            } catch (KvException e) {
                if (requested > 0 || current >= state.compacted()) {
                    throw e;
                }
            }
        }
    }

    /**
     * Must be called at the start of every write. Opens the log entry if it is not open; it stays open until
     * {@link #applied}.
     */
    private void beginWrite() {
        state.checkWritable();
        if (!state.overlay().isEntryOwner()) {
            flusher.flushIfFull();
        }
        state.overlay().beginEntry();
    }

    @Override
    public long read(long from, int maxEvents, long maxBytes, EventSink sink) throws KvException {
        return history.read(from, maxEvents, maxBytes, sink);
    }

    @Override
    public @Nullable ByteString keyValueAt(Revision revision) {
        return history.keyValueAt(revision);
    }

    @Override
    public int keyValueBytesAt(Revision revision) {
        return history.keyValueBytesAt(revision);
    }

    @Override
    public HeldHistory hold(long revision, HistoryHolder holder) throws KvException {
        return history.hold(revision, holder);
    }

    /**
     * Writes a new version of a key.
     *
     * @throws KvException LEASE_NOT_FOUND, QUOTA_EXCEEDED, or KEY_NOT_FOUND for {@code ignore_value} and
     *     {@code ignore_lease}
     */
    public PutResponse put(PutRequest request) throws KvException {
        return put(request, ResponseRetention.KEEP_ALL);
    }

    /**
     * As {@link #put(PutRequest)}, but a previous key-value of more than {@code keptBytesMax} bytes stays in the store.
     *
     * @throws KvException also RESPONSE_TOO_LARGE if the key was written, but there is no memory for the response
     */
    public StoreResponse put(PutRequest request, long keptBytesMax) throws KvException {
        return request.getPrevKv()
                ? retentionFactory.write(keptBytesMax, retention -> retention.complete(put(request, retention)))
                : StoreResponse.of(put(request));
    }

    /** As {@link #put}, if the response is not needed: it contains no key-value. */
    public PutResponse putWithoutResponse(PutRequest request) throws KvException {
        return put(request, ResponseRetention.DISCARD);
    }

    private PutResponse put(PutRequest request, ResponseRetention retention) throws KvException {
        beginWrite();
        try (WriteScope scope = new WriteScope(state, accounting, flusher, leases, leaseScan, listener, retention)) {
            // If both checks fail, the lease error is returned, as in etcd.
            TxnEvaluator.checkLease(request, leases);
            TxnEvaluator.checkKept(request, scope.view());
            QuotaCheck.ofPut(accounting.quotas(), scope.view(), request);
            if (TxnEvaluator.meterPut(meter, request) > 1) {
                meter.onTxn();
            }
            PutResponse response = scope.put(request);
            scope.finish();
            return response;
        }
    }

    /** Deletes all keys of the range in one revision. If there are none, no revision is created. */
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
        return deleteRange(request, ResponseRetention.KEEP_ALL);
    }

    /** As {@link #deleteRange}, if the response is not needed: it contains no key-values. */
    public DeleteRangeResponse deleteRangeWithoutResponse(DeleteRangeRequest request) {
        return deleteRange(request, ResponseRetention.DISCARD);
    }

    /**
     * As {@link #deleteRange(DeleteRangeRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in
     * memory.
     *
     * @throws KvException RESPONSE_TOO_LARGE if the keys were deleted, but there is no memory for the response
     */
    public StoreResponse deleteRange(DeleteRangeRequest request, long keptBytesMax) throws KvException {
        return retentionFactory.write(keptBytesMax, retention -> retention.complete(deleteRange(request, retention)));
    }

    private DeleteRangeResponse deleteRange(DeleteRangeRequest request, ResponseRetention retention) {
        beginWrite();
        if (TxnEvaluator.meterDelete(meter, request) > 1) {
            meter.onTxn();
        }
        try (WriteScope scope = new WriteScope(state, accounting, flusher, leases, leaseScan, listener, retention)) {
            DeleteRangeResponse response = scope.deleteRange(request);
            scope.finish();
            return response;
        }
    }

    /**
     * Evaluates the compares, then executes the operations of one branch. All writes share one revision.
     *
     * @throws KvException for the first put or range of the branch that is refused
     */
    public TxnResponse txn(TxnRequest request) throws KvException {
        return txn(request, ResponseRetention.KEEP_ALL);
    }

    /**
     * As {@link #txn}, if the response is not needed: it contains no key-values, and ranges are checked but not
     * evaluated.
     */
    public TxnResponse txnWithoutResponse(TxnRequest request) throws KvException {
        return txn(request, ResponseRetention.DISCARD);
    }

    /**
     * As {@link #txn(TxnRequest)}, but keeps at most about {@code keptBytesMax} bytes of key-values in memory.
     *
     * @throws KvException also RESPONSE_TOO_LARGE if the transaction was executed, but there is no memory for the
     *     response
     */
    public StoreResponse txn(TxnRequest request, long keptBytesMax) throws KvException {
        return retentionFactory.write(keptBytesMax, retention -> retention.complete(txn(request, retention)));
    }

    private TxnResponse txn(TxnRequest request, ResponseRetention retention) throws KvException {
        beginWrite();
        try (WriteScope scope = new WriteScope(state, accounting, flusher, leases, leaseScan, listener, retention)) {
            TxnResponse response = TxnEvaluator.write(request, state, accounting, meter, leases, scope, retention);
            scope.finish();
            return response;
        }
    }

    /**
     * Deletes those of the given keys that exist, in key order and in one revision. Used when a lease is revoked.
     *
     * @return the number of keys deleted; 0 means that no revision was created
     */
    public int deleteKeys(Collection<ByteString> keys) {
        beginWrite();
        try (WriteScope scope =
                new WriteScope(state, accounting, flusher, leases, leaseScan, listener, ResponseRetention.DISCARD)) {
            int deleted = scope.deleteKeys(keys);
            keys.forEach(key -> meter.onDelete());
            if (keys.size() > 1) {
                meter.onTxn();
            }
            scope.finish();
            return deleted;
        }
    }

    /**
     * Makes revisions that are superseded at {@code revision} unreadable immediately, and schedules their removal in
     * the background.
     *
     * @param whenRemoved runs on the flusher's thread after they are removed from the backend; must not block
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    public void scheduleCompaction(long revision, @Nullable Runnable whenRemoved) throws KvException {
        beginWrite();
        long started = System.nanoTime();
        long compacted = state.compacted();
        if (revision <= compacted) {
            throw new KvException(KvException.Reason.COMPACTED);
        }
        if (revision > state.current()) {
            throw new KvException(KvException.Reason.FUTURE_REVISION);
        }
        accounting.quotas().beforeCompaction(revision);
        tables.put(Table.META, Layout.META_SCHEDULED_COMPACTION, Layout.compaction(revision));
        compactor.request(revision, compacted, whenRemoved);
        state.compact(revision);
        meter.onCompactionScheduled(System.nanoTime() - started);
    }

    /** Records the cluster configuration after the current entry, in etcd's JSON form. */
    public void confState(ByteString json) {
        beginWrite();
        tables.put(Table.META, Layout.META_CONF_STATE, json);
    }

    /** Closes the current log entry: all writes since the previous call belong to it. The index must not decrease. */
    public void applied(long index, long term) {
        state.checkWritable();
        if (index < appliedIndex) {
            throw new IllegalArgumentException("applied index " + index + " is lower than " + appliedIndex);
        }
        appliedIndex = index;
        settings.applied(currentRevision(), index);
        journal.applied(currentRevision(), index);
        state.overlay().endEntry(new OverlayGeneration.Applied(index, term, state.keys(), state.hash(), lineage));
    }

    /**
     * A hash of the {@linkplain ContentHash content} and of the current and the compacted revision, in constant time.
     * Members that have applied the same entries have the same hash. Apply loop only.
     */
    public long stateHash() {
        return Checksums.mix(Checksums.mix(state.hash(), state.current()), Math.max(0, state.compacted()));
    }

    /** The member's note on the terms of the applied entries. It outlasts {@link #replace}. Apply loop only. */
    public ByteString lineage() {
        return lineage;
    }

    /** Replaces that note. It becomes durable with the next entry, and is no part of any image. Apply loop only. */
    public void setLineage(ByteString note) {
        lineage = note;
    }

    @Override
    public @Nullable ByteString get(Table table, ByteString key) {
        return tables.get(table, key);
    }

    @Override
    public void put(Table table, ByteString key, ByteString value) {
        beginWrite();
        tables.put(table, key, value);
        settings.changed(table, key, value);
        journal.changed(table, key, value);
    }

    @Override
    public void delete(Table table, ByteString key) {
        beginWrite();
        tables.delete(table, key);
        settings.changed(table, key, null);
        journal.changed(table, key, null);
    }

    @Override
    public void forEach(Table table, BiConsumer<ByteString, ByteString> consumer) {
        tables.forEach(table, consumer);
    }

    /**
     * The hash at a revision (0 means the current one), computed as etcd does. Flushes first. The time it takes is
     * proportional to the size of the store.
     *
     * @throws KvException COMPACTED or FUTURE_REVISION
     */
    public HashKv hashKv(long revision) throws KvException {
        return hashKv(revision, false);
    }

    /** As {@link #hashKv(long)}, for checks between members. It {@linkplain #toleratingDamage tolerates damage}. */
    public HashKv hashKvForCheck(long revision) throws KvException {
        return hashKv(revision, true);
    }

    private HashKv hashKv(long revision, boolean toleratesDamage) throws KvException {
        long started = System.nanoTime();
        try (StoreFlusher.FlushedView flushed = flusher.flushAndOpen()) {
            KvHashes.Stored stored = hashes.find(revision);
            if (stored != null) {
                return new HashKv(stored.hash(), stored.compacted(), revision, flushed.current());
            }
            long hashed = revision == 0 ? flushed.current() : revision;
            if (hashed > flushed.current()) {
                throw new KvException(KvException.Reason.FUTURE_REVISION);
            }
            if (revision > 0 && revision < flushed.compacted()) {
                throw new KvException(KvException.Reason.COMPACTED);
            }
            KvHash hash = KvHash.of(hashed, flushed.compacted());
            if (toleratesDamage) {
                toleratingDamage(() -> hash.step(flushed.view(), Long.MAX_VALUE));
            } else {
                hash.step(flushed.view(), Long.MAX_VALUE);
            }
            meter.onHashKv(System.nanoTime() - started);
            return new HashKv(hash.value(), flushed.compacted(), hashed, flushed.current());
        }
    }

    /** The hashes that the latest compactions stored, oldest first. Thread-safe and fast. */
    public List<HashKv> compactionHashes() {
        long current = state.current();
        return hashes.all().stream()
                .map(stored -> new HashKv(stored.hash(), stored.compacted(), stored.revision(), current))
                .toList();
    }

    /**
     * The hash of the whole store, computed as etcd's {@code Maintenance.Hash} does. Flushes first. The time it takes
     * is proportional to the size of the store.
     */
    public int hash() {
        long started = System.nanoTime();
        int hash = EtcdView.hash(this::export);
        meter.onHash(System.nanoTime() - started);
        return hash;
    }

    /** The number of live keys at the current revision. */
    public long keys() {
        return state.keys();
    }

    /**
     * The size that counts against the quota, in bytes: the pages in use after the last flush, the changes that
     * are not flushed yet, and {@link #savedBytes}. Values count with their full length, as they do in a snapshot.
     * The {@link #overheadBytes} do not count, because etcd's data must fit under the same quota.
     */
    public long sizeInUse() {
        state.checkOpen();
        return Math.max(0, state.backend().sizeInUse(Layout.DATA_TABLES) - state.paddingBytes())
                + savedBytes()
                + state.overlay().view().bytes();
    }

    /** The size that the file would have without compression and overhead, and with the unflushed changes. */
    public long totalSize() {
        return sizes().totalBytes();
    }

    /** {@link #totalSize} and {@link #sizeInUse} of one moment. As in etcd, the first is never below the second. */
    public StoreSizes sizes() {
        long inUse = sizeInUse();
        return new StoreSizes(Math.max(fileBytesWithoutOverhead() + savedBytes(), inUse), inUse);
    }

    /**
     * What counts against the quota: {@link #sizeInUse} without the tombstones of the compacted revision. Only a later
     * revision can free them, so a store that they fill must still accept writes.
     */
    public long chargedBytes() {
        return Math.max(0, sizeInUse() - compactor.keptTombstoneBytes());
    }

    /** What the backend's file has and etcd's does not: the key index, and the padding of long records. Thread-safe. */
    public long overheadBytes() {
        return state.backend().sizeInUse(Layout.INDEX_TABLES) + state.paddingBytes();
    }

    /** The size of the backend's file, with its free pages and without the {@link #overheadBytes}. Thread-safe. */
    public long fileBytesWithoutOverhead() {
        return sizeOnDisk() - overheadBytes();
    }

    /** Whether history is compacted but not yet removed. Thread-safe. */
    public boolean isCompacting() {
        return compactor.finished() < state.compacted();
    }

    /**
     * Frees room that the background work would free later, until no bytes are missing. Gives up the readers that
     * prevent this, as far as their {@link HistoryHolder} permits. Called on the apply loop between two entries.
     *
     * @return false if bytes are still missing
     */
    public boolean reclaim(LongSupplier missingBytes) {
        // Nothing can be freed, so the caller need not wait for the flusher. A flush may lower both figures meanwhile,
        // which is why the overlay is read first.
        if (!isCompacting() && overlayBytes() < missingBytes.getAsLong()) {
            return false;
        }
        while (!flusher.reclaim(missingBytes)) {
            int dropped = 0;
            for (HistoryHolder holder : HistoryHolder.values()) {
                dropped += isCompacting() && holder.takesTooMuchRoom(100) ? dropReaders(holder) : 0;
            }
            if (dropped == 0) {
                // The reader may have ended by itself just now.
                return flusher.reclaim(missingBytes);
            }
        }
        return true;
    }

    /** Whether a compaction waits for a reader that needs what it would remove. Thread-safe. */
    public boolean compactionWaitsForReader() {
        return compactor.waitsForReader();
    }

    /** Gives up the readers of this kind that delay a compaction, and returns their number. Thread-safe. */
    public int dropReaders(HistoryHolder holder) {
        return pins.breakPinsOf(holder, state.compacted());
    }

    /** The number of responses and watchers that were given up for room. Thread-safe. */
    public long droppedReaders() {
        return pins.droppedClients();
    }

    /** Whether a caller waits for the end of a compaction. Thread-safe. */
    public boolean isCompactionAwaited() {
        return compactor.isAwaited();
    }

    /** By how many bytes compression shortens the stored values. Thread-safe. */
    public long savedBytes() {
        return state.savedBytes();
    }

    /** The size of the free pages in the backend's file, in bytes. */
    public long freeBytes() {
        return sizeOnDisk() - state.backend().sizeInUse();
    }

    /** The size of the backend's file in bytes. */
    public long sizeOnDisk() {
        state.checkOpen();
        return state.backend().sizeOnDisk();
    }

    /**
     * Compresses all values again, and copies the backend without its free pages. Requests are served meanwhile. The
     * flusher waits for the copy, so applied changes accumulate in memory, up to the overlay's limit.
     */
    public void defragment() {
        flusher.defragment(true);
    }

    /** As {@link #defragment}, but compresses nothing again. So the file stops growing at once. */
    public void reclaimFreePages() {
        flusher.defragment(false);
    }

    /**
     * Passes the whole content to the visitor in the form of etcd's buckets. Buckets and pairs come in byte order, and
     * keys of the bucket {@code key} have etcd's format. Flushes first, then reads one snapshot.
     */
    public void export(BucketVisitor visitor) {
        try (StoreFlusher.FlushedView flushed = flusher.flushAndOpen()) {
            EtcdView.visit(flushed.view(), visitor);
        }
    }

    /** See {@link StoreFailure#takeTolerated}. Thread-safe. */
    public @Nullable RuntimeException takeToleratedFailure() {
        return state.failure().takeTolerated();
    }

    /** Begins a check of all stored records, which goes on while the store is used. */
    public StoreScrub scrub() {
        return new StoreScrub(state);
    }

    /**
     * An image of the whole store at this moment, to be read in pieces. Flushes first. Close it: compaction waits for
     * it.
     */
    public StoreImage image() {
        return flusher.image(pins, HistoryHolder.SNAPSHOT);
    }

    /** Like {@link #image}, but {@link #dropReaders} ends it. */
    public StoreImage imageForBackup() {
        return flusher.image(pins, HistoryHolder.BACKUP);
    }

    /**
     * Follows the revisions written after the given one, see {@link RevisionTail}. Close it: compaction waits for it.
     *
     * @return null if some of the rows after the revision may have been compacted, or if the store has not reached the
     *     revision
     */
    public @Nullable RevisionTail tail(long after) {
        return flusher.tail(pins, after);
    }

    /**
     * Runs reads that no client has asked for, such as those of a backup. Damage that they find is thrown, but does not
     * make the store fail: it has hurt nobody yet, and the member may be needed for a quorum. They may take an image,
     * but must not write or flush.
     */
    public <T, E extends Exception> T toleratingDamage(StoreFailure.Reading<T, E> reading) throws E {
        return state.failure().tolerating(reading);
    }

    /** The recent changes of users, roles and quotas, which no revision shows. Thread-safe. */
    public SettingsHistory settings() {
        return settings;
    }

    /** The recent changes of leases, alarms and the cluster's version, which no revision shows. Thread-safe. */
    public TableJournal journal() {
        return journal;
    }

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
    public Retired replace(StoreReplacement newer) {
        state.checkWritable();
        if (state.overlay().isEntryOwner()) {
            throw new IllegalStateException("cannot replace the store within an entry");
        }
        long index = newer.applied().index();
        if (index <= appliedIndex) {
            throw new IllegalArgumentException(
                    "new store has applied index " + index + ", expected more than " + appliedIndex);
        }
        leases.invalidateKeys();
        Backend before = flusher.replace(newer.take(state.failure()), newer.recovered(), pins);
        appliedIndex = index;
        leaseScan = LeaseKeyScan.none(state);
        accounting.quotas().restore(tables);
        settings.reset(tables, currentRevision(), appliedIndex);
        journal.reset(appliedIndex);
        return before::close;
    }

    /** Flushes the changes of complete entries, waits for readers and closes the backend. Idempotent. */
    @Override
    public void close() {
        flusher.close();
    }

    /** The memory that all responses of this member share. */
    public MemoryAccount responseMemory() {
        return memory.account(MemoryUse.RESPONSES);
    }

    /** The memory plan of the member that this store belongs to. */
    public MemoryPlan memory() {
        return memory;
    }
}
