package dev.cairn.clientcore;

import dev.cairn.client.AsyncEtcdAdmin;
import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.AsyncLeases;
import dev.cairn.client.Changes;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.NestedTxn;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Selection;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.Watch;
import dev.cairn.client.WatchOption;
import dev.cairn.client.WatchQuery;
import dev.cairn.clientcore.admin.NonBlockingAdmin;
import dev.cairn.clientcore.engine.Calls;
import dev.cairn.clientcore.engine.Handover;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.lease.NonBlockingLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The client whose methods do not block. Immutable. */
record AsyncClient(ClientOperations operations) implements AsyncEtcdClient {
    @Override
    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return operations
                .request(EtcdCalls.range(operations.caller(), Query.key(key)).map(Page::first))
                .async();
    }

    @Override
    public CompletableFuture<Page> get(Query query) {
        return operations.get(query).async();
    }

    @Override
    public CompletableFuture<Long> count(KeyRange keys) {
        return operations.count(keys).async();
    }

    @Override
    public CompletableFuture<Page> select(Selection selection) {
        return operations.select(selection).async();
    }

    @Override
    public CompletableFuture<List<KeyValue>> scan(Query query) {
        return operations
                .request(EtcdCalls.range(operations.caller(), query.limit(Integer.MAX_VALUE))
                        .map(Page::keyValues))
                .async();
    }

    @Override
    public CompletableFuture<Long> put(Op.Put put) {
        return operations.put(put).async();
    }

    @Override
    public CompletableFuture<Boolean> delete(String key) {
        return operations
                .request(operations.delete(KeyRange.key(key)).map(deleted -> deleted > 0))
                .async();
    }

    @Override
    public CompletableFuture<Long> delete(KeyRange keys) {
        return operations.request(operations.delete(keys)).async();
    }

    @Override
    public CompletableFuture<TxnResult> commit(Txn txn) {
        return operations.commit(txn).async();
    }

    @Override
    public CompletableFuture<NestedTxn.Result> commitNested(NestedTxn txn) {
        return operations.commitNested(txn).async();
    }

    @Override
    public CompletableFuture<Void> compact(long revision) {
        return operations.compact(revision).async();
    }

    @Override
    public CompletableFuture<Watch<List<Event>>> watch(KeyRange keys, WatchOption... options) {
        List<WatchOption> chosen = List.of(options);
        return Handover.start(() -> operations.watch(keys, chosen));
    }

    @Override
    public CompletableFuture<Watch<Changes>> changes(WatchQuery query) {
        return Handover.start(() -> operations.changes(query));
    }

    @Override
    public CompletableFuture<KeyCache> cache(String prefix) {
        return Handover.start(() -> operations.cache(prefix));
    }

    @Override
    public CompletableFuture<Lease> lease() {
        return Handover.start(operations::lease);
    }

    @Override
    public <T> CompletableFuture<T> withLock(
            String name, Duration wait, Function<? super Lock, ? extends CompletionStage<T>> work) {
        return LockScope.start(operations, name, wait, work);
    }

    @Override
    public CompletableFuture<Optional<String>> leader(String election) {
        return operations.leader(election).async();
    }

    @Override
    public AsyncLeases leases() {
        return new NonBlockingLeases(new Calls(operations.caller()));
    }

    @Override
    public AsyncEtcdAdmin admin() {
        return new NonBlockingAdmin(new Calls(operations.caller()));
    }
}
