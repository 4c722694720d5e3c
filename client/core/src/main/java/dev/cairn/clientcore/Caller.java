package dev.cairn.clientcore;

import dev.cairn.client.Changes;
import dev.cairn.client.Event;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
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
import dev.cairn.clientcore.txn.TxnTrees;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The settings of a client, and the operations that its blocking and asynchronous methods share. Immutable. */
record Caller(
        Connection connection,
        Login login,
        Duration timeout,
        long sessionTtlSeconds,
        Scope scope,
        @Nullable Executor executor) {

    /** Longer durations are cut to this one, which keeps sums of nanoseconds far from overflow. */
    static final Duration FOREVER = Duration.ofDays(36_500);

    Caller withTimeout(Duration limit) {
        return new Caller(connection, login, limit, sessionTtlSeconds, scope, executor);
    }

    Caller withLogin(Login other) {
        return new Caller(connection, other, timeout, sessionTtlSeconds, scope, executor);
    }

    Caller withSessionTtl(long seconds) {
        return new Caller(connection, login, timeout, seconds, scope, executor);
    }

    Caller withScope(Scope other) {
        return new Caller(connection, login, timeout, sessionTtlSeconds, other, executor);
    }

    Caller withExecutor(Executor other) {
        return new Caller(connection, login, timeout, sessionTtlSeconds, scope, other);
    }

    /** Starts an activity that ends with this client at the latest. Any thread may call this. */
    void open(Activity activity) {
        connection.thread.execute(() -> connection.start(activity, scope));
    }

    /** Lets a running activity end with this client at the latest. Only the client thread calls this. */
    <A extends Activity> A own(A activity) {
        connection.assign(activity, scope);
        return activity;
    }

    /** Returns the task with which the callback pool runs this code of the application. */
    Runnable onExecutor(Runnable callback) {
        return executor == null ? callback : CallbackPool.passingTo(executor, callback);
    }

    static long nanosOf(Duration duration) {
        return duration.isNegative() ? 0 : (duration.compareTo(FOREVER) < 0 ? duration : FOREVER).toNanos();
    }

    /** Rounds the TTL up, because leases count whole seconds. */
    static long secondsOf(Duration ttl) {
        return ttl.toSeconds() + (ttl.toNanosPart() > 0 && ttl.toSeconds() < Long.MAX_VALUE ? 1 : 0);
    }

    <T> Request<T> request(Operation<T> operation) {
        return new Request<>(this, operation, timeout);
    }

    <Q, R> Call<Q, R, R> repeatable(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.REPEATABLE, Function.identity());
    }

    <Q, R> Operation<R> write(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.WRITE, Function.identity());
    }

    /** Reads one page. */
    Operation<Page> range(Query query) {
        return read(Messages.range(query), response -> Messages.page(query, response));
    }

    private <T> Operation<T> read(RangeRequest request, Function<RangeResponse, T> conversion) {
        Call.Kind kind = request.getSerializable() ? Call.Kind.LOCAL_READ : Call.Kind.REPEATABLE;
        return new Call<>(this, KVGrpc.getRangeMethod(), request, kind, conversion);
    }

    Request<Page> get(Query query) {
        return request(Listing.of(this, query));
    }

    Request<Long> count(KeyRange keys) {
        return request(read(
                Messages.range(Query.of(keys)).toBuilder().setCountOnly(true).build(), RangeResponse::getCount));
    }

    Request<Page> select(Selection selection) {
        return request(read(Messages.range(selection), response -> Messages.page(selection, response)));
    }

    /** Returns a linearizable read that needs no permission for any key. */
    Call<?, ?, MemberListResponse> catchUp() {
        return repeatable(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(true).build());
    }

    /** A grant may be repeated, because a lease that nobody knows just expires. */
    Call<?, ?, LeaseGrantResponse> grant(long ttlSeconds) {
        return repeatable(
                LeaseGrpc.getLeaseGrantMethod(),
                LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build());
    }

    Request<Long> put(Op.Put put) {
        Operation<Long> putting = put.ttl().isPresent()
                ? new Commit(this, NestedTxn.of(put)).map(NestedTxn.Result::revision)
                : write(KVGrpc.getPutMethod(), Messages.put(put))
                        .map(response -> response.getHeader().getRevision());
        return request(putting).writing(List.of(put));
    }

    Operation<Long> delete(KeyRange keys) {
        return write(KVGrpc.getDeleteRangeMethod(), Messages.delete(keys)).map(DeleteRangeResponse::getDeleted);
    }

    Request<TxnResult> commit(Txn txn) {
        return request(new Commit(this, TxnTrees.of(txn)).map(TxnTrees::flat))
                .writing(txn.success())
                .writing(txn.failure());
    }

    Request<NestedTxn.Result> commitNested(NestedTxn txn) {
        return request(new Commit(this, txn)).writing(TxnTrees.leaves(txn));
    }

    Request<Void> compact(long revision) {
        return request(write(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(revision).build())
                .map(response -> null));
    }

    Request<Watch<List<Event>>> watch(KeyRange keys, List<WatchOption> options) {

        return watchAfter(revisionOf(keys), revision -> watch(keys, revision, options));
    }

    Request<Watch<Changes>> changes(WatchQuery query) {
        OptionalLong after = query.afterRevision();
        return watchAfter(
                after.isPresent() ? Operation.of(after.getAsLong()) : revisionOf(query.keys()),
                revision -> SourceWatch.open(this, new ChangeSource(this, query.after(revision))));
    }

    private Operation<Long> revisionOf(KeyRange keys) {
        return range(EventStream.firstKeyOf(keys)).map(Page::revision);
    }

    private <T> Request<Watch<T>> watchAfter(Operation<Long> revision, Function<Long, Watch<T>> open) {
        Operation<Watch<T>> opening = revision.map(open);
        return new Request<>(this, opening, connection.isStarting() ? FOREVER : timeout).orDispose(Watch::close);
    }

    Watch<List<Event>> watch(KeyRange keys, long afterRevision, List<WatchOption> options) {
        return SourceWatch.open(
                this, new EventStream(this, keys, afterRevision, options.contains(WatchOption.PREVIOUS_VALUES)));
    }

    Request<KeyCache> cache(String prefix) {
        Cache cache = new Cache(this, KeyRange.prefix(prefix));
        return new Request<>(this, cache.firstLoad(), connection.isStarting() ? FOREVER : timeout)
                .orDispose(loaded -> cache.abort());
    }

    Request<Lease> lease() {
        Operation<Lease> granting = RenewedLease.grant(this).map(this::own);
        return request(granting).orDispose(lease -> ((RenewedLease) lease).abort());
    }

    /** @param type the interface through which the caller sees the lock */
    <T extends Lock> Request<T> acquire(String name, String value, Class<T> type) {
        Contender contender = new Contender(this, name, value, FOREVER);
        Operation<T> winning = contender.map(won -> type.cast(won.orElseThrow()));
        return new Request<>(this, winning, FOREVER).orDispose(lock -> contender.leave());
    }

    Request<Optional<Lock>> tryLock(String name, Duration wait) {
        Contender contender = new Contender(this, name, "", wait);
        Operation<Optional<Lock>> trying = contender.map(won -> won.map(Lock.class::cast));
        return new Request<>(this, trying, FOREVER).dueAfter(wait).orDispose(lock -> contender.leave());
    }

    Request<Optional<String>> leader(String election) {
        return request(range(Contender.queueOf(election).oldest()).map(Contender::leaderIn));
    }
}
