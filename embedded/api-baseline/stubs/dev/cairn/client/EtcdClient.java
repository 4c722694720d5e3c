package dev.cairn.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

public interface EtcdClient extends AutoCloseable {
    default Optional<KeyValue> get(String key) { throw new Error(); }
    Page get(Query query);
    Stream<KeyValue> scan(Query query);
    default long put(String key, String value) { throw new Error(); }
    default long put(String key, byte[] value) { throw new Error(); }
    default long put(String key, String value, Lease lease) { throw new Error(); }
    long put(Op.Put put);
    default boolean delete(String key) { throw new Error(); }
    long delete(KeyRange keys);
    TxnResult commit(Txn txn);
    void compact(long revision);
    Watch<List<Event>> watch(KeyRange keys, WatchOption... options);
    Watch<List<Event>> watch(KeyRange keys, long afterRevision, WatchOption... options);
    Watch<Page> observe(Query query);
    Lease lease();
    Lock lock(String name) throws InterruptedException;
    Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException;
    Leadership campaign(String election, String value) throws InterruptedException;
    Optional<String> leader(String election);
    Watch<Optional<String>> observeLeader(String election);
    AsyncEtcdClient async();
    EtcdClient as(String user, String password);
    EtcdClient withTimeout(Duration timeout);
    EtcdClient withSessionTtl(Duration ttl);
    default long put(String key, String value, Duration ttl) { throw new Error(); }
    Candidacy elect(String election, String value, Consumer<? super Leadership> onElected, Runnable onDeposed);
    void addQuorumListener(Consumer<Boolean> listener);
    void removeQuorumListener(Consumer<Boolean> listener);

    <T, E extends Exception> T withLock(String name, Duration wait, LockedWork<T, E> work) throws E, InterruptedException, TimeoutException;
    KeptKey keep(String key, String value);
    KeyCache cache(String prefix);
    default void close() { throw new Error(); }
    static EtcdClient connect(String... endpoints) { throw new Error(); }
    static EtcdClientBuilder builder() { throw new Error(); }
    default long count(KeyRange keys) { throw new Error(); }
    Page select(Selection selection);
    NestedTxn.Result commitNested(NestedTxn txn);
    Watch<Changes> changes(WatchQuery query);
    Leases leases();
    default <E extends Exception> void runWithLock(String name, Duration wait, LockedAction<E> action) throws E, InterruptedException, TimeoutException { throw new Error(); }
    EtcdAdmin admin();
    ClientStatistics statistics();
    EtcdClient withExecutor(Executor executor);
    default KeyValue update(String key, Function<Optional<String>, String> change) { throw new Error(); }
    KeyValue updateBytes(String key, Function<Optional<byte[]>, byte[]> change);
    default Optional<KeyValue> compute(String key, Function<Optional<String>, Optional<String>> change) { throw new Error(); }
    Optional<KeyValue> computeBytes(String key, Function<Optional<byte[]>, Optional<byte[]>> change);
    EtcdClient as(Supplier<Credentials> credentials);
}
