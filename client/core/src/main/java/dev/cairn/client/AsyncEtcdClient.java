package dev.cairn.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The methods of {@link EtcdClient} that would block, as futures. They fail with {@link EtcdException}. Calls that are
 * in flight together have no order. Cancelling a future gives the call up, but does not undo a write. Thread-safe.
 *
 * <p>A caller who waits for a lock, lease or watch also gives the call up by a timeout of {@code get} or of any stage,
 * unless a {@code thenAccept} or another future still waits for it. The call is made again if the caller returns to the
 * future.
 */
public interface AsyncEtcdClient {
    /** See {@link EtcdClient#get(String)}. */
    CompletableFuture<Optional<KeyValue>> get(String key);

    /** See {@link EtcdClient#get(Query)}. */
    CompletableFuture<Page> get(Query query);

    /** See {@link EtcdClient#count}. */
    default CompletableFuture<Long> count(KeyRange keys) {
        return get(Query.of(keys).keysOnly().limit(1)).thenApply(Page::count);
    }

    /** See {@link EtcdClient#select}. */
    CompletableFuture<Page> select(Selection selection);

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

    /** See {@link EtcdClient#commitNested}. */
    CompletableFuture<NestedTxn.Result> commitNested(NestedTxn txn);

    /** See {@link EtcdClient#compact}. */
    CompletableFuture<Void> compact(long revision);

    /** See {@link EtcdClient#watch(KeyRange, WatchOption...)}. */
    CompletableFuture<Watch<List<Event>>> watch(KeyRange keys, WatchOption... options);

    /** See {@link EtcdClient#changes}. */
    CompletableFuture<Watch<Changes>> changes(WatchQuery query);

    /** See {@link EtcdClient#cache}. */
    CompletableFuture<KeyCache> cache(String prefix);

    /** See {@link EtcdClient#lease}. */
    CompletableFuture<Lease> lease();

    /**
     * Takes the lock, starts the work, and releases the lock when the work's stage completes. The result never carries
     * the lock, so nothing that its caller does can leak it. Cancelling the result, or its timeout, leaves the queue;
     * work that has begun keeps the lock until it ends.
     *
     * <p>The result fails with a {@link java.util.concurrent.TimeoutException} if others have had the lock for the
     * whole wait, and as {@code LEASE_LOST} as soon as the lock is lost.
     */
    <T> CompletableFuture<T> withLock(
            String name, Duration wait, Function<? super Lock, ? extends CompletionStage<T>> work);

    /** See {@link EtcdClient#leader}. */
    CompletableFuture<Optional<String>> leader(String election);

    /** See {@link EtcdClient#leases}. */
    AsyncLeases leases();

    /** See {@link EtcdClient#admin}. */
    AsyncEtcdAdmin admin();
}
