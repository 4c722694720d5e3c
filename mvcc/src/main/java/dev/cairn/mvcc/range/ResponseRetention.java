package dev.cairn.mvcc.range;

import com.google.protobuf.MessageLite;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.mvcc.view.VersionCopies;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much of one response is kept in memory, and creates the {@link DeferredRange}s that hold the rest.
 * Confined to the thread that evaluates the request, and then to the one that reads its {@link PostponedRanges}.
 */
public final class ResponseRetention {
    /** Keeps the whole response, for callers that need it as objects. */
    public static final ResponseRetention KEEP_ALL =
            new ResponseRetention(null, ResponseReservation.UNCOUNTED, Long.MAX_VALUE, false);

    /** For responses that no client reads. They contain no key-values. */
    public static final ResponseRetention DISCARD =
            new ResponseRetention(null, ResponseReservation.UNCOUNTED, 0, false);

    private final @Nullable Factory factory;
    private final ResponseReservation memory;
    private final long keptBytesMax;
    private final boolean joinsKeys;

    // Empty for most responses.
    private List<DeferredRange> deferred = List.of();
    private Map<MessageLite, DeferredRange> owners = Map.of();

    /** The kept bytes of all ranges of a transaction together. Not counted in {@link #KEEP_ALL}. */
    private long keptBytes;

    private boolean abandoned;

    private @Nullable PostponedRanges postponed;

    private ResponseRetention(
            @Nullable Factory factory, ResponseReservation memory, long keptBytesMax, boolean joinsKeys) {
        this.factory = factory;
        this.memory = memory;
        this.keptBytesMax = keptBytesMax;
        this.joinsKeys = joinsKeys;
    }

    /** What the responses of one store have in common. Thread-safe. */
    public static final class Factory {
        private final StoreState state;
        private final CompactionPins pins;
        private final MemoryPlan memory;
        private final PostponedRanges.Waiting waiting;

        public Factory(StoreState state, CompactionPins pins, MemoryPlan memory) {
            this.waiting = new PostponedRanges.Waiting(state, pins);
            this.state = state;
            this.pins = pins;
            this.memory = memory;
        }

        /**
         * Evaluates a range request. Key-values beyond the first {@code keptBytesMax} bytes are deferred. If the
         * evaluation succeeds, the deferred ranges belong to the response; if it fails, they are closed.
         */
        public <T> T range(long keptBytesMax, ResponseReservation reserved, Evaluation<T> evaluation)
                throws KvException {
            return evaluate(new ResponseRetention(this, reserved, keptBytesMax, true), evaluation);
        }

        /** As {@link #range}, for writes, whose responses cannot be built again. */
        public StoreResponse write(long keptBytesMax, Evaluation<StoreResponse> evaluation) throws KvException {
            try (ResponseReservation reserved = ResponseReservation.urgent(memory.account(MemoryUse.RESPONSES))) {
                StoreResponse response =
                        evaluate(new ResponseRetention(this, reserved, keptBytesMax, false), evaluation);
                reserved.handOver();
                return response;
            }
        }

        /** As {@link #range}, for transactions that only read. */
        public <T> T readTxn(long keptBytesMax, ResponseReservation reserved, Evaluation<T> evaluation)
                throws KvException {
            return evaluate(new ResponseRetention(this, reserved, keptBytesMax, false), evaluation);
        }

        /** The oldest revision that {@link PostponedRanges} wait to read; {@link Long#MAX_VALUE} if none waits. */
        public long oldestPostponedRevision() {
            return waiting.oldestRevision();
        }

        private static <T> T evaluate(ResponseRetention retention, Evaluation<T> evaluation) throws KvException {
            boolean done = false;
            try {
                T response = evaluation.evaluate(retention);
                done = true;
                return response;
            } finally {
                if (!done) {
                    retention.deferred.forEach(DeferredRange::close);
                }
            }
        }
    }

    /** Evaluates a request into a response. */
    @FunctionalInterface
    public interface Evaluation<T> {
        T evaluate(ResponseRetention retention) throws KvException;
    }

    /** Counts the bytes of a kept key-value. */
    void keep(int bytes) {
        if (this != KEEP_ALL) {
            keptBytes += bytes;
        }
    }

    /** Whether a key-value of this length is kept instead of deferred. */
    boolean hasRoomFor(int bytes) {
        return bytes <= keptBytesMax - keptBytes;
    }

    /**
     * Whether keys without values go into {@link DeferredKeys} from the first one on. False for transactions, whose
     * short responses are protobuf messages.
     */
    boolean joinsKeys() {
        return joinsKeys;
    }

    /**
     * Opens a list of key-values that stay in the store until the response is sent.
     *
     * @param field the number of the response field that holds them
     * @param keys contains all their keys
     * @param main the revision at which each of them is the newest version of its key
     * @throws KvException COMPACTED when that revision was compacted while the request was evaluated
     */
    DeferredKeyValues stored(int field, KeyRange keys, long main) throws KvException {
        Factory from = Objects.requireNonNull(factory);
        // A range between two writes of a transaction reads a revision that is not complete yet. The second write may
        // supersede what the range shows, so even a compaction at that revision must respect the pin.
        long pinned = Math.min(main, from.state.current());
        VersionCopies copies = new VersionCopies(
                keys,
                from.memory.account(MemoryUse.COMPACTED),
                from.state.limits().versionCopyBytesMax());
        CompactionPins.Pin pin = from.pins.pin(pinned, copies);
        DeferredKeyValues range = new DeferredKeyValues(from.state, pin, field, memory);
        addDeferred(range);
        if (main < from.state.compacted()) {
            throw new KvException(KvException.Reason.COMPACTED);
        }
        return range;
    }

    /** Opens a list of keys without their values. */
    DeferredKeys keys() {
        DeferredKeys range = new DeferredKeys(memory);
        addDeferred(range);
        return range;
    }

    private void addDeferred(DeferredRange range) {
        if (deferred.isEmpty()) {
            deferred = new ArrayList<>(1);
        }
        deferred.add(range);
    }

    /** The ranges of a transaction that writes, which are read after it. Null if the response cannot wait for them. */
    public @Nullable PostponedRanges postponed() {
        if (postponed == null && factory != null) {
            postponed = new PostponedRanges(factory.waiting, this);
        }
        return postponed;
    }

    /** Whether the response will be read. */
    public boolean isNeeded() {
        return this != DISCARD && !abandoned;
    }

    /**
     * Abandons the response because it became too large after a write was made. The write continues without a response.
     */
    public void abandon() {
        abandoned = true;
        deferred.forEach(DeferredRange::close);
    }

    /**
     * Returns the response with its deferred lists.
     *
     * @throws KvException RESPONSE_TOO_LARGE if it was abandoned
     */
    public StoreResponse complete(MessageLite response) throws KvException {
        if (abandoned) {
            throw new KvException(KvException.Reason.RESPONSE_TOO_LARGE);
        }
        PostponedRanges unread = postponed;
        postponed = null;
        if (unread != null) {
            unread.enqueue((TxnResponse) response);
        }
        return new StoreResponse(response, owners, memory, unread);
    }

    /**
     * Records which message of the response a list belongs to. The list is written after the other fields of that
     * message.
     */
    public void assign(MessageLite message, @Nullable DeferredRange range) {
        if (range == null) {
            return;
        }
        if (owners.isEmpty()) {
            owners = new IdentityHashMap<>();
        }
        owners.put(message, range);
    }

    ResponseReservation memory() {
        return memory;
    }
}
