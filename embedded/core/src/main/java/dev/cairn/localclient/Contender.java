package dev.cairn.localclient;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdException;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Queues for a lock or an election, with the keys that {@code etcdctl} and the member's own services use: {@code name/}
 * and the lease in hexadecimal. The oldest key wins. Each contender watches only the key before its own.
 *
 * <p>Every step can be repeated, so the place in the queue outlasts an outage, and a contender whose lease does not
 * queues again. The services for locks give the place up at the first error instead.
 *
 * <p>Confined to the client thread, except for {@link #won}. Cancelling that future leaves the queue.
 */
final class Contender {
    /** Empty if the patience has run out. */
    final CompletableFuture<Optional<HeldLock>> won = new CompletableFuture<>();

    private final Caller caller;
    private final String name;
    private final String value;
    private final long giveUpNanos;
    private @Nullable RenewedLease lease;
    private @Nullable EventStream predecessor;
    private Future<?> patience = CompletableFuture.completedFuture(null);

    /** Begins at once. It gives up if it has to wait for another holder or for the cluster beyond this time. */
    Contender(Caller caller, String name, String value, Duration wait) {
        this.caller = caller;
        this.name = Objects.requireNonNull(name, "name");
        this.value = Objects.requireNonNull(value, "value");
        this.giveUpNanos = System.nanoTime() + Caller.nanosOf(wait);
        Connection connection = caller.connection();
        Runnable atEnd = () -> won.completeExceptionally(Connection.closedError());
        connection.atEnd(atEnd);
        won.whenComplete((lock, failure) -> connection.execute(() -> {
            connection.forget(atEnd);
            stopWaiting();
            if (lease != null && (failure != null || lock.isEmpty())) {
                lease.release();
            }
        }));
        connection.execute(this::begin);
    }

    /** The contenders of a name. */
    static Query queueOf(String name) {
        return Query.prefix(name + "/");
    }

    private void begin() {
        if (lease != null) {
            lease.release();
        }
        if (won.isDone()) {
            return;
        }
        Call<?, LeaseGrantResponse> grant = RenewedLease.grant(caller);
        grant.onClientThread(
                granted -> enter(RenewedLease.of(caller, grant, granted)), failure -> failed(failure, this::begin));
    }

    private void enter(RenewedLease own) {
        lease = own;
        if (won.isDone()) {
            own.release();
            return;
        }
        String key = name + "/" + Long.toString(own.id(), 16);
        Txn entry = Txn.when(Compare.absent(key))
                .then(Op.put(key, value).with(own), Op.get(Query.key(key)))
                .otherwise(Op.get(Query.key(key)));
        caller.repeatable(KVGrpc.getTxnMethod(), Messages.txn(entry))
                .onClientThread(
                        response -> {
                            Page found =
                                    Messages.result(entry, response).pages().get(0);
                            look(new HeldLock(
                                    caller,
                                    own,
                                    key,
                                    found.first().orElseThrow().createRevision()));
                        },
                        failure -> failed(failure, () -> enter(own)));
    }

    /** Reads the newest older key, provided that the contender's own one still exists. */
    private void look(HeldLock place) {
        if (won.isDone()) {
            return;
        }
        RangeRequest.Builder older = Messages.range(queueOf(name).keysOnly().limit(1)).toBuilder()
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.DESCEND)
                .setMaxCreateRevision(place.fencingToken() - 1);
        TxnRequest request = Messages.txn(Txn.when(place.held())).toBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestRange(older))
                .build();
        caller.repeatable(KVGrpc.getTxnMethod(), request)
                .onClientThread(response -> looked(place, response), failure -> failed(failure, () -> look(place)));
    }

    private void looked(HeldLock place, TxnResponse response) {
        if (won.isDone()) {
            return;
        }
        if (!response.getSucceeded() || !place.isHeld()) {
            begin();
            return;
        }
        RangeResponse older = response.getResponses(0).getResponseRange();
        if (older.getKvsCount() == 0) {
            place.watchKey();
            won.complete(Optional.of(place));
            return;
        }
        KeyRange key = KeyRange.of(older.getKvs(0).getKey().toByteArray(), new byte[0]);
        predecessor = new EventStream(caller, key, response.getHeader().getRevision(), false);
        patience = caller.connection().schedule(giveUpNanos - System.nanoTime(), () -> won.complete(Optional.empty()));
        Observation.firstChange(predecessor).whenComplete((changed, failure) -> {
            patience.cancel(false);
            if (failure == null) {
                look(place);
            } else {
                won.completeExceptionally(Errors.of(failure));
            }
        });
    }

    private void failed(EtcdException failure, Runnable again) {
        boolean patient = giveUpNanos - System.nanoTime() > 0;
        if (failure.reason() == EtcdException.Reason.LEASE_LOST) {
            begin();
        } else if (failure.reason() == EtcdException.Reason.UNAVAILABLE && patient) {
            again.run();
        } else {
            won.completeExceptionally(failure);
        }
    }

    private void stopWaiting() {
        patience.cancel(false);
        if (predecessor != null) {
            predecessor.close();
        }
    }

    /** Waits on the caller's thread. */
    Optional<HeldLock> await() throws InterruptedException {
        try {
            return won.get();
        } catch (InterruptedException e) {
            abandon();
            throw e;
        } catch (ExecutionException e) {
            throw Errors.rethrown(e);
        }
    }

    /** Leaves the queue, and releases a lock that was won too late for its caller. Thread-safe. */
    void abandon() {
        won.cancel(false);
        won.thenAccept(lock -> lock.ifPresent(HeldLock::release));
    }
}
