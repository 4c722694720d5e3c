package dev.cairn.mvcc.write;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.accounting.Accounting;
import dev.cairn.mvcc.flush.StoreFlusher;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.format.Version;
import dev.cairn.mvcc.overlay.OverlayGeneration;
import dev.cairn.mvcc.range.KeyValueCollector;
import dev.cairn.mvcc.range.ResponseRetention;
import dev.cairn.mvcc.view.ContentHash;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one request, which share one main revision. Confined to the apply loop, inside an entry.
 *
 * <p>Changes are added to the overlay immediately. Only this scope can see them, because their revision is above the
 * current one. {@link #finish} publishes the revision if there was a change. If the changes take too much memory, they
 * are flushed in parts meanwhile. No method here refuses a request: the caller has made all checks before.
 */
public final class WriteScope implements AutoCloseable {
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    private final StoreState state;
    private final Accounting accounting;
    private final LeaseAttachments leases;
    private final LeaseKeyScan scan;
    private final StoreFlusher flusher;
    private final EventListener listener;
    private final ResponseRetention retention;
    private final long base;

    // Replaced when the flusher takes over the changes written so far.
    private ReadView view;
    private OverlayGeneration active;

    /** The changes since the last part that was flushed. */
    private final List<Version> versions = new ArrayList<>();

    private long changes;

    /** The length of the keys that were changed since the last part. */
    private long keyBytes;

    private boolean partlyFlushed;
    private long keys;

    // The last lookup since the last change. A guarded update compares a key and then writes it.
    private @Nullable ByteString lookedUpKey;
    private @Nullable KeyState lookedUpState;

    public WriteScope(
            StoreState state,
            Accounting accounting,
            StoreFlusher flusher,
            LeaseAttachments leases,
            LeaseKeyScan scan,
            EventListener listener,
            ResponseRetention retention) {
        this.listener = listener;
        this.flusher = flusher;
        this.state = state;
        this.accounting = accounting;
        this.leases = leases;
        this.scan = scan;
        this.retention = retention;
        this.active = state.overlay().active();
        this.base = state.current();
        this.keys = state.keys();
        this.view = state.open();
    }

    public ReadView view() {
        return view;
    }

    /** See {@link ReadView#newest}. */
    @Nullable
    KeyState newest(ByteString key) {
        if (!key.equals(lookedUpKey)) {
            lookedUpState = view.newest(key);
            lookedUpKey = key;
        }
        return lookedUpState;
    }

    /** The revision for a response header at this point of the request. */
    long revision() {
        return changes == 0 ? base : base + 1;
    }

    public PutResponse put(PutRequest request) {
        ByteString key = KeyRange.copyOf(request.getKey());
        KeyState old = newest(key);
        boolean lives = old != null && !old.tombstone();
        KeyValueCollector previous = null;
        if (request.getPrevKv() && old != null) {
            previous = new KeyValueCollector(retention, PutResponse.PREV_KV_FIELD_NUMBER, KeyRange.single(key), base);
            addPrevious(old, previous);
        }
        ByteString value = request.getValue();
        if (request.getIgnoreValue() && lives && old != null) {
            ByteBuffer kept = view.keyValueBuffer(old.revision(), old.id());
            value = ByteString.copyFrom(KeyValues.valueOf(kept));
        }
        long oldLease = lives && old != null ? old.lease() : 0;
        long lease = request.getIgnoreLease() ? oldLease : request.getLease();
        long create = lives && old != null ? old.create() : base + 1;
        long version = lives && old != null ? old.version() + 1 : 1;
        Revision revision = nextRevision();
        Predecessor predecessor = predecessor(old, revision);
        byte[] keyValue = KeyValues.toArray(key, create, revision.main(), version, value, lease);
        KeyState created = new KeyState(
                predecessor.id(),
                revision,
                predecessor.nextStep(),
                false,
                create,
                version,
                lease,
                keyValue.length,
                KeyState.checksumOf(ByteBuffer.wrap(keyValue)));
        accounting.quotas().written(view, key, old, value);
        add(key, old, created, predecessor, UnsafeByteOperations.unsafeWrap(keyValue));
        if (!lives) {
            keys++;
            scan.keyCreated(key);
        }
        updateLeases(key, old, created);
        PutResponse.Builder response = PutResponse.newBuilder().setHeader(header(revision()));
        if (previous == null) {
            return response.build();
        }
        previous.kept().forEach(each -> response.setPrevKv(KeyValues.decode(each)));
        PutResponse built = response.build();
        retention.assign(built, previous.deferred());
        return built;
    }

    /** Adds the version that a write replaces to the response, if it exists and the response is needed. */
    private void addPrevious(KeyState old, KeyValueCollector previous) {
        if (old.tombstone() || !retention.isNeeded()) {
            return;
        }
        int bytes = view.keyValueBytes(old.revision(), old.id());
        if (previous.keeps(bytes)) {
            previous.keep(ByteString.copyFrom(view.keyValueBuffer(old.revision(), old.id())));
            return;
        }
        try {
            previous.defer(old.revision(), old.id(), bytes);
        } catch (KvException e) {
            retention.abandon();
        }
    }

    public DeleteRangeResponse deleteRange(DeleteRangeRequest request) {
        KeyRange range = KeyRange.of(request.getKey(), request.getRangeEnd());
        KeyValueCollector previous =
                new KeyValueCollector(retention, DeleteRangeResponse.PREV_KVS_FIELD_NUMBER, range, base);
        long deleted = 0;
        if (range.isSingle()) {
            deleted += delete(KeyRange.copyOf(range.start()), request.getPrevKv() ? previous : null) ? 1 : 0;
        } else {
            // Deletes in batches: a cursor must not continue over keys that were changed since, and a list of all keys
            // could be long.
            List<LiveKey> found;
            KeyRange left = range;
            do {
                found = nextKeys(left);
                for (LiveKey live : found) {
                    deleteLive(live.key(), live.state(), request.getPrevKv() ? previous : null);
                }
                deleted += found.size();
                left = found.isEmpty()
                        ? left
                        : new KeyRange(found.getLast().key().concat(ZERO), range.end());
            } while (isBatch(found.size(), lengthOf(found)));
        }
        DeleteRangeResponse.Builder response =
                DeleteRangeResponse.newBuilder().setHeader(header(revision())).setDeleted(deleted);
        previous.kept().forEach(each -> response.addPrevKvs(KeyValues.decode(each)));
        DeleteRangeResponse built = response.build();
        retention.assign(built, previous.deferred());
        return built;
    }

    /** A key with its newest version, which neither a flush nor a compaction changes. */
    private record LiveKey(ByteString key, KeyState state) {}

    /** The first live keys of the range. */
    private List<LiveKey> nextKeys(KeyRange range) {
        List<LiveKey> found = new ArrayList<>();
        long bytes = 0;
        try (RangeCursor cursor = view.range(range, Long.MAX_VALUE - 1)) {
            while (!isBatch(found.size(), bytes) && cursor.next()) {
                ByteString key = cursor.key();
                found.add(new LiveKey(key, cursor.newest()));
                bytes += key.size();
            }
        }
        return found;
    }

    private boolean isBatch(int count, long bytes) {
        return count == state.limits().deletedKeysAtOnce()
                || bytes >= state.limits().keyBytesAtOnce();
    }

    private static long lengthOf(List<LiveKey> keys) {
        return keys.stream().mapToLong(live -> live.key().size()).sum();
    }

    /** Deletes those of the keys that exist, in key order. */
    public int deleteKeys(Collection<ByteString> wanted) {
        List<ByteString> sorted = new ArrayList<>(wanted);
        sorted.sort(KeyRange.KEY_ORDER);
        int deleted = 0;
        for (ByteString key : sorted) {
            deleted += delete(key, null) ? 1 : 0;
        }
        return deleted;
    }

    private boolean delete(ByteString key, @Nullable KeyValueCollector previous) {
        KeyState old = newest(key);
        if (old == null || old.tombstone()) {
            return false;
        }
        deleteLive(key, old, previous);
        return true;
    }

    private void deleteLive(ByteString key, KeyState old, @Nullable KeyValueCollector previous) {
        if (previous != null) {
            addPrevious(old, previous);
        }
        Revision revision = nextRevision();
        Predecessor predecessor = predecessor(old, revision);
        KeyState deleted = KeyState.tombstone(predecessor.id(), revision, predecessor.nextStep());
        accounting.quotas().written(view, key, old, null);
        add(key, old, deleted, predecessor, KeyValues.tombstone(key));
        keys--;
        scan.keyDeleted(key);
        updateLeases(key, old, deleted);
    }

    /** The newest version must be in the overlay already, because other threads may look its revision up at once. */
    private void updateLeases(ByteString key, @Nullable KeyState old, KeyState newest) {
        if (old != null && old.lease() != 0) {
            if (old.lease() == newest.lease()) {
                leases.update(old.lease(), old.leased(key), newest.leased(key));
                return;
            }
            leases.detach(old.lease(), old.leased(key));
        }
        if (newest.lease() != 0) {
            leases.attach(newest.lease(), newest.leased(key));
        }
    }

    /** The position of the next change. */
    Revision nextRevision() {
        return new Revision(base + 1, changes);
    }

    /**
     * The version that a new version follows.
     *
     * @param id the id of the key
     * @param step the step of that version; 0 if there is none
     */
    private record Predecessor(Revision id, @Nullable Revision revision, int step, boolean tombstone) {
        int nextStep() {
            return Layout.nextStep(step);
        }
    }

    /**
     * A tombstone below the compacted revision is treated as absent, whether or not it has been removed yet, so the key
     * gets a new id. Therefore the tombstone and its {@code idx} entry may be removed at any time before or after this
     * version is flushed.
     *
     * <p>The exception is a tombstone behind which a postponed range may have to find an older version. It may be
     * removed at any time after that read, so whoever follows a reference to a tombstone must expect that it is gone.
     */
    private Predecessor predecessor(@Nullable KeyState old, Revision revision) {
        if (old == null || (old.tombstone() && old.revision().main() < state.chainedFrom())) {
            return new Predecessor(revision, null, 0, false);
        }
        return new Predecessor(old.id(), old.revision(), old.step(), old.tombstone());
    }

    private void add(
            ByteString key, @Nullable KeyState old, KeyState created, Predecessor predecessor, ByteString keyValue) {
        Version older = old != null && active.changes().mayHold(old.revision()) ? active.newest(key) : null;
        Version version = new Version(key, created, keyValue, predecessor.revision(), predecessor.tombstone(), older);
        state.addToHash(ContentHash.ofKey(view.txn(), created) - ContentHash.ofKey(view.txn(), old));
        active.add(version);
        lookedUpKey = null;
        accounting.writes().record(key);
        changes++;
        versions.add(version);
        keyBytes += key.size();
        if (flusher.isPartDue(changes, keyBytes, partlyFlushed)) {
            keyBytes = 0;
            view.close();
            flusher.flushPart();
            partlyFlushed = true;
            listener.onPart(base + 1, events());
            versions.clear();
            active = state.overlay().active();
            view = state.open();
        }
    }

    /** The events are created only when they are published, so that few of them survive a garbage collection. */
    private List<Event> events() {
        Event[] events = new Event[versions.size()];
        for (int i = 0; i < events.length; i++) {
            events[i] = versions.get(i).event();
        }
        return List.of(events);
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder().setRevision(revision).build();
    }

    /** Publishes the revision to readers and then notifies the listener. */
    public void finish() {
        close();
        if (partlyFlushed) {
            listener.onPart(base + 1, events());
        }
        if (changes > 0) {
            FailPoint.BEFORE_WRITEBACK_BUF.hit();
            state.publish(base + 1, keys);
            FailPoint.AFTER_WRITEBACK_BUF.hit();
            if (partlyFlushed) {
                listener.onLongRevision(base + 1);
            } else {
                listener.onEvents(base + 1, events());
            }
        }
    }

    @Override
    public void close() {
        view.close();
    }
}
