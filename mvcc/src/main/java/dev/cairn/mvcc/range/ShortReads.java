package dev.cairn.mvcc.range;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.format.KeyTable;
import dev.cairn.mvcc.overlay.Overlay;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/**
 * Tells reads that take about as long as a get from those that may take long. A limit does not make a range short,
 * because all its keys are counted. Stateless.
 */
public final class ShortReads {
    private ShortReads() {}

    public static boolean isShort(StoreState state, RangeRequest request) {
        return isShort(request, range -> isShort(state, range));
    }

    public static boolean isShort(ReadView view, RangeRequest request) {
        return isShort(request, range -> isShort(view, range));
    }

    /** @param hasFewKeys is asked only if the request alone does not decide */
    private static boolean isShort(RangeRequest request, Predicate<KeyRange> hasFewKeys) {
        return request.getRangeEnd().isEmpty()
                || (request.getSortTarget() != SortTarget.VALUE
                        && hasFewKeys.test(KeyRange.of(request.getKey(), request.getRangeEnd())));
    }

    /** @param request has only ranges as operations */
    public static boolean isShort(StoreState state, TxnRequest request) {
        return request.getCompareList().stream()
                        .allMatch(compare -> compare.getRangeEnd().isEmpty()
                                || isShort(state, KeyRange.of(compare.getKey(), compare.getRangeEnd())))
                && areShort(state, request.getSuccessList())
                && areShort(state, request.getFailureList());
    }

    private static boolean areShort(StoreState state, List<RequestOp> operations) {
        return operations.stream().allMatch(operation -> isShort(state, operation.getRequestRange()));
    }

    private static boolean isShort(StoreState state, KeyRange range) {
        try (ReadView view = state.open()) {
            return isShort(view, range);
        }
    }

    private static boolean isShort(ReadView view, KeyRange range) {
        return isShortInBackend(view, range) && isShortInOverlay(view, range);
    }

    private static boolean isShortInBackend(ReadView view, KeyRange range) {
        ByteString rangeEnd = range.end();
        ByteBuffer end = rangeEnd == null ? null : rangeEnd.asReadOnlyByteBuffer();
        try (KeyTable.Scan scan = ReadView.IDX.scan(view.txn(), range.start())) {
            for (int entries = 0; !scan.atEnd() && (end == null || scan.compareTo(end) < 0); scan.next()) {
                if (++entries > view.limits().shortReadEntriesMax()) {
                    return false;
                }
            }
            return true;
        }
    }

    private static boolean isShortInOverlay(ReadView view, KeyRange range) {
        Overlay.View overlay = view.overlay();
        int entries = 0;
        for (ByteString key = overlay.ceiling(range.start());
                key != null && range.contains(key);
                key = overlay.higher(key)) {
            if (++entries > view.limits().shortReadEntriesMax()) {
                return false;
            }
        }
        return true;
    }
}
