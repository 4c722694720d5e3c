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
record ClientOperations(
        Connection connection,
        Login login,
        Duration timeout,
        long sessionTtlSeconds,
        Scope scope,
        @Nullable Executor executor) {

    /** Longer durations are cut to this one, which keeps sums of nanoseconds far from overflow. */
    static final Duration FOREVER = Duration.ofDays(36_500);

    ClientOperations withTimeout(Duration limit) {
        return new ClientOperations(connection, login, limit, sessionTtlSeconds, scope, executor);
    }

    ClientOperations withLogin(Login other) {
        return new ClientOperations(connection, other, timeout, sessionTtlSeconds, scope, executor);
    }

    ClientOperations withSessionTtl(long seconds) {
        return new ClientOperations(connection, login, timeout, seconds, scope, executor);
    }

    ClientOperations withScope(Scope other) {
        return new ClientOperations(connection, login, timeout, sessionTtlSeconds, other, executor);
    }

    ClientOperations withExecutor(Executor other) {
        return new ClientOperations(connection, login, timeout, sessionTtlSeconds, scope, other);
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

    <T> TimedOperation<T> request(AsyncOperation<T> operation) {
        return new TimedOperation<>(this, operation, timeout);
    }

    <Q, R> Call<Q, R, R> repeatable(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.REPEATABLE, Function.identity());
    }

    <Q, R> AsyncOperation<R> write(MethodDescriptor<Q, R> method, Q request) {
        return new Call<>(this, method, request, Call.Kind.WRITE, Function.identity());
    }

    /** Reads one page. */
    AsyncOperation<Page> range(Query query) {
        return read(ApiMessages.range(query), response -> ApiMessages.page(query, response));
    }

    private <T> AsyncOperation<T> read(RangeRequest request, Function<RangeResponse, T> conversion) {
        Call.Kind kind = request.getSerializable() ? Call.Kind.LOCAL_READ : Call.Kind.REPEATABLE;
        return new Call<>(this, KVGrpc.getRangeMethod(), request, kind, conversion);
    }

    TimedOperation<Page> get(Query query) {
        return request(RemainingPages.of(this, query));
    }

    TimedOperation<Long> count(KeyRange keys) {
        return request(read(
                ApiMessages.range(Query.of(keys)).toBuilder().setCountOnly(true).build(), RangeResponse::getCount));
    }

    TimedOperation<Page> select(Selection selection) {
        return request(read(ApiMessages.range(selection), response -> ApiMessages.page(selection, response)));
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

    TimedOperation<Long> put(Op.Put put) {
        AsyncOperation<Long> putting = put.ttl().isPresent()
                ? new Commit(this, NestedTxn.of(put)).map(NestedTxn.Result::revision)
                : write(KVGrpc.getPutMethod(), ApiMessages.put(put))
                        .map(response -> response.getHeader().getRevision());
        return request(putting).writing(List.of(put));
    }

    AsyncOperation<Long> delete(KeyRange keys) {
        return write(KVGrpc.getDeleteRangeMethod(), ApiMessages.delete(keys)).map(DeleteRangeResponse::getDeleted);
    }

    TimedOperation<TxnResult> commit(Txn txn) {
        return request(new Commit(this, TxnTrees.of(txn)).map(TxnTrees::flat))
                .writing(txn.success())
                .writing(txn.failure());
    }

    TimedOperation<NestedTxn.Result> commitNested(NestedTxn txn) {
        return request(new Commit(this, txn)).writing(TxnTrees.leaves(txn));
    }

    TimedOperation<Void> compact(long revision) {
        return request(write(
                        KVGrpc.getCompactMethod(),
                        CompactionRequest.newBuilder().setRevision(revision).build())
                .map(response -> null));
    }

    TimedOperation<Watch<List<Event>>> watch(KeyRange keys, List<WatchOption> options) {

        return watchAfter(revisionOf(keys), revision -> watch(keys, revision, options));
    }

    TimedOperation<Watch<Changes>> changes(WatchQuery query) {
        OptionalLong after = query.afterRevision();
        return watchAfter(
                after.isPresent() ? AsyncOperation.of(after.getAsLong()) : revisionOf(query.keys()),
                revision -> SourceWatch.open(this, new ChangeSource(this, query.after(revision))));
    }

    private AsyncOperation<Long> revisionOf(KeyRange keys) {
        return range(ResumingWatch.firstKeyOf(keys)).map(Page::revision);
    }

    private <T> TimedOperation<Watch<T>> watchAfter(AsyncOperation<Long> revision, Function<Long, Watch<T>> open) {
        AsyncOperation<Watch<T>> opening = revision.map(open);
        return new TimedOperation<>(this, opening, connection.isStarting() ? FOREVER : timeout).orDispose(Watch::close);
    }

    Watch<List<Event>> watch(KeyRange keys, long afterRevision, List<WatchOption> options) {
        return SourceWatch.open(
                this, new ResumingWatch(this, keys, afterRevision, options.contains(WatchOption.PREVIOUS_VALUES)));
    }

    TimedOperation<KeyCache> cache(String prefix) {
        Cache cache = new Cache(this, KeyRange.prefix(prefix));
        return new TimedOperation<>(this, cache.firstLoad(), connection.isStarting() ? FOREVER : timeout)
                .orDispose(loaded -> cache.abort());
    }

    TimedOperation<Lease> lease() {
        AsyncOperation<Lease> granting = RenewedLease.grant(this).map(this::own);
        return request(granting).orDispose(lease -> ((RenewedLease) lease).abort());
    }

    /** @param type the interface through which the caller sees the lock */
    <T extends Lock> TimedOperation<T> acquire(String name, String value, Class<T> type) {
        LockAcquisition contender = new LockAcquisition(this, name, value, FOREVER);
        AsyncOperation<T> winning = contender.map(won -> type.cast(won.orElseThrow()));
        return new TimedOperation<>(this, winning, FOREVER).orDispose(lock -> contender.leave());
    }

    TimedOperation<Optional<Lock>> tryLock(String name, Duration wait) {
        LockAcquisition contender = new LockAcquisition(this, name, "", wait);
        AsyncOperation<Optional<Lock>> trying = contender.map(won -> won.map(Lock.class::cast));
        return new TimedOperation<>(this, trying, FOREVER).dueAfter(wait).orDispose(lock -> contender.leave());
    }

    TimedOperation<Optional<String>> leader(String election) {
        return request(range(LockAcquisition.queueOf(election).oldest()).map(LockAcquisition::leaderIn));
    }
}
