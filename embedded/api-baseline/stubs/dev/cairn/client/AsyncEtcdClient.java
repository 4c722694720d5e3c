package dev.cairn.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

public interface AsyncEtcdClient {
    CompletableFuture<Optional<KeyValue>> get(String key);
    CompletableFuture<Page> get(Query query);
    default CompletableFuture<Long> put(String key, String value) { throw new Error(); }
    CompletableFuture<Long> put(Op.Put put);
    CompletableFuture<Long> delete(KeyRange keys);
    CompletableFuture<TxnResult> commit(Txn txn);
    CompletableFuture<Lease> lease();
    CompletableFuture<List<KeyValue>> scan(Query query);
    default CompletableFuture<Long> put(String key, byte[] value) { throw new Error(); }
    default CompletableFuture<Long> put(String key, String value, Lease lease) { throw new Error(); }
    default CompletableFuture<Long> put(String key, String value, Duration ttl) { throw new Error(); }
    CompletableFuture<Boolean> delete(String key);
    CompletableFuture<Void> compact(long revision);
    CompletableFuture<Watch<List<Event>>> watch(KeyRange keys, WatchOption... options);
    CompletableFuture<Optional<String>> leader(String election);

    <T> CompletableFuture<T> withLock(String name, Duration wait, Function<? super Lock, ? extends CompletionStage<T>> work);
    CompletableFuture<KeyCache> cache(String prefix);
    default CompletableFuture<Long> count(KeyRange keys) { throw new Error(); }
    CompletableFuture<Page> select(Selection selection);
    CompletableFuture<NestedTxn.Result> commitNested(NestedTxn txn);
    CompletableFuture<Watch<Changes>> changes(WatchQuery query);
    AsyncLeases leases();
    AsyncEtcdAdmin admin();
}
