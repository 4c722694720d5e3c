package dev.cairn.mvcc.range;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.mvcc.HistoryHolder;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The long ranges of one transaction that also writes. No write depends on their results, so the apply loop only notes
 * each with its position in the history. Another thread reads them there afterwards, and completes the response.
 *
 * <p><b>Compaction.</b> The transaction has been executed, so its ranges must not fail with COMPACTED. While they wait
 * they hold no view, which would keep old pages and overlays alive. Instead they pin their history, as a
 * {@link HistoryHolder#RESPONSE}. Clients see a compaction at once, and only the removal waits. If the pin is broken,
 * or the store is replaced, the response fails with RANGES_DROPPED. The apply loop never reads the ranges.
 *
 * <p><b>Threads.</b> The apply loop fills it. Then any thread may call {@link #read}, {@link #drop} or
 * {@link #cancel}; the first such call takes effect, and the others return at once.
 */
public final class PostponedRanges {
    /** The transactions of one store whose ranges nobody has begun to read. Thread-safe. */
    static final class Waiting {
        private final StoreState state;
        private final CompactionPins pins;

        @GuardedBy("transactions")
        private final Set<PostponedRanges> transactions = new LinkedHashSet<>();

        Waiting(StoreState state, CompactionPins pins) {
            this.state = state;
            this.pins = pins;
        }

        long oldestRevision() {
            synchronized (transactions) {
                return transactions.stream()
                        .mapToLong(ranges -> ranges.oldest)
                        .min()
                        .orElse(Long.MAX_VALUE);
            }
        }

        private void add(PostponedRanges ranges) {
            synchronized (transactions) {
                transactions.add(ranges);
            }
        }

        private boolean remove(PostponedRanges ranges) {
            synchronized (transactions) {
                return transactions.remove(ranges);
            }
        }

        /** Removes it and opens its view in one step, so that a compaction sees one of them. Null if it was gone. */
        private @Nullable ReadView take(PostponedRanges ranges) {
            synchronized (transactions) {
                return transactions.remove(ranges) ? state.open() : null;
            }
        }
    }

    /** The approximate heap that a range takes while it waits, without its request. */
    private static final int RANGE_BYTES = 600;

    private record Range(RangeQuery query, Revision end, KeyValueCollector list) {}

    private final Waiting waiting;
    private final ResponseRetention retention;

    /** By the empty messages that stand for them in the outline. */
    private final Map<RangeResponse, Range> ranges = new IdentityHashMap<>();

    private volatile Consumer<StoreResponse> onResponse = StoreResponse::close;
    private volatile Consumer<Throwable> onFailure = failure -> {};
    private TxnResponse outline = TxnResponse.getDefaultInstance();

    /** The oldest revision that a range needs. One that sees a part of the transaction needs the revision before it. */
    private long oldest;

    private boolean sortsMany;

    /** Null before the transaction has ended. */
    private CompactionPins.@Nullable Pin history;

    PostponedRanges(Waiting waiting, ResponseRetention retention) {
        this.waiting = waiting;
        this.retention = retention;
        this.oldest = waiting.state.current();
    }

    /**
     * Notes a range, and returns the message that stands for it in the response.
     *
     * @param main the revision that it reads, which must not be compacted
     * @param end the first change that it does not see
     */
    public RangeResponse add(RangeRequest request, long main, Revision end, long headerRevision) throws KvException {
        KvException.takeOrThrow(retention.memory(), RANGE_BYTES);
        RangeQuery query = new RangeQuery(request);
        KeyValueCollector list = query.collector(retention, main);
        list.pin();
        oldest = Math.min(oldest, main);
        sortsMany |= query.maySortMoreThan(waiting.state.limits().sliceEntries());
        RangeResponse empty = RangeResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(headerRevision))
                .build();
        ranges.put(empty, new Range(query, end, list));
        return empty;
    }

    /** Called when the transaction's revision has been published. */
    void enqueue(TxnResponse withEmptyRanges) {
        outline = withEmptyRanges;
        history = waiting.pins.pin(HistoryHolder.RESPONSE, oldest);
        waiting.add(this);
    }

    /**
     * Whether a range may need much memory while it is read. The response to a write cannot wait for memory, so only
     * one such transaction should be read at a time.
     */
    public boolean sortsMany() {
        return sortsMany;
    }

    /**
     * Sets who gets the outcome, on the thread that reads the ranges. Call it on the apply loop, before the next entry.
     *
     * @param response sends or closes the complete response
     * @param failure gets a {@link KvException} for RESPONSE_TOO_LARGE or RANGES_DROPPED, or what the store or a slice
     *     has thrown
     */
    public void deliverTo(Consumer<StoreResponse> response, Consumer<Throwable> failure) {
        onResponse = response;
        onFailure = failure;
    }

    /**
     * Reads the ranges, and delivers the outcome.
     *
     * @param endSlice see {@link ReadView#slicedBy}
     */
    public void read(Runnable endSlice) {
        StoreResponse complete;
        try (ReadView view = waiting.take(this)) {
            if (view == null) {
                return;
            }
            // Checked after the view was opened: what is removed from now on is still in the view.
            try (CompactionPins.Pin pin = Objects.requireNonNull(history)) {
                if (pin.isBroken()) {
                    throw new KvException(KvException.Reason.RANGES_DROPPED);
                }
            }
            complete = retention.complete(fill(outline, view.slicedBy(endSlice)));
        } catch (KvException | RuntimeException | Error e) {
            release();
            onFailure.accept(e);
            return;
        }
        onResponse.accept(complete);
    }

    /** Releases everything and delivers RANGES_DROPPED, unless a thread has begun to read. */
    public void drop() {
        if (waiting.remove(this)) {
            release();
            onFailure.accept(new KvException(KvException.Reason.RANGES_DROPPED));
        }
    }

    /** Releases everything and delivers nothing, unless a thread has begun to read. */
    public void cancel() {
        if (waiting.remove(this)) {
            release();
        }
    }

    private TxnResponse fill(TxnResponse txn, ReadView view) throws KvException {
        TxnResponse.Builder filled = txn.toBuilder().clearResponses();
        for (ResponseOp op : txn.getResponsesList()) {
            Range range = ranges.remove(op.getResponseRange());
            if (range != null) {
                long headerRevision = op.getResponseRange().getHeader().getRevision();
                op = op.toBuilder()
                        .setResponseRange(read(range, view, headerRevision))
                        .build();
            } else if (op.hasResponseTxn()) {
                op = op.toBuilder()
                        .setResponseTxn(fill(op.getResponseTxn(), view))
                        .build();
            }
            filled.addResponses(op);
        }
        return filled.build();
    }

    private RangeResponse read(Range range, ReadView view, long headerRevision) throws KvException {
        RangeResult result = range.query().evaluate(view, range.end(), headerRevision, range.list());
        if (!(result.deferred() instanceof DeferredKeyValues)) {
            range.list().pin().close();
        }
        RangeResponse message = result.toResponse();
        retention.assign(message, result.deferred());
        return message;
    }

    /** A queue of threads may still refer to this object, so it also lets go of the request and the response. */
    private void release() {
        Objects.requireNonNull(history).close();
        ranges.clear();
        outline = TxnResponse.getDefaultInstance();
        retention.abandon();
        retention.memory().closeAsOwner();
    }
}
