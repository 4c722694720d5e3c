package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.serving.DenseRequests;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Validates requests without reading the store, in etcd's order. Pure functions; they return null for a valid request.
 */
final class RequestChecks {
    private RequestChecks() {}

    static @Nullable EtcdError range(RangeRequest request) {
        if (request.getKey().isEmpty()) {
            return EtcdError.EMPTY_KEY;
        }
        if (request.getSortOrder() == RangeRequest.SortOrder.UNRECOGNIZED
                || request.getSortTarget() == RangeRequest.SortTarget.UNRECOGNIZED) {
            return EtcdError.INVALID_SORT_OPTION;
        }
        return null;
    }

    static @Nullable EtcdError put(PutRequest request) {
        if (request.getKey().isEmpty()) {
            return EtcdError.EMPTY_KEY;
        }
        if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
            return EtcdError.VALUE_PROVIDED;
        }
        if (request.getIgnoreLease() && request.getLease() != 0) {
            return EtcdError.LEASE_PROVIDED;
        }
        return null;
    }

    static @Nullable EtcdError deleteRange(DeleteRangeRequest request) {
        return request.getKey().isEmpty() ? EtcdError.EMPTY_KEY : null;
    }

    static @Nullable EtcdError txn(TxnRequest request, int operationsMax) {
        EtcdError error = shape(request, operationsMax);
        if (error == null) {
            error = Writes.of(request.getSuccessList()).error;
        }
        if (error == null) {
            error = Writes.of(request.getFailureList()).error;
        }
        return error;
    }

    /** Whether {@link #txn} would take too long for an event loop. */
    static boolean isCostly(TxnRequest request) {
        return stepsLeft(request, 1, DenseRequests.INLINE_FIELDS_MAX) < 0;
    }

    /**
     * The check visits a compare once, and an operation once for each transaction that contains it. Counting stops
     * below zero.
     */
    private static long stepsLeft(TxnRequest request, int depth, long steps) {
        int successes = request.getSuccessCount();
        int operations = successes + request.getFailureCount();
        long left = steps - request.getCompareCount() - (long) depth * operations;
        for (int i = 0; i < operations && left >= 0; i++) {
            RequestOp operation = i < successes ? request.getSuccess(i) : request.getFailure(i - successes);
            if (operation.hasRequestTxn()) {
                left = stepsLeft(operation.getRequestTxn(), depth + 1, left);
            }
        }
        return left;
    }

    /** Whether a read-only transaction may be answered from local state. */
    static boolean isSerializable(TxnRequest request) {
        return request.getSuccessList().stream()
                        .allMatch(op -> op.getRequestRange().getSerializable())
                && request.getFailureList().stream()
                        .allMatch(op -> op.getRequestRange().getSerializable());
    }

    private static @Nullable EtcdError shape(TxnRequest request, int operationsLeft) {
        int operations =
                Math.max(request.getCompareCount(), Math.max(request.getSuccessCount(), request.getFailureCount()));
        if (operations > operationsLeft) {
            return EtcdError.TOO_MANY_OPERATIONS;
        }
        for (Compare compare : request.getCompareList()) {
            if (compare.getKey().isEmpty()) {
                return EtcdError.EMPTY_KEY;
            }
        }
        EtcdError error = operations(request.getSuccessList(), operationsLeft - operations);
        return error != null ? error : operations(request.getFailureList(), operationsLeft - operations);
    }

    private static @Nullable EtcdError operations(List<RequestOp> operations, int operationsLeft) {
        for (RequestOp operation : operations) {
            EtcdError error = switch (operation.getRequestCase()) {
                case REQUEST_RANGE -> range(operation.getRequestRange());
                case REQUEST_PUT -> put(operation.getRequestPut());
                case REQUEST_DELETE_RANGE -> deleteRange(operation.getRequestDeleteRange());
                case REQUEST_TXN -> shape(operation.getRequestTxn(), operationsLeft);
                case REQUEST_NOT_SET -> EtcdError.KEY_NOT_FOUND;
            };
            if (error != null) {
                return error;
            }
        }
        return null;
    }

    /**
     * The keys that one branch puts and the ranges that it deletes, including those of its nested transactions. A key
     * may be put only once and must not be deleted as well. Deletes may overlap.
     *
     * <p>Only one branch of a nested transaction is executed, so each branch is compared with the other operations, but
     * the two are not compared with each other. As in etcd, the deletes of a nested transaction are compared with the
     * puts of the level above and of later nested transactions, but not with those of earlier ones.
     */
    private static final class Writes {
        private final TreeSet<ByteString> puts = new TreeSet<>(KeyRange.KEY_ORDER);

        /** The deleted ranges from start to end, merged so that none overlap. */
        private final TreeMap<ByteString, ByteString> deletes = new TreeMap<>(KeyRange.KEY_ORDER);

        private @Nullable EtcdError error;

        static Writes of(List<RequestOp> branch) {
            Writes all = new Writes();
            for (RequestOp operation : branch) {
                if (operation.hasRequestDeleteRange()) {
                    all.delete(operation.getRequestDeleteRange());
                }
            }
            for (RequestOp operation : branch) {
                if (operation.hasRequestTxn()) {
                    TxnRequest nested = operation.getRequestTxn();
                    Writes success = of(nested.getSuccessList());
                    Writes failure = of(nested.getFailureList());
                    if (all.error == null) {
                        all.error = success.error != null ? success.error : failure.error;
                    }
                    all.merge(success, failure);
                }
            }
            for (RequestOp operation : branch) {
                if (operation.hasRequestPut()) {
                    ByteString key = operation.getRequestPut().getKey();
                    if (!all.puts.add(key) || all.isDeleted(key)) {
                        all.fail();
                    }
                }
            }
            return all;
        }

        /** As in etcd, a range end of one zero byte is taken literally here, so the range contains no key. */
        private void delete(DeleteRangeRequest request) {
            ByteString key = request.getKey();
            delete(
                    key,
                    request.getRangeEnd().isEmpty()
                            ? Objects.requireNonNull(KeyRange.single(key).end())
                            : request.getRangeEnd());
        }

        private void delete(ByteString start, ByteString end) {
            if (KeyRange.KEY_ORDER.compare(start, end) >= 0) {
                return;
            }
            ByteString from = isDeleted(start) ? deletes.floorKey(start) : start;
            ByteString to = isDeleted(end) ? deletes.floorEntry(end).getValue() : end;
            deletes.subMap(from, to).clear();
            deletes.put(from, to);
        }

        private void merge(Writes success, Writes failure) {
            for (Writes nested : List.of(success, failure)) {
                for (ByteString key : nested.puts) {
                    if (puts.contains(key) || isDeleted(key)) {
                        fail();
                    }
                }
            }
            puts.addAll(success.puts);
            puts.addAll(failure.puts);
            success.deletes.forEach(this::delete);
            failure.deletes.forEach(this::delete);
        }

        private boolean isDeleted(ByteString key) {
            Map.Entry<ByteString, ByteString> before = deletes.floorEntry(key);
            return before != null && KeyRange.KEY_ORDER.compare(key, before.getValue()) < 0;
        }

        private void fail() {
            if (error == null) {
                error = EtcdError.DUPLICATE_KEY;
            }
        }
    }
}
