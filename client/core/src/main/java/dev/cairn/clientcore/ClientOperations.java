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
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.TimedOperation;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.Commit;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.kv.RemainingPages;
import dev.cairn.clientcore.kv.TxnTrees;
import dev.cairn.clientcore.lease.RenewedLease;
import dev.cairn.clientcore.lock.LockAcquisition;
import dev.cairn.clientcore.watch.Cache;
import dev.cairn.clientcore.watch.ChangeSource;
import dev.cairn.clientcore.watch.ResumingWatch;
import dev.cairn.clientcore.watch.SourceWatch;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** The operations that the blocking and the asynchronous client share, each with its time limit. Immutable. */
record ClientOperations(ClientContext caller) {
    <T> TimedOperation<T> request(AsyncOperation<T> operation) {
        return new TimedOperation<>(caller, operation);
    }

    TimedOperation<Page> get(Query query) {
        return request(RemainingPages.of(caller, query));
    }

    TimedOperation<Long> count(KeyRange keys) {
        return request(EtcdCalls.read(
                caller,
                ApiMessages.range(Query.of(keys)).toBuilder().setCountOnly(true).build(),
                RangeResponse::getCount));
    }

    TimedOperation<Page> select(Selection selection) {
        return request(EtcdCalls.read(
                caller, ApiMessages.range(selection), response -> ApiMessages.page(selection, response)));
    }

    TimedOperation<Long> put(Op.Put put) {
        AsyncOperation<Long> putting = put.ttl().isPresent()
                ? new Commit(caller, NestedTxn.of(put)).map(NestedTxn.Result::revision)
                : Call.write(caller, KVGrpc.getPutMethod(), ApiMessages.put(put))
                        .map(response -> response.getHeader().getRevision());
        return request(putting).writing(List.of(put));
    }

    AsyncOperation<Long> delete(KeyRange keys) {
        return Call.write(caller, KVGrpc.getDeleteRangeMethod(), ApiMessages.delete(keys))
                .map(DeleteRangeResponse::getDeleted);
    }

    TimedOperation<TxnResult> commit(Txn txn) {
        return Commit.timed(caller, txn);
    }

    TimedOperation<NestedTxn.Result> commitNested(NestedTxn txn) {
        return request(new Commit(caller, txn)).writing(TxnTrees.leaves(txn));
    }

    TimedOperation<Void> compact(long revision) {
        return request(Call.write(
                        caller,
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
                revision -> SourceWatch.open(caller, new ChangeSource(caller, query.after(revision))));
    }

    private AsyncOperation<Long> revisionOf(KeyRange keys) {
        return EtcdCalls.range(caller, ResumingWatch.firstKeyOf(keys)).map(Page::revision);
    }

    private <T> TimedOperation<Watch<T>> watchAfter(AsyncOperation<Long> revision, Function<Long, Watch<T>> open) {
        AsyncOperation<Watch<T>> opening = revision.map(open);
        return new TimedOperation<>(caller, opening, openingLimit()).orDispose(Watch::close);
    }

    /** A watch or a cache may be opened before the member has its first quorum, and then waits for that. */
    private Duration openingLimit() {
        return caller.connection().isStarting() ? ClientTime.FOREVER : caller.timeout();
    }

    Watch<List<Event>> watch(KeyRange keys, long afterRevision, List<WatchOption> options) {
        return SourceWatch.open(
                caller, new ResumingWatch(caller, keys, afterRevision, options.contains(WatchOption.PREVIOUS_VALUES)));
    }

    TimedOperation<KeyCache> cache(String prefix) {
        Cache cache = new Cache(caller, KeyRange.prefix(prefix));
        return new TimedOperation<>(caller, cache.firstLoad(), openingLimit()).orDispose(loaded -> cache.abort());
    }

    TimedOperation<Lease> lease() {
        AsyncOperation<Lease> granting = RenewedLease.grant(caller).map(caller::own);
        return request(granting).orDispose(lease -> ((RenewedLease) lease).abort());
    }

    /** @param type the interface through which the caller sees the lock */
    <T extends Lock> TimedOperation<T> acquire(String name, String value, Class<T> type) {
        LockAcquisition contender = new LockAcquisition(caller, name, value, ClientTime.FOREVER);
        AsyncOperation<T> winning = contender.map(won -> type.cast(won.orElseThrow()));
        return new TimedOperation<>(caller, winning, ClientTime.FOREVER).orDispose(lock -> contender.leave());
    }

    TimedOperation<Optional<Lock>> tryLock(String name, Duration wait) {
        LockAcquisition contender = new LockAcquisition(caller, name, "", wait);
        AsyncOperation<Optional<Lock>> trying = contender.map(won -> won.map(Lock.class::cast));
        return new TimedOperation<>(caller, trying, ClientTime.FOREVER)
                .dueAfter(wait)
                .orDispose(lock -> contender.leave());
    }

    TimedOperation<Optional<String>> leader(String election) {
        return request(EtcdCalls.range(caller, LockAcquisition.queueOf(election).oldest())
                .map(LockAcquisition::leaderIn));
    }
}
