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
import dev.cairn.clientcore.leases.NonBlockingLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The client whose methods do not block. Immutable. */
record AsyncClient(ClientOperations caller) implements AsyncEtcdClient {
    @Override
    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return caller.request(caller.range(Query.key(key)).map(Page::first)).async();
    }

    @Override
    public CompletableFuture<Page> get(Query query) {
        return caller.get(query).async();
    }

    @Override
    public CompletableFuture<Long> count(KeyRange keys) {
        return caller.count(keys).async();
    }

    @Override
    public CompletableFuture<Page> select(Selection selection) {
        return caller.select(selection).async();
    }

    @Override
    public CompletableFuture<List<KeyValue>> scan(Query query) {
        return caller.request(caller.range(query.limit(Integer.MAX_VALUE)).map(Page::keyValues))
                .async();
    }

    @Override
    public CompletableFuture<Long> put(Op.Put put) {
        return caller.put(put).async();
    }

    @Override
    public CompletableFuture<Boolean> delete(String key) {
        return caller.request(caller.delete(KeyRange.key(key)).map(deleted -> deleted > 0))
                .async();
    }

    @Override
    public CompletableFuture<Long> delete(KeyRange keys) {
        return caller.request(caller.delete(keys)).async();
    }

    @Override
    public CompletableFuture<TxnResult> commit(Txn txn) {
        return caller.commit(txn).async();
    }

    @Override
    public CompletableFuture<NestedTxn.Result> commitNested(NestedTxn txn) {
        return caller.commitNested(txn).async();
    }

    @Override
    public CompletableFuture<Void> compact(long revision) {
        return caller.compact(revision).async();
    }

    @Override
    public CompletableFuture<Watch<List<Event>>> watch(KeyRange keys, WatchOption... options) {
        List<WatchOption> chosen = List.of(options);
        return Handover.start(() -> caller.watch(keys, chosen));
    }

    @Override
    public CompletableFuture<Watch<Changes>> changes(WatchQuery query) {
        return Handover.start(() -> caller.changes(query));
    }

    @Override
    public CompletableFuture<KeyCache> cache(String prefix) {
        return Handover.start(() -> caller.cache(prefix));
    }

    @Override
    public CompletableFuture<Lease> lease() {
        return Handover.start(caller::lease);
    }

    @Override
    public <T> CompletableFuture<T> withLock(
            String name, Duration wait, Function<? super Lock, ? extends CompletionStage<T>> work) {
        return LockScope.start(caller, name, wait, work);
    }

    @Override
    public CompletableFuture<Optional<String>> leader(String election) {
        return caller.leader(election).async();
    }

    @Override
    public AsyncLeases leases() {
        return new NonBlockingLeases(new EngineCalls(caller));
    }

    @Override
    public AsyncEtcdAdmin admin() {
        return new NonBlockingAdmin(new EngineCalls(caller));
    }
}
