package dev.cairn.client;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keys, watches, leases, locks and elections of an etcd cluster. {@link #connect} reaches one over the network, and a
 * member in this JVM has a client of its own. Permissions, quotas and the audit apply to both. Thread-safe.
 *
 * <p>Methods throw {@link EtcdException}. Within the {@linkplain #withTimeout timeout}, they repeat what is safe to
 * repeat: reads, and writes that were refused, for example during an election. An interrupt ends a call as the timeout
 * does, and stays pending. A thread that is interrupted already sends nothing.
 *
 * <p>Listeners and the stages of futures run on a pool of the client, never on the member's threads. They may block
 * and may use the client. Each future belongs to its caller, who may cancel it or give it a timeout.
 */
public interface EtcdClient extends AutoCloseable {
    /**
     * Returns a client of a remote cluster of etcd 3.5 or later, or of Cairn. It connects in the background, so the
     * cluster need not run yet.
     *
     * @param endpoints see {@link EtcdClientBuilder#endpoints(String...)}
     */
    static EtcdClient connect(String... endpoints) {
        return builder().endpoints(endpoints).connect();
    }

    /** Returns a builder for a client of a remote cluster with TLS, a user or other settings. */
    static EtcdClientBuilder builder() {
        return new EtcdClientBuilder();
    }

    /** Reads the latest value. */
    default Optional<KeyValue> get(String key) {
        return get(Query.key(key)).first();
    }

    /**
     * Reads the keys of the query at one revision: all of them, or one page if it has a limit.
     *
     * <p>If all keys do not fit into a quarter of the memory budget or into the timeout, the result is {@linkplain
     * Page#isPartial partial}: {@link Page#keyValues} and {@link Page#toMap} then throw. Use {@link #scan} for ranges
     * of any size.
     */
    Page get(Query query);

    /** Counts keys without reading them. */
    default long count(KeyRange keys) {
        return get(Query.of(keys).keysOnly().limit(1)).count();
    }

    /**
     * Reads sorted or filtered keys in one response, or fails as {@code TOO_LARGE}. {@link Page#count} is that of the
     * whole range.
     */
    Page select(Selection selection);

    /**
     * Reads all pages at the revision of the first, each when the stream reaches it. Unless the query has a limit, the
     * client sizes the pages by their bytes.
     */
    Stream<KeyValue> scan(Query query);

    /** Writes a key with a text value, and returns the revision of the write. */
    default long put(String key, String value) {
        return put(Op.put(key, value));
    }

    /** Writes a key with a binary value, and returns the revision of the write. */
    default long put(String key, byte[] value) {
        return put(Op.put(key, value));
    }

    /** Writes a key that is deleted when the lease ends. Returns the revision of the write. */
    default long put(String key, String value, Lease lease) {
        return put(Op.put(key, value).with(lease));
    }

    /** Writes a key that {@linkplain Op.Put#expireAfter expires}. Returns the revision of the write. */
    default long put(String key, String value, Duration ttl) {
        return put(Op.put(key, value).expireAfter(ttl));
    }

    /** Runs the put, and returns the revision of the write. */
    long put(Op.Put put);

    /** Changes a text like {@link #updateBytes}. */
    default KeyValue update(String key, Function<Optional<String>, String> change) {
        Objects.requireNonNull(change, "change");
        return updateBytes(
                key,
                old -> Objects.requireNonNull(
                                change.apply(old.map(bytes -> new String(bytes, StandardCharsets.UTF_8))),
                                "the new value")
                        .getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Replaces the value of a key by a function of it, atomically and exactly once, and returns the version that was
     * written. The key keeps its lease. If somebody else writes the key in between, the call pauses and begins again,
     * so the function may run several times. It runs on this thread, and gets nothing if the key does not exist. What
     * it throws ends the call.
     *
     * <p>The callers of one client take turns for a key, so a function should not block.
     *
     * <p>To find out what became of a write whose response is lost, the call keeps a receipt while it runs. The user
     * must be allowed to read and write the keys under {@code "/cairn/receipts/" + key + "/"}.
     *
     * @throws EtcdException {@code OUTCOME_UNKNOWN} only if a response was lost and the call could not finish. After
     *     any other reason, nothing was written
     */
    KeyValue updateBytes(String key, Function<Optional<byte[]>, byte[]> change);

    /** Changes a text like {@link #computeBytes}. */
    default Optional<KeyValue> compute(String key, Function<Optional<String>, Optional<String>> change) {
        Objects.requireNonNull(change, "change");
        return computeBytes(key, old -> {
            Optional<String> text = old.map(bytes -> new String(bytes, StandardCharsets.UTF_8));
            Optional<String> next = change.apply(text);
            return next.equals(text) ? old : next.map(value -> value.getBytes(StandardCharsets.UTF_8));
        });
    }

    /**
     * Like {@link #updateBytes}, but an empty result of the function deletes the key, and the same value leaves it
     * unchanged. Returns the key as it is afterwards.
     */
    Optional<KeyValue> computeBytes(String key, Function<Optional<byte[]>, Optional<byte[]>> change);

    /** Deletes a key, and returns whether it existed. */
    default boolean delete(String key) {
        return delete(KeyRange.key(key)) > 0;
    }

    /** Deletes the keys of a range, and returns their number. */
    long delete(KeyRange keys);

    /** Runs a transaction. */
    TxnResult commit(Txn txn);

    /** Runs a transaction that contains other transactions. */
    NestedTxn.Result commitNested(NestedTxn txn);

    /** Discards the history before this revision. */
    void compact(long revision);

    /**
     * Reports all changes after this call. Each item has the events of one revision. A node in this JVM that has not
     * met a quorum yet waits for it without a time limit.
     */
    Watch<List<Event>> watch(KeyRange keys, WatchOption... options);

    /** Reports all changes after a revision, such as {@link Page#revision}. Does not block. */
    Watch<List<Event>> watch(KeyRange keys, long afterRevision, WatchOption... options);

    /**
     * Reports changes like {@link #watch}, with a filter or reports of progress. The call waits for the cluster only if
     * the query has no revision.
     */
    Watch<Changes> changes(WatchQuery query);

    /**
     * Reports the result of the query now, and again after its keys have changed. Changes that come faster than they
     * are taken are reported together, and a compaction does no harm. The keys are followed in memory, as by
     * {@link #cache}. An item has all of them, unless the query has a limit; if they exceed a quarter of the memory
     * budget, the watch ends as {@code TOO_LARGE}. If the cluster refuses it after its first item, as after a changed
     * password, it logs a warning and keeps trying. Does not block.
     */
    Watch<Page> observe(Query query);

    /**
     * Reads the keys that begin with this text, and keeps a copy of them up to date. They may take a quarter of the
     * memory budget. Like {@link #watch}, this waits for a node's first quorum.
     */
    KeyCache cache(String prefix);

    /** Grants a lease with the {@linkplain #withSessionTtl session's TTL}, and renews it until it is closed. */
    Lease lease();

    /** Returns the calls for leases that are known by their IDs. */
    Leases leases();

    /**
     * Writes a key that lasts as long as this client, such as the registration of a service. The key has a lease with
     * the {@linkplain #withSessionTtl session's TTL}. It is written again when the lease was lost, as after an outage,
     * and when somebody deletes it. If somebody edits it, it keeps that value and gets its lease back. Returns after
     * the first write.
     */
    KeptKey keep(String key, String value);

    /**
     * Waits for the lock without a time limit, also through outages. Callers get it in the order of their arrival,
     * together with those of {@code etcdctl lock}; beyond 128 waiters of one node, other nodes may overtake. It is not
     * reentrant. As in etcd, all keys under {@code name/} belong to the lock, so one name must not be a folder of
     * another.
     */
    Lock lock(String name) throws InterruptedException;

    /**
     * Waits for the lock like {@link #lock}, but gives up after this time. The result is then empty if another caller
     * is ahead, and the call fails as {@code UNAVAILABLE} if the cluster has not answered. Even a free lock takes three
     * requests, and each gets 100 ms, so a shorter wait can still take 300 ms. A wait of zero tries once, within the
     * client's timeout.
     */
    Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException;

    /**
     * Takes the lock like {@link #tryLock}, runs the work on this thread, and releases the lock however the work ends.
     * If the lock is lost meanwhile, the work is interrupted.
     *
     * @throws TimeoutException if others have had the lock for the whole wait; the work has not run
     * @throws EtcdException {@code LEASE_LOST} if the lock was lost before the work ended. Another holder may have run
     *     beside the work
     */
    <T, E extends Exception> T withLock(String name, Duration wait, LockedWork<T, E> work)
            throws E, InterruptedException, TimeoutException;

    /** Runs work without a result under the lock, as {@link #withLock} does. */
    default <E extends Exception> void runWithLock(String name, Duration wait, LockedAction<E> action)
            throws E, InterruptedException, TimeoutException {
        Objects.requireNonNull(action, "action");
        this.<Boolean, E>withLock(name, wait, lock -> {
            action.run(lock);
            return true;
        });
    }

    /**
     * Waits like {@link #lock} until this candidate leads. Other clients see the value, as with {@code etcdctl elect}.
     */
    Leadership campaign(String election, String value) throws InterruptedException;

    /**
     * Campaigns until the candidacy is closed, and again after each loss. Does not block.
     *
     * <p>The callbacks alternate and never overlap. {@code onElected} may return at once, which keeps the lead, or do
     * the leader's work: it is interrupted when the lead is lost, or another thread closes the
     * leadership or the candidacy. If it throws or closes the
     * leadership, the candidate resigns and queues again. {@code onDeposed} follows each term, however that ends.
     */
    Candidacy elect(String election, String value, Consumer<? super Leadership> onElected, Runnable onDeposed);

    /** Returns the value of the election's leader. */
    Optional<String> leader(String election);

    /** Reports the value of the election's leader now, and whenever it differs. Does not block. */
    Watch<Optional<String>> observeLeader(String election);

    /**
     * Tells the listener whether the member is in contact with a quorum: as soon as that is known, and at each change.
     * Contact is lost after two election timeouts without a confirmation (three seconds for a remote client), and when
     * the member ends. Without contact, watches are silent, and the results of watches and serializable reads may be
     * outdated. A slow listener skips to the latest state, but misses no loss. Does not block.
     */
    void addQuorumListener(Consumer<Boolean> listener);

    /** Removes a listener. A call that has begun may still run. */
    void removeQuorumListener(Consumer<Boolean> listener);

    /** Returns the calls for members, alarms, snapshots, users and roles. */
    EtcdAdmin admin();

    /** Returns the figures of this client's connection, for a library of metrics. */
    ClientStatistics statistics();

    /** Returns the same client with methods that do not block. */
    AsyncEtcdClient async();

    /** Returns a client that logs in as this user whenever that is needed. Keep it: each login checks the password. */
    EtcdClient as(String user, String password);

    /** Returns a client that asks for its user before each login, so that the password can change while it runs. */
    EtcdClient as(Supplier<Credentials> credentials);

    /** Returns a client whose calls give up after this time. The default is 10 seconds. */
    EtcdClient withTimeout(Duration timeout);

    /**
     * Returns a client whose leases, locks and elections outlast their holder's process by this time, in whole seconds.
     * They are lost in an outage of the cluster that takes nearly as long. The default is 10 seconds.
     */
    EtcdClient withSessionTtl(Duration ttl);

    /**
     * Returns a client that completes its asynchronous calls, and runs the listeners of its watches, on this executor.
     * A task that the executor rejects runs on the client's own pool; one that it discards in silence is lost. Losses,
     * {@code ended()}, quorum listeners and the callbacks of {@link #elect} stay on the client's pool, so that a busy
     * executor cannot delay them. The client never shuts the executor down.
     */
    EtcdClient withExecutor(Executor executor);

    /**
     * Closes this client of a remote cluster, and those that were derived from it by {@link #as} and the {@code with}
     * methods. Their watches end, and their locks and leases are given up; this method waits at most three seconds for
     * their release. Idempotent.
     *
     * <p>A derived client need not be closed, and closing it leaves its parent open. The connection ends with the
     * client that {@link #connect} has returned. If the program has dropped that one and closed the derived one, the
     * connection ends after a garbage collection.
     *
     * <p>A client of a member in this JVM ends with that member, and this method does nothing.
     */
    @Override
    default void close() {}
}
