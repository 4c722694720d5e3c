package dev.cairn.client;

import java.util.concurrent.CompletableFuture;
import java.util.Optional;

public interface AsyncEtcdClient {
    CompletableFuture<Optional<KeyValue>> get(String key);
    CompletableFuture<Page> get(Query query);
    default CompletableFuture<Long> put(String key, String value) { throw new Error(); }
    CompletableFuture<Long> put(Op.Put put);
    CompletableFuture<Long> delete(KeyRange keys);
    CompletableFuture<TxnResult> commit(Txn txn);
    CompletableFuture<Lease> lease();
    CompletableFuture<Lock> lock(String name);
    CompletableFuture<Leadership> campaign(String election, String value);
}
