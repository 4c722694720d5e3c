package dev.cairn.mvcc.range;

import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import java.util.List;

/** A range that is read in pieces at one revision, with a new view for each piece. Confined to one thread at a time. */
public final class StreamedRange implements RangeReader {
    private final StoreState state;
    private final RangeQuery query;
    private final long main;
    private final long headerRevision;
    private final long limit;
    private final boolean countOnly;
    private final ResponseRetention.Factory retentionFactory;
    private final long keptBytesMax;

    // The part of the range that has not been read yet.
    private KeyRange remaining;
    private boolean exhausted;
    private long returned;

    public StreamedRange(
            StoreState state,
            RangeRequest request,
            long main,
            long headerRevision,
            ResponseRetention.Factory retentionFactory,
            long keptBytesMax) {
        this.state = state;
        this.query = new RangeQuery(request);
        this.main = main;
        this.headerRevision = headerRevision;
        this.retentionFactory = retentionFactory;
        this.keptBytesMax = keptBytesMax;
        this.limit = request.getLimit() <= 0 ? Long.MAX_VALUE : request.getLimit();
        this.countOnly = request.getCountOnly();
        this.remaining = query.range();
        this.exhausted = remaining.isEmpty();
    }

    @Override
    public long revision() {
        return headerRevision;
    }

    @Override
    public boolean hasNext() {
        return !exhausted && returned < limit && !countOnly;
    }

    @Override
    public RangeResult next(int most, ResponseReservation memory) throws KvException {
        if (most < 1) {
            throw new IllegalArgumentException("invalid maximum number of keys: " + most);
        }
        if (!hasNext()) {
            return new RangeResult(headerRevision, 0, false, List.of());
        }
        try (ReadView view = open()) {
            RangeCursor cursor = view.range(remaining, main);
            long wanted = Math.min(most, limit - returned);
            RangeResult piece = retentionFactory.range(
                    keptBytesMax,
                    memory,
                    retention -> query.piece(cursor, wanted, headerRevision, query.collector(retention, main)));
            returned += piece.keyValueCount();
            if (cursor.next()) {
                remaining = new KeyRange(cursor.key(), remaining.end());
            } else {
                exhausted = true;
            }
            return piece;
        }
    }

    private ReadView open() throws KvException {
        ReadView view = state.open();
        try {
            state.checkReadable(main, main);
        } catch (KvException e) {
            view.close();
            throw e;
        }
        return view;
    }

    @Override
    public boolean more() {
        return !exhausted && !countOnly;
    }

    @Override
    public long count() throws KvException {
        if (exhausted) {
            return returned;
        }
        try (ReadView view = open()) {
            return returned + view.range(remaining, main).countRest();
        }
    }
}
