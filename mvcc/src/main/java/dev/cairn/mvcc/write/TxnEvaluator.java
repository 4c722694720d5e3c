package dev.cairn.mvcc.write;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.KvException.Reason;
import dev.cairn.mvcc.LeaseAttachments;
import dev.cairn.mvcc.Revision;
import dev.cairn.mvcc.StoreMeter;
import dev.cairn.mvcc.accounting.Accounting;
import dev.cairn.mvcc.accounting.QuotaCheck;
import dev.cairn.mvcc.format.KeyState;
import dev.cairn.mvcc.format.KeyValues;
import dev.cairn.mvcc.range.PostponedRanges;
import dev.cairn.mvcc.range.RangeQuery;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.mvcc.range.ResponseRetention;
import dev.cairn.mvcc.range.ShortReads;
import dev.cairn.mvcc.view.RangeCursor;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.mvcc.view.StoreState;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates one transaction in three passes, so that a transaction that fails does so before it has written anything.
 *
 * <ol>
 *   <li>Compares: select the branch of the transaction and of all nested ones. They all see the state before the
 *       transaction.
 *   <li>Checks: validate every put and range of the selected branches, in order. For a put, the lease is checked first,
 *       then {@code ignore_value} and {@code ignore_lease}.
 *   <li>Operations, in order. Each sees the effects of the previous ones. In a transaction that writes, a long range is
 *       only noted, so that it delays no other write ({@link PostponedRanges}).
 * </ol>
 *
 * <p>An operation without a request results in KEY_NOT_FOUND, as in etcd. Confined to the thread of the call. The
 * recursion depth equals the nesting depth of the transaction, which the wire format limits.
 */
public final class TxnEvaluator {
    private final StoreState state;
    private final Accounting accounting;
    private final StoreMeter meter;
    private final LeaseAttachments leases;
    private final @Nullable ReadView readOnly;
    private final long current;
    private final @Nullable WriteScope scope;
    private final ResponseRetention retention;

    // The selected branch of each transaction in the request, nested ones included, in the order in which the
    // transactions start.
    private final Queue<Boolean> branches = new ArrayDeque<>();

    /** The number of operations in the current group, see {@link StoreMeter#onTxn}. */
    private int metered;

    /** The puts and deletions of the selected branches that have not been executed yet. */
    private int writesLeft;

    private TxnEvaluator(
            StoreState state,
            Accounting accounting,
            StoreMeter meter,
            LeaseAttachments leases,
            @Nullable ReadView readOnly,
            long current,
            @Nullable WriteScope scope,
            ResponseRetention retention) {
        this.state = state;
        this.accounting = accounting;
        this.meter = meter;
        this.leases = leases;
        this.readOnly = readOnly;
        this.current = current;
        this.scope = scope;
        this.retention = retention;
    }

    /** Evaluates a transaction that may write. Called on the apply loop. */
    public static TxnResponse write(
            TxnRequest request,
            StoreState state,
            Accounting accounting,
            StoreMeter meter,
            LeaseAttachments leases,
            WriteScope scope,
            ResponseRetention retention)
            throws KvException {
        return new TxnEvaluator(state, accounting, meter, leases, null, state.current(), scope, retention)
                .evaluate(request);
    }

    /** Evaluates compares and ranges at the given revision. */
    public static TxnResponse read(
            TxnRequest request,
            StoreState state,
            Accounting accounting,
            StoreMeter meter,
            LeaseAttachments leases,
            ReadView view,
            long current,
            ResponseRetention retention)
            throws KvException {
        return new TxnEvaluator(state, accounting, meter, leases, view, current, null, retention).evaluate(request);
    }

    private TxnResponse evaluate(TxnRequest request) throws KvException {
        chooseBranches(request);
        List<RequestOp> taken = new ArrayList<>();
        collect(request, new ArrayDeque<>(branches), taken);
        for (RequestOp op : taken) {
            if (op.getRequestCase() == RequestOp.RequestCase.REQUEST_NOT_SET) {
                throw new KvException(Reason.KEY_NOT_FOUND);
            }
            if (op.hasRequestPut()) {
                checkLease(op.getRequestPut(), leases);
                checkKept(op.getRequestPut(), view());
            }
            if (op.hasRequestRange()) {
                checkRange(op.getRequestRange());
            } else {
                writesLeft++;
            }
        }
        if (scope != null) {
            QuotaCheck.ofOperations(accounting.quotas(), view(), taken);
            // etcd evaluates compares and operations in separate backend transactions, so they are counted separately.
            meterTxn();
        }
        TxnResponse.Builder response = execute(request);
        meterTxn();
        return response.setHeader(WriteScope.header(revision())).build();
    }

    private void meterTxn() {
        if (metered > 1) {
            meter.onTxn();
        }
        metered = 0;
    }

    private void chooseBranches(TxnRequest request) {
        boolean succeeded = true;
        for (Compare compare : request.getCompareList()) {
            if (!holds(compare)) {
                succeeded = false;
                break;
            }
        }
        branches.add(succeeded);
        for (RequestOp op : branch(request, succeeded)) {
            if (op.hasRequestTxn()) {
                chooseBranches(op.getRequestTxn());
            }
        }
    }

    private static List<RequestOp> branch(TxnRequest request, boolean succeeded) {
        return succeeded ? request.getSuccessList() : request.getFailureList();
    }

    private static void collect(TxnRequest request, Queue<Boolean> taken, List<RequestOp> into) {
        for (RequestOp op : branch(request, taken.remove())) {
            if (op.hasRequestTxn()) {
                collect(op.getRequestTxn(), taken, into);
            } else {
                into.add(op);
            }
        }
    }

    // Compares.

    private boolean holds(Compare compare) {
        meter.onRange();
        metered++;
        boolean oneKey = compare.getRangeEnd().isEmpty() && !compare.getKey().isEmpty();
        if (oneKey && compare.getTarget() != Compare.CompareTarget.VALUE) {
            // A guarded update needs one lookup by hash. A cursor would search five sorted tables.
            KeyState newest = scope != null ? scope.newest(compare.getKey()) : view().newest(compare.getKey());
            if (newest == null || newest.revision().main() <= current) {
                return holds(compare, newest == null || newest.tombstone() ? 0 : numberOf(compare, newest));
            }
        }
        KeyRange range = KeyRange.of(compare.getKey(), compare.getRangeEnd());
        RangeCursor cursor = view().range(range, current);
        if (!cursor.next()) {
            // A missing value is neither equal nor unequal to any other.
            return compare.getTarget() != Compare.CompareTarget.VALUE && holds(compare, 0);
        }
        do {
            if (!holds(compare, cursor)) {
                return false;
            }
        } while (cursor.next());
        return true;
    }

    private static long numberOf(Compare compare, KeyState key) {
        return switch (compare.getTarget()) {
            case CREATE -> key.create();
            case MOD -> key.revision().main();
            case VERSION -> key.version();
            case LEASE -> key.lease();
            case VALUE, UNRECOGNIZED -> 0;
        };
    }

    private static boolean holds(Compare compare, RangeCursor key) {
        return switch (compare.getTarget()) {
            case VALUE -> isExpected(compare, valueOrder(compare, key));
            case CREATE -> holds(compare, key.create());
            case MOD -> holds(compare, key.mod());
            case VERSION -> holds(compare, key.versionNumber());
            case LEASE -> holds(compare, key.lease());
            case UNRECOGNIZED -> holds(compare, 0);
        };
    }

    /** The order of the key's value and the operand. For a test of equality, only whether it is 0 has a meaning. */
    private static int valueOrder(Compare compare, RangeCursor key) {
        boolean ordered = compare.getResult() == Compare.CompareResult.GREATER
                || compare.getResult() == Compare.CompareResult.LESS;
        if (!ordered && key.valueBytes(key.key()) != compare.getValue().size()) {
            return 1;
        }
        ByteString value = UnsafeByteOperations.unsafeWrap(KeyValues.valueOf(key.keyValueBuffer()));
        return KeyRange.KEY_ORDER.compare(value, compare.getValue());
    }

    /** @param number the key's revision, version or lease; 0 if the key does not exist */
    private static boolean holds(Compare compare, long number) {
        // As in etcd: an unknown target compares as equal, and an unknown result is always true.
        long operand = switch (compare.getTarget()) {
            case CREATE -> compare.getCreateRevision();
            case MOD -> compare.getModRevision();
            case VERSION -> compare.getVersion();
            case LEASE -> compare.getLease();
            case VALUE, UNRECOGNIZED -> number;
        };
        return isExpected(compare, Long.compare(number, operand));
    }

    private static boolean isExpected(Compare compare, int order) {
        return switch (compare.getResult()) {
            case EQUAL -> order == 0;
            case NOT_EQUAL -> order != 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case UNRECOGNIZED -> true;
        };
    }

    // Checks.

    /** Checks that the key exists if the put keeps its old value or lease. */
    public static void checkKept(PutRequest put, ReadView view) throws KvException {
        if (put.getIgnoreValue() || put.getIgnoreLease()) {
            KeyState old = view.newest(put.getKey());
            if (old == null || old.tombstone()) {
                throw new KvException(Reason.KEY_NOT_FOUND);
            }
        }
    }

    public static void checkLease(PutRequest put, LeaseAttachments leases) throws KvException {
        if (put.getLease() != 0 && !leases.exists(put.getLease())) {
            throw new KvException(Reason.LEASE_NOT_FOUND);
        }
    }

    private void checkRange(RangeRequest range) throws KvException {
        if (range.getRevision() != 0) {
            state.checkReadable(range.getRevision(), current);
        }
    }

    // Operations.

    private TxnResponse.Builder execute(TxnRequest request) throws KvException {
        boolean succeeded = branches.remove();
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
        for (RequestOp op : branch(request, succeeded)) {
            response.addResponses(execute(op));
        }
        return response;
    }

    private ResponseOp execute(RequestOp op) throws KvException {
        ResponseOp.Builder response = ResponseOp.newBuilder();
        switch (op.getRequestCase()) {
            case REQUEST_RANGE -> response.setResponseRange(range(op.getRequestRange()));
            case REQUEST_PUT -> {
                metered += meterPut(meter, op.getRequestPut());
                writesLeft--;
                response.setResponsePut(writer().put(op.getRequestPut()));
            }
            case REQUEST_DELETE_RANGE -> {
                metered += meterDelete(meter, op.getRequestDeleteRange());
                writesLeft--;
                response.setResponseDeleteRange(writer().deleteRange(op.getRequestDeleteRange()));
            }
            case REQUEST_TXN ->
                response.setResponseTxn(execute(op.getRequestTxn()).setHeader(ResponseHeader.getDefaultInstance()));
            case REQUEST_NOT_SET -> throw new IllegalArgumentException("request of an operation is not set");
        }
        return response.build();
    }

    /** Counts a put and the read that it requires. Returns the number of operations counted. */
    public static int meterPut(StoreMeter meter, PutRequest put) {
        meter.onPut((long) put.getKey().size() + put.getValue().size());
        if (put.getPrevKv() || put.getIgnoreValue() || put.getIgnoreLease()) {
            meter.onRange();
            return 2;
        }
        return 1;
    }

    /** Counts a deletion and the read that it requires. Returns the number of operations counted. */
    public static int meterDelete(StoreMeter meter, DeleteRangeRequest delete) {
        meter.onDelete();
        if (delete.getPrevKv()) {
            meter.onRange();
            return 2;
        }
        return 1;
    }

    private RangeResponse range(RangeRequest request) throws KvException {
        meter.onRange();
        metered++;
        if (!retention.isNeeded()) {
            return RangeResponse.getDefaultInstance();
        }
        accounting.reads().record(request.getKey());
        long main = request.getRevision() > 0 ? request.getRevision() : revision();
        try {
            PostponedRanges later = scope == null || ShortReads.isShort(view(), request) ? null : retention.postponed();
            if (later != null) {
                boolean seesAll = request.getRevision() > 0 || writesLeft == 0;
                return later.add(request, main, seesAll ? Revision.after(main) : writer().nextRevision(), revision());
            }
            RangeResult result = new RangeQuery(request).evaluate(view(), main, revision(), retention);
            RangeResponse response = result.toResponse();
            retention.assign(response, result.deferred());
            return response;
        } catch (KvException e) {
            if (scope == null) {
                throw e;
            }
            // All other reasons for a refusal were checked before the first write. This one can only be that the
            // response is too large.
            retention.abandon();
            return RangeResponse.getDefaultInstance();
        }
    }

    /** The current view. In a transaction that writes, it may change after each write. */
    private ReadView view() {
        return scope != null ? scope.view() : Objects.requireNonNull(readOnly);
    }

    private WriteScope writer() {
        if (scope == null) {
            throw new IllegalArgumentException("write in a read-only transaction");
        }
        return scope;
    }

    private long revision() {
        return scope == null ? current : scope.revision();
    }
}
