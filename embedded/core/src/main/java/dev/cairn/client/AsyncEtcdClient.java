package dev.cairn.client;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The methods of {@link EtcdClient} that would block, as futures. They fail with {@link EtcdException}. Calls that are
 * in flight together have no order. Cancelling a future gives the call up, but does not undo a write. Thread-safe.
 */
public interface AsyncEtcdClient {
    /** See {@link EtcdClient#get(String)}. */
    CompletableFuture<Optional<KeyValue>> get(String key);

    /** See {@link EtcdClient#get(Query)}. */
    CompletableFuture<Page> get(Query query);

    /** See {@link EtcdClient#put(String, String)}. */
    default CompletableFuture<Long> put(String key, String value) {
        return put(Op.put(key, value));
    }

    /** See {@link EtcdClient#put(Op.Put)}. */
    CompletableFuture<Long> put(Op.Put put);

    /** See {@link EtcdClient#delete(KeyRange)}. */
    CompletableFuture<Long> delete(KeyRange keys);

    /** See {@link EtcdClient#commit}. */
    CompletableFuture<TxnResult> commit(Txn txn);

    /** See {@link EtcdClient#lease}. */
    CompletableFuture<Lease> lease();

    /** See {@link EtcdClient#lock}. Cancelling this future, or its timeout, leaves the queue. */
    CompletableFuture<Lock> lock(String name);

    /** See {@link EtcdClient#campaign}. Cancelling this future, or its timeout, ends the candidacy. */
    CompletableFuture<Leadership> campaign(String election, String value);
}
