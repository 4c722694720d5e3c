package dev.cairn.localclient;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Leadership;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The client whose methods do not block. Immutable. */
record LocalAsyncClient(Caller caller) implements AsyncEtcdClient {
    @Override
    public CompletableFuture<Optional<KeyValue>> get(String key) {
        Query query = Query.key(key);
        return caller.range(query)
                .async(response -> Messages.page(query, response).first());
    }

    @Override
    public CompletableFuture<Page> get(Query query) {
        return caller.range(query).async(response -> Messages.page(query, response));
    }

    @Override
    public CompletableFuture<Long> put(Op.Put put) {
        return caller.put(put).async(response -> response.getHeader().getRevision());
    }

    @Override
    public CompletableFuture<Long> delete(KeyRange keys) {
        return caller.delete(keys).async(DeleteRangeResponse::getDeleted);
    }

    @Override
    public CompletableFuture<TxnResult> commit(Txn txn) {
        return caller.txn(txn).async(response -> Messages.result(txn, response));
    }

    @Override
    public CompletableFuture<Lease> lease() {
        CompletableFuture<Lease> result = new CompletableFuture<>();
        Call<?, LeaseGrantResponse> grant = RenewedLease.grant(caller);
        grant.async(granted -> RenewedLease.of(caller, grant, granted)).whenComplete((lease, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (!result.complete(lease)) {
                lease.release();
            }
        });
        return result;
    }

    @Override
    public CompletableFuture<Lock> lock(String name) {
        return contend(name, "", Lock.class);
    }

    @Override
    public CompletableFuture<Leadership> campaign(String election, String value) {
        return contend(election, value, Leadership.class);
    }

    private <T> CompletableFuture<T> contend(String name, String value, Class<T> type) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Contender contender = new Contender(caller, name, value, LocalClient.FOREVER);
        contender.won.whenComplete((lock, failure) -> caller.connection().notifyListener(() -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else if (!result.complete(type.cast(lock.orElseThrow()))) {
                contender.abandon();
            }
        }));
        // A lock that has reached the caller belongs to it.
        result.whenComplete((lock, failure) -> contender.won.cancel(false));
        return result;
    }
}
