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
import dev.cairn.mvcc.StoreFailedException;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.StoreSizes;
import dev.cairn.mvcc.Table;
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
 * The MVCC store: every revision of every key. Only its owner, which opens and closes it, has this type. All others get
 * the view for their role: the apply loop gets {@link StoreWrites}, and other threads {@link SharedStore} or one of its
 * parts.
 *
 * <p>A method that throws {@link KvException} has changed nothing, unless the response to a write is too large.
 * {@link StoreFailedException} means that the backend has failed, {@link DamagedStoreException} that its content is
 * damaged, and {@link IllegalStateException} that the store is closed or that the caller has broken a rule of its view.
 *
 * <p>Keys must not be empty. The caller has already validated the form of requests, including the number of operations
 * and duplicate keys in transactions.
 */
public final class MvccStore implements StoreWrites, AutoCloseable {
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

    @Override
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

    @Override
    public boolean attachMore() {
        return leaseScan.step();
    }

    @Override
    public void attachAll() {
        leaseScan.finish(flusher::countEntryStep);
    }

    @Override
    public void setListener(EventListener eventListener) {
        listener = eventListener;
    }

    @Override
    public AppliedState appliedState() {
        return appliedAtOpen;
    }

    @Override
    public Flusher flusher() {
        return flusher;
    }

    @Override
    public BackendStats backendStats() {
        return state.backend().stats();
    }

    @Override
    public long overlayBytes() {
        return state.overlay().view().bytes();
    }

    @Override
    public long memoryBytes() {
        return overlayBytes() + indexBytesMax + journal.bytesMax();
    }

    @Override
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

    @Override
    public RangeResult range(RangeRequest request) throws KvException {
        meter.onRange();
        accounting.reads().record(request.getKey());
        RangeQuery query = new RangeQuery(request);
        return atRevision(request.getRevision(), (view, main, current) -> query.evaluate(view, main, current));
    }

    @Override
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

    @Override
    public boolean isShort(RangeRequest request) {
        return ShortReads.isShort(state, request);
    }

    @Override
    public boolean isShort(TxnRequest request) {
        return ShortReads.isShort(state, request);
    }

    @Override
    public boolean holdsAny(KeyRange range) throws KvException {
        return atRevision(0, (view, main, current) -> view.range(range, main).next());
    }

    @Override
    public RangeReader rangeStream(RangeRequest request, long keptBytesMax) throws KvException {
        meter.onRange();
        accounting.reads().record(request.getKey());
        return atRevision(
                request.getRevision(),
                (view, main, current) ->
                        new StreamedRange(state, request, main, current, retentionFactory, keptBytesMax));
    }

    @Override
    public TxnResponse readTxn(TxnRequest request) throws KvException {
        return atRevision(
                0,
                (view, main, current) -> TxnEvaluator.read(
                        request, state, accounting, meter, leases, view, current, ResponseRetention.KEEP_ALL));
    }

    @Override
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

    @Override
    public <T> T readKeys(Function<KeyReader, T> function) throws KvException {
        return readKeys(0, function);
    }

    @Override
    public <T> T readKeys(long revision, Function<KeyReader, T> function) throws KvException {
        return atRevision(
                revision, (view, main, current) -> function.apply(new KeyReader(view, main, state.compacted())));
    }

    @Override
    public long scanSpace(KeyRange range, SpaceScan.Visitor visitor) throws KvException {
        return new SpaceScan(state, range, visitor).run();
    }

    @Override
    public KeySampler sampledWrites() {
        return accounting.writes();
    }

    @Override
    public KeySampler sampledReads() {
        return accounting.reads();
    }

    @Override
    public PrefixQuotas quotas() {
        return accounting.quotas();
    }

    @Override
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

    @Override
    public PutResponse put(PutRequest request) throws KvException {
        return put(request, ResponseRetention.KEEP_ALL);
    }

    @Override
    public StoreResponse put(PutRequest request, long keptBytesMax) throws KvException {
        return request.getPrevKv()
                ? retentionFactory.write(keptBytesMax, retention -> retention.complete(put(request, retention)))
                : StoreResponse.of(put(request));
    }

    @Override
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

    @Override
    public DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
        return deleteRange(request, ResponseRetention.KEEP_ALL);
    }

    @Override
    public DeleteRangeResponse deleteRangeWithoutResponse(DeleteRangeRequest request) {
        return deleteRange(request, ResponseRetention.DISCARD);
    }

    @Override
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

    @Override
    public TxnResponse txn(TxnRequest request) throws KvException {
        return txn(request, ResponseRetention.KEEP_ALL);
    }

    @Override
    public TxnResponse txnWithoutResponse(TxnRequest request) throws KvException {
        return txn(request, ResponseRetention.DISCARD);
    }

    @Override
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

    @Override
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

    @Override
    public void scheduleCompaction(long revision, @Nullable Runnable whenRemoved) throws KvException {
        beginWrite();
        if (revision <= state.compacted()) {
            throw new KvException(KvException.Reason.COMPACTED);
        }
        if (revision > state.current()) {
            throw new KvException(KvException.Reason.FUTURE_REVISION);
        }
        requestCompaction(revision, whenRemoved);
    }

    @Override
    public void raiseRevision(long revision) {
        beginWrite();
        if (revision <= state.current()) {
            throw new IllegalArgumentException("cannot raise revision " + state.current() + " to " + revision);
        }
        state.overlay().active().raiseTo(revision);
        state.publish(revision, state.keys());
        requestCompaction(revision, null);
        listener.onRestore();
    }

    private void requestCompaction(long revision, @Nullable Runnable whenRemoved) {
        long started = System.nanoTime();
        long compacted = state.compacted();
        accounting.quotas().beforeCompaction(revision);
        tables.put(Table.META, Layout.META_SCHEDULED_COMPACTION, Layout.compaction(revision));
        compactor.request(revision, compacted, whenRemoved);
        state.compact(revision, retentionFactory.oldestPostponedRevision());
        meter.onCompactionScheduled(System.nanoTime() - started);
    }

    @Override
    public void confState(ByteString json) {
        beginWrite();
        tables.put(Table.META, Layout.META_CONF_STATE, json);
    }

    @Override
    public void applied(long index, long term) {
        state.checkWritable();
        if (index < appliedIndex) {
            throw new IllegalArgumentException("applied index " + index + " is lower than " + appliedIndex);
        }
        appliedIndex = index;
        settings.applied(currentRevision(), index);
        journal.applied(currentRevision(), index);
        state.overlay().endEntry(new OverlayGeneration.Applied(index, term, state.keys(), state.hash(), lineage));
        if (state.overlay().view().active().raisedRevision() != 0) {
            flusher.flush();
        }
    }

    @Override
    public long stateHash() {
        return Checksums.mix(Checksums.mix(state.hash(), state.current()), Math.max(0, state.compacted()));
    }

    @Override
    public long keysHash() {
        return state.keysHash();
    }

    @Override
    public long tableHash(Table table) {
        return state.tableHash(table);
    }

    @Override
    public ByteString lineage() {
        return lineage;
    }

    @Override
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

    @Override
    public HashKv hashKv(long revision, Runnable endSlice) throws KvException {
        return hashKv(revision, false, endSlice);
    }

    @Override
    public HashKv hashKvForCheck(long revision) throws KvException {
        return hashKv(revision, true, UNSLICED);
    }

    private HashKv hashKv(long revision, boolean toleratesDamage, Runnable endSlice) throws KvException {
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
                while (!hash.step(flushed.view(), state.limits().sliceEntries())) {
                    endSlice.run();
                }
            }
            meter.onHashKv(System.nanoTime() - started);
            return new HashKv(hash.value(), flushed.compacted(), hashed, flushed.current());
        }
    }

    @Override
    public List<HashKv> compactionHashes() {
        long current = state.current();
        return hashes.all().stream()
                .map(stored -> new HashKv(stored.hash(), stored.compacted(), stored.revision(), current))
                .toList();
    }

    @Override
    public int hash(Runnable endSlice) {
        long started = System.nanoTime();
        try (StoreFlusher.FlushedView flushed = flusher.flushAndOpen()) {
            int hash = EtcdView.hash(flushed.view().slicedBy(endSlice));
            meter.onHash(System.nanoTime() - started);
            return hash;
        }
    }

    @Override
    public long keys() {
        return state.keys();
    }

    @Override
    public long sizeInUse() {
        state.checkOpen();
        return Math.max(0, state.backend().sizeInUse(Layout.DATA_TABLES) - state.paddingBytes())
                + savedBytes()
                + state.overlay().view().bytes();
    }

    @Override
    public long totalSize() {
        return sizes().totalBytes();
    }

    @Override
    public StoreSizes sizes() {
        long inUse = sizeInUse();
        return new StoreSizes(Math.max(fileBytesWithoutOverhead() + savedBytes(), inUse), inUse);
    }

    @Override
    public long chargedBytes() {
        return Math.max(0, sizeInUse() - compactor.keptTombstoneBytes());
    }

    @Override
    public long overheadBytes() {
        return state.backend().sizeInUse(Layout.INDEX_TABLES) + state.paddingBytes();
    }

    @Override
    public long fileBytesWithoutOverhead() {
        return sizeOnDisk() - overheadBytes();
    }

    @Override
    public boolean isCompacting() {
        return compactor.finished() < state.compacted();
    }

    @Override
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

    @Override
    public boolean compactionWaitsForReader() {
        return compactor.waitsForReader();
    }

    @Override
    public long compactableDespite(HistoryHolder holder) {
        return pins.compactableDespite(holder);
    }

    @Override
    public int dropReaders(HistoryHolder holder) {
        return pins.breakPinsOf(holder, state.compacted());
    }

    @Override
    public long droppedReaders() {
        return pins.droppedClients();
    }

    @Override
    public boolean isCompactionAwaited() {
        return compactor.isAwaited();
    }

    @Override
    public long savedBytes() {
        return state.savedBytes();
    }

    @Override
    public long freeBytes() {
        return sizeOnDisk() - state.backend().sizeInUse();
    }

    @Override
    public long sizeOnDisk() {
        state.checkOpen();
        return state.backend().sizeOnDisk();
    }

    @Override
    public void defragment() {
        flusher.defragment(true);
    }

    @Override
    public void reclaimFreePages() {
        flusher.defragment(false);
    }

    @Override
    public void export(BucketVisitor visitor) {
        try (StoreFlusher.FlushedView flushed = flusher.flushAndOpen()) {
            EtcdView.visit(flushed.view(), visitor);
        }
    }

    @Override
    public @Nullable RuntimeException takeToleratedFailure() {
        return state.failure().takeTolerated();
    }

    @Override
    public StoreScrub scrub() {
        return new StoreScrub(state);
    }

    @Override
    public StoreImage image() {
        return flusher.image(pins, HistoryHolder.SNAPSHOT);
    }

    @Override
    public StoreImage imageForBackup() {
        return flusher.image(pins, HistoryHolder.BACKUP);
    }

    @Override
    public @Nullable RevisionTail tail(long after) {
        return flusher.tail(pins, after);
    }

    @Override
    public <T, E extends Exception> T toleratingDamage(StoreFailure.Reading<T, E> reading) throws E {
        return state.failure().tolerating(reading);
    }

    @Override
    public SettingsHistory settings() {
        return settings;
    }

    @Override
    public TableJournal journal() {
        return journal;
    }

    @Override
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

    @Override
    public MemoryAccount responseMemory() {
        return memory.account(MemoryUse.RESPONSES);
    }

    @Override
    public MemoryPlan memory() {
        return memory;
    }
}
