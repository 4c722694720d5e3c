package dev.cairn.localclient;

import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Event;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Leadership;
import dev.cairn.client.Lease;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.Watch;
import dev.cairn.client.WatchOption;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The blocking client. Immutable. */
public final class LocalClient implements EtcdClient {
    private static final Duration TIMEOUT_DEFAULT = Duration.ofSeconds(10);

    /** That of {@code etcdctl lock}. */
    private static final long SESSION_TTL_SECONDS_DEFAULT = 10;

    static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private final Caller caller;

    /** A client without a login. */
    public LocalClient(Connection connection) {
        this(new Caller(connection, Login.anonymous(), TIMEOUT_DEFAULT, SESSION_TTL_SECONDS_DEFAULT));
    }

    private LocalClient(Caller caller) {
        this.caller = caller;
    }

    /** The calls for membership and snapshots, with this client's login. */
    public LocalAdmin admin() {
        return new LocalAdmin(caller);
    }

    @Override
    public Page get(Query query) {
        return Messages.page(query, caller.range(query).await());
    }

    @Override
    public Stream<KeyValue> scan(Query query) {
        Iterator<KeyValue> keys = new Iterator<>() {
            private Iterator<KeyValue> page = Collections.emptyIterator();
            private Optional<Query> rest = Optional.of(query);

            @Override
            public boolean hasNext() {
                while (!page.hasNext() && rest.isPresent()) {
                    Page read = getFitting(rest.get());
                    page = read.keyValues().iterator();
                    rest = read.next();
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
            return get(query);
        } catch (EtcdException e) {
            if (e.reason() != EtcdException.Reason.TOO_LARGE || query.limit() == 1) {
                throw e;
            }
            return getFitting(query.limit(query.limit() / 2));
        }
    }

    @Override
    public long put(Op.Put put) {
        return caller.put(put).await().getHeader().getRevision();
    }

    @Override
    public long delete(KeyRange keys) {
        return caller.delete(keys).await().getDeleted();
    }

    @Override
    public TxnResult commit(Txn txn) {
        return Messages.result(txn, caller.txn(txn).await());
    }

    @Override
    public void compact(long revision) {
        caller.write(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(revision).build())
                .await();
    }

    @Override
    public Watch<List<Event>> watch(KeyRange keys, WatchOption... options) {
        // The first key is one that the watch's user may read, and is cheaper to read than the range.
        Query first = Query.of(KeyRange.of(keys.start(), new byte[0])).keysOnly();
        return watch(keys, get(first).revision(), options);
    }

    @Override
    public Watch<List<Event>> watch(KeyRange keys, long afterRevision, WatchOption... options) {
        if (afterRevision < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + afterRevision);
        }
        boolean previousValues = List.of(options).contains(WatchOption.PREVIOUS_VALUES);
        return new SourceWatch<>(caller.connection(), new EventStream(caller, keys, afterRevision, previousValues));
    }

    @Override
    public Watch<Page> observe(Query query) {
        if (query.revision() != 0) {
            throw new IllegalArgumentException("the result at revision " + query.revision() + " never changes");
        }
        return new SourceWatch<>(caller.connection(), new Observation<>(caller, query, Function.identity()));
    }

    @Override
    public Lease lease() {
        Call<?, LeaseGrantResponse> grant = RenewedLease.grant(caller);
        return RenewedLease.of(caller, grant, grant.await());
    }

    @Override
    public Lock lock(String name) throws InterruptedException {
        return campaign(name, "");
    }

    @Override
    public Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException {
        return new Contender(caller, name, "", wait).await().map(Lock.class::cast);
    }

    @Override
    public Leadership campaign(String election, String value) throws InterruptedException {
        return new Contender(caller, election, value, FOREVER).await().orElseThrow();
    }

    @Override
    public Optional<String> leader(String election) {
        return leaderIn(get(Contender.queueOf(election).oldest()));
    }

    @Override
    public Watch<Optional<String>> observeLeader(String election) {
        return new SourceWatch<>(
                caller.connection(),
                new Observation<>(caller, Contender.queueOf(election).oldest(), LocalClient::leaderIn));
    }

    private static Optional<String> leaderIn(Page oldest) {
        return oldest.first().map(KeyValue::value);
    }

    @Override
    public AsyncEtcdClient async() {
        return new LocalAsyncClient(caller);
    }

    @Override
    public LocalClient as(String user, String password) {
        return new LocalClient(caller.withLogin(Login.of(user, password)));
    }

    @Override
    public LocalClient withTimeout(Duration timeout) {
        return new LocalClient(caller.withTimeout(positive(timeout)));
    }

    @Override
    public EtcdClient withSessionTtl(Duration ttl) {
        long seconds = positive(ttl).toSeconds() + (ttl.toNanosPart() > 0 ? 1 : 0);
        return new LocalClient(new Caller(caller.connection(), caller.login(), caller.timeout(), seconds));
    }

    private static Duration positive(Duration duration) {
        if (duration.isNegative() || duration.isZero()) {
            throw new IllegalArgumentException("the duration must be positive: " + duration);
        }
        return duration;
    }
}
