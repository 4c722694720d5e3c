package dev.cairn.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The methods of {@link EtcdClient} that would block, as futures. They fail with {@link EtcdException}. Calls that are
 * in flight together have no order. Cancelling a future gives the call up, but does not undo a write. Thread-safe.
 *
 * <p>A lock, lease or watch may arrive after a {@code get} or a stage of its future has timed out. Unless a {@code
 * thenAccept} or another future still waits for it, or the caller returns within five seconds, it is given up before any
 * stage has seen it, and the future fails as {@code UNAVAILABLE}.
 */
public interface AsyncEtcdClient {
    /** See {@link EtcdClient#get(String)}. */
    CompletableFuture<Optional<KeyValue>> get(String key);

    /** See {@link EtcdClient#get(Query)}. */
    CompletableFuture<Page> get(Query query);

    /** See {@link EtcdClient#scan}. Reads all keys at once, up to a quarter of the memory budget. */
    CompletableFuture<List<KeyValue>> scan(Query query);

    /** See {@link EtcdClient#put(String, String)}. */
    default CompletableFuture<Long> put(String key, String value) {
        return put(Op.put(key, value));
    }

    /** See {@link EtcdClient#put(String, byte[])}. */
    default CompletableFuture<Long> put(String key, byte[] value) {
        return put(Op.put(key, value));
    }

    /** See {@link EtcdClient#put(String, String, Lease)}. */
    default CompletableFuture<Long> put(String key, String value, Lease lease) {
        return put(Op.put(key, value).with(lease));
    }

    /** See {@link EtcdClient#put(String, String, Duration)}. */
    default CompletableFuture<Long> put(String key, String value, Duration ttl) {
        return put(Op.put(key, value).expireAfter(ttl));
    }

    /** See {@link EtcdClient#put(Op.Put)}. */
    CompletableFuture<Long> put(Op.Put put);

    /** See {@link EtcdClient#delete(String)}. */
    CompletableFuture<Boolean> delete(String key);

    /** See {@link EtcdClient#delete(KeyRange)}. */
    CompletableFuture<Long> delete(KeyRange keys);

    /** See {@link EtcdClient#commit}. */
    CompletableFuture<TxnResult> commit(Txn txn);

    /** See {@link EtcdClient#compact}. */
    CompletableFuture<Void> compact(long revision);

    /** See {@link EtcdClient#watch(KeyRange, WatchOption...)}. */
    CompletableFuture<Watch<List<Event>>> watch(KeyRange keys, WatchOption... options);

    /** See {@link EtcdClient#lease}. */
    CompletableFuture<Lease> lease();

    /** See {@link EtcdClient#lock}. Cancelling this future, or its timeout, leaves the queue. */
    CompletableFuture<Lock> lock(String name);

    /** See {@link EtcdClient#tryLock}. */
    CompletableFuture<Optional<Lock>> tryLock(String name, Duration wait);

    /** See {@link EtcdClient#campaign}. Cancelling this future, or its timeout, ends the candidacy. */
    CompletableFuture<Leadership> campaign(String election, String value);

    /** See {@link EtcdClient#leader}. */
    CompletableFuture<Optional<String>> leader(String election);
}
