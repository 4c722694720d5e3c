package dev.cairn.clientcore.lock;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientThread;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.Contenders;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.lease.RenewedLease;
import dev.cairn.clientcore.watch.ResumingWatch;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Queues for a lock or an election, with the keys that {@code etcdctl} and the member's own services use: {@code name/}
 * and the lease in hexadecimal. The oldest key wins. Each contender watches only the key before its own.
 *
 * <p>Every step can be repeated, so the place in the queue outlasts an outage, and a contender whose lease does not
 * queues again. The services for locks give the place up at the first error instead.
 *
 * <p>The result is empty if the wait ends behind another contender.
 */
public final class LockAcquisition extends AsyncOperation<Optional<HeldLock>> implements Contenders.Contender {
    /**
     * Even a free lock takes a grant, a write and a read. Each of these requests gets this time, or a very short wait
     * could never win.
     */
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ClientContext caller;
    private final String name;
    private final String value;
    private final long createdNanos;
    private final long waitNanos;
    private final ClientThread.Timer patience;
    private @Nullable RenewedLease lease;
    private boolean behindOthers;
    private boolean won;

    public LockAcquisition(ClientContext caller, String name, String value, Duration wait) {
        this.caller = caller;
        this.createdNanos = caller.connection().thread.now();
        this.name = Objects.requireNonNull(name, "name");
        this.value = Objects.requireNonNull(value, "value");
        this.waitNanos = ClientTime.nanosOf(wait);
        this.patience = caller.connection().thread.newTimer(this::timeOut);
    }

    /** Returns the query for the keys of the contenders for a name. */
    public static Query queueOf(String name) {
        return Query.prefix(name + "/");
    }

    public static Optional<String> leaderIn(Page oldest) {
        return oldest.first().map(KeyValue::value);
    }

    public static Optional<String> leaderAmong(KeyCache.View queue) {
        return queue.keyValues().values().stream()
                .min(Comparator.comparingLong(KeyValue::createRevision))
                .map(KeyValue::value);
    }

    @Override
    protected void begin() {
        if (caller.connection().contenders.add(name, this)) {
            allowSteps(1);
            queue();
        } else {
            waitBehindOthers();
        }
    }

    private void allowSteps(int steps) {
        if (!behindOthers) {
            long timeoutNanos = ClientTime.nanosOf(caller.timeout());
            endAfter(waitNanos == 0 ? timeoutNanos : Math.max(waitNanos, Math.min(timeoutNanos, steps * STEP_NANOS)));
        }
    }

    private void waitBehindOthers() {
        behindOthers = true;
        endAfter(waitNanos);
    }

    private void endAfter(long nanos) {
        patience.setAt(createdNanos + nanos);
    }

    @Override
    public void queue() {
        leave();
        run(RenewedLease.grant(caller), this::enter, this::fail);
    }

    private void enter(RenewedLease own) {
        lease = caller.own(own);
        allowSteps(2);
        String key = name + "/" + Long.toString(own.id(), 16);
        Txn entry = Txn.when(Compare.absent(key))
                .then(Op.put(key, value).with(own), Op.get(Query.key(key)))
                .otherwise(Op.get(Query.key(key)));
        TxnRequest.Builder request = ApiMessages.txn(entry).toBuilder();
        if (caller.connection().thread.now() - createdNanos >= waitNanos) {
            // A contender that will not wait enters only an empty queue. Otherwise such contenders would give up behind
            // each other, while nobody has the lock.
            KeyRange queue = queueOf(name).keys();
            request.getCompareBuilder(0)
                    .setKey(ApiMessages.wrap(queue.start()))
                    .setRangeEnd(ApiMessages.wrap(queue.end()));
        }
        AsyncOperation<Optional<KeyValue>> entering = Call.repeatable(caller, KVGrpc.getTxnMethod(), request.build())
                .map(response ->
                        ApiMessages.result(entry, response).pages().getFirst().first());
        run(
                entering,
                entered -> entered.ifPresentOrElse(
                        found -> readPredecessor(new HeldLock(caller, own, key, found.createRevision())),
                        () -> succeed(Optional.empty())),
                this::failed);
    }

    /** Reads the newest older key, provided that the contender's own key still exists. */
    private void readPredecessor(HeldLock place) {
        allowSteps(3);
        RangeRequest.Builder older = ApiMessages.range(queueOf(name).keysOnly().limit(1)).toBuilder()
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setMaxCreateRevision(place.fencingToken() - 1);
        TxnRequest request = ApiMessages.txn(Txn.when(place.held())).toBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(older))
                .build();
        run(
                Call.repeatable(caller, KVGrpc.getTxnMethod(), request),
                response -> winOrWait(place, response),
                this::failed);
    }

    private void winOrWait(HeldLock place, TxnResponse response) {
        if (!response.getSucceeded() || !place.isHeld()) {
            queue();
            return;
        }
        RangeResponse older = response.getResponses(0).getResponseRange();
        if (older.getKvsCount() == 0) {
            place.watchKey();
            won = true;
            succeed(Optional.of(place));
            return;
        }
        waitBehindOthers();
        KeyRange key = KeyRange.of(older.getKvs(0).getKey().toByteArray(), new byte[0]);
        run(
                ResumingWatch.firstChange(caller, key, response.getHeader().getRevision()),
                changed -> readPredecessor(place),
                this::fail);
    }

    private void failed(EtcdException failure) {
        if (failure.reason() == Reason.LEASE_LOST) {
            queue();
        } else {
            fail(failure);
        }
    }

    private void timeOut() {
        if (behindOthers) {
            succeed(Optional.empty());
        } else {
            fail(unfinished(Reason.UNAVAILABLE, "timed out while queueing for " + name));
        }
    }

    /** Gives up the place in the queue, also if it is the first. */
    public void leave() {
        if (lease != null) {
            lease.abort();
        }
    }

    @Override
    protected void cleanUp() {
        caller.connection().contenders.remove(name, this);
        patience.cancel();
        if (!won) {
            leave();
        }
    }
}
