package dev.cairn.clientcore;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.Candidacy;
import dev.cairn.client.Changes;
import dev.cairn.client.ClientStatistics;
import dev.cairn.client.Credentials;
import dev.cairn.client.EtcdAdmin;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Leadership;
import dev.cairn.client.Lease;
import dev.cairn.client.Leases;
import dev.cairn.client.Lock;
import dev.cairn.client.LockedWork;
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
import dev.cairn.clientcore.admin.BlockingAdmin;
import dev.cairn.clientcore.engine.Calls;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.engine.Errors;
import dev.cairn.clientcore.engine.Login;
import dev.cairn.clientcore.engine.Scope;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.lease.BlockingLeases;
import dev.cairn.clientcore.lease.Keeper;
import dev.cairn.clientcore.lock.Candidate;
import dev.cairn.clientcore.lock.LockAcquisition;
import dev.cairn.clientcore.watch.MirrorObservation;
import dev.cairn.clientcore.watch.Observation;
import dev.cairn.clientcore.watch.SourceWatch;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The blocking client. Immutable. */
public final class BlockingClient implements EtcdClient {
    /** The default TTL of a session is the same as in {@code etcdctl lock}. */
    private static final long SESSION_TTL_SECONDS_DEFAULT = 10;

    public final ClientContext caller;
    final ClientOperations operations;

    /** Creates a client without a login. */
    public BlockingClient(Connection connection) {
        this(new ClientContext(
                connection,
                Login.anonymous(),
                ClientTime.TIMEOUT_DEFAULT,
                SESSION_TTL_SECONDS_DEFAULT,
                Scope.newRoot(),
                null));
    }

    private BlockingClient(ClientContext caller) {
        this.caller = caller;
        this.operations = new ClientOperations(caller);
    }

    /** Logs in now, in the background, unless the token is still accepted. */
    public void refreshLogin() {
        var _ = operations.request(EtcdCalls.catchUp(caller)).async();
    }

    /** Returns a client with these settings whose {@link #close} ends the connection. */
    public BlockingClient asOwner() {
        return new BlockingClient(caller.withScope(Scope.newRoot()));
    }

    @Override
    public Page get(Query query) {
        return operations.get(query).await();
    }

    @Override
    public long count(KeyRange keys) {
        return operations.count(keys).await();
    }

    @Override
    public Page select(Selection selection) {
        return operations.select(selection).await();
    }

    @Override
    public Stream<KeyValue> scan(Query query) {
        Iterator<KeyValue> keys = new Iterator<>() {
            private Iterator<KeyValue> page = Collections.emptyIterator();
            private Optional<Query> rest = Optional.of(query);

            /** The generation of the cluster that has served the pages so far. */
            private OptionalInt generation = OptionalInt.empty();

            @Override
            public boolean hasNext() {
                while (!page.hasNext() && rest.isPresent()) {
                    Page read = getFitting(rest.get());
                    int current = caller.connection().generation();
                    if (generation.orElse(current) != current) {
                        throw Errors.clusterReplaced();
                    }
                    generation = OptionalInt.of(current);
                    page = read.keyValuesSoFar().iterator();
                    rest = ApiMessages.hasDefaultLimit(query)
                            ? ApiMessages.nextPage(read, caller.connection().bytesMax)
                            : read.next();
                }
                return page.hasNext();
            }

            @Override
            public KeyValue next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return page.next();
            }
        };
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(keys, Spliterator.ORDERED), false);
    }

    /** Reads a shorter page if the values are too large for a full one. */
    private Page getFitting(Query query) {
        try {
            return operations.request(EtcdCalls.range(caller, query)).await();
        } catch (EtcdException e) {
            if (e.reason() != EtcdException.Reason.TOO_LARGE || query.limit() == 1) {
                throw e;
            }
            return getFitting(ApiMessages.shorterPage(query));
        }
    }

    @Override
    public long put(Op.Put put) {
        return operations.put(put).await();
    }

    @Override
    public KeyValue updateBytes(String key, Function<Optional<byte[]>, byte[]> change) {
        Objects.requireNonNull(change, "change");
        return new AtomicUpdate(
                        this, key, old -> Optional.of(Objects.requireNonNull(change.apply(old), "the new value")), true)
                .run()
                .orElseThrow();
    }

    @Override
    public Optional<KeyValue> computeBytes(String key, Function<Optional<byte[]>, Optional<byte[]>> change) {
        return new AtomicUpdate(this, key, Objects.requireNonNull(change, "change"), false).run();
    }

    @Override
    public long delete(KeyRange keys) {
        return operations.request(operations.delete(keys)).await();
    }

    @Override
    public TxnResult commit(Txn txn) {
        return operations.commit(txn).await();
    }

    @Override
    public NestedTxn.Result commitNested(NestedTxn txn) {
        return operations.commitNested(txn).await();
    }

    @Override
    public void compact(long revision) {
        operations.compact(revision).await();
    }

    @Override
    public Watch<List<Event>> watch(KeyRange keys, WatchOption... options) {
        return operations.watch(keys, List.of(options)).await();
    }

    @Override
    public Watch<List<Event>> watch(KeyRange keys, long afterRevision, WatchOption... options) {
        if (afterRevision < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + afterRevision);
        }
        return operations.watch(keys, afterRevision, List.of(options));
    }

    @Override
    public Watch<Changes> changes(WatchQuery query) {
        return operations.changes(query).await();
    }

    @Override
    public Watch<Page> observe(Query query) {
        if (query.revision() != 0) {
            throw new IllegalArgumentException("the result at revision " + query.revision() + " never changes");
        }
        boolean all = ApiMessages.hasDefaultLimit(query) && !query.options().contains(Query.Option.OLDEST);
        return SourceWatch.open(
                caller,
                all
                        ? new MirrorObservation<>(caller, query, BlockingClient::pageOf)
                        : new Observation<>(caller, query, Function.identity()));
    }

    private static Page pageOf(KeyCache.View view) {
        return new Page(
                List.copyOf(view.keyValues().values()),
                view.revision(),
                view.keyValues().size(),
                Optional.empty());
    }

    @Override
    public KeyCache cache(String prefix) {
        return operations.cache(prefix).await();
    }

    @Override
    public Lease lease() {
        return operations.lease().await();
    }

    @Override
    public KeptKey keep(String key, String value) {
        Keeper keeper = new Keeper(caller, key, value);
        return operations
                .request(keeper.firstWrite().map(kept -> caller.own(keeper)))
                .orDispose(kept -> keeper.abort())
                .await();
    }

    @Override
    public Lock lock(String name) throws InterruptedException {
        return campaign(name, "");
    }

    @Override
    public Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException {
        return operations.tryLock(name, wait).awaitInterruptibly();
    }

    @Override
    public <T, E extends Exception> T withLock(String name, Duration wait, LockedWork<T, E> work)
            throws E, InterruptedException, TimeoutException {
        return LockScope.run(operations, name, wait, work);
    }

    @Override
    public Leadership campaign(String election, String value) throws InterruptedException {
        return operations.acquire(election, value, Leadership.class).awaitInterruptibly();
    }

    @Override
    public Candidacy elect(String election, String value, Consumer<? super Leadership> onElected, Runnable onDeposed) {
        Candidate candidate = new Candidate(caller, election, value, onElected, onDeposed);
        caller.open(candidate);
        return candidate;
    }

    @Override
    public Optional<String> leader(String election) {
        return operations.leader(election).await();
    }

    @Override
    public Watch<Optional<String>> observeLeader(String election) {
        return SourceWatch.open(
                caller,
                new MirrorObservation<>(caller, LockAcquisition.queueOf(election), LockAcquisition::leaderAmong));
    }

    @Override
    public void addQuorumListener(Consumer<Boolean> listener) {
        caller.connection().quorum.add(listener, caller.scope());
    }

    @Override
    public void removeQuorumListener(Consumer<Boolean> listener) {
        caller.connection().quorum.remove(listener);
    }

    @Override
    public Leases leases() {
        return new BlockingLeases(new Calls(caller));
    }

    @Override
    public EtcdAdmin admin() {
        return new BlockingAdmin(new Calls(caller));
    }

    @Override
    public ClientStatistics statistics() {
        return caller.connection().counters;
    }

    @Override
    public AsyncEtcdClient async() {
        return new AsyncClient(operations);
    }

    @Override
    public BlockingClient as(String user, String password) {
        return derive(caller.withLogin(Login.of(user, password)));
    }

    @Override
    public BlockingClient as(Supplier<Credentials> credentials) {
        return derive(caller.withLogin(Login.of(credentials)));
    }

    @Override
    public BlockingClient withTimeout(Duration timeout) {
        return derive(caller.withTimeout(ClientTime.positive(timeout)));
    }

    @Override
    public BlockingClient withSessionTtl(Duration ttl) {
        return derive(caller.withSessionTtl(ClientTime.secondsOf(ClientTime.positive(ttl))));
    }

    @Override
    public BlockingClient withExecutor(Executor executor) {
        return derive(caller.withExecutor(Objects.requireNonNull(executor, "executor")));
    }

    private BlockingClient derive(ClientContext settings) {
        return new BlockingClient(settings.withScope(caller.scope().newChild()));
    }

    @Override
    public void close() {
        caller.connection().closeIfRemote(caller.scope());
    }
}
