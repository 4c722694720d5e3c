package dev.cairn.clientcore.kv;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.NestedTxn;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.client.TxnStep;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.clientcore.engine.ExpiryLeases;
import dev.cairn.clientcore.engine.ExpiryLeases.Grant;
import dev.cairn.clientcore.engine.TimedOperation;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A transaction. For its keys that expire, it first gets one of the {@link ExpiryLeases} for each TTL. Afterwards it
 * reads the rest of its partial pages, and can no longer fail.
 */
public final class Commit extends AsyncOperation<NestedTxn.Result> {
    private final ClientContext caller;
    private final NestedTxn txn;
    private final TxnRequest withoutLeases;
    private final List<TxnStep> operations;
    private final Map<Duration, Grant> leases = new HashMap<>();
    private final int generation;
    private boolean repeated;

    /** Whether the transaction has run, and a {@link RemainingPages} completes one of its pages. */
    private boolean listing;

    public Commit(ClientContext caller, NestedTxn txn) {
        this.caller = caller;
        this.operations = TxnTrees.leaves(txn);
        this.txn = TxnReads.prepare(txn, operations);
        this.withoutLeases = ApiMessages.txn(this.txn);
        this.generation = caller.connection().generation();
    }

    /** Returns a transaction without nested ones, limited to the client's timeout. */
    public static TimedOperation<TxnResult> timed(ClientContext caller, Txn txn) {
        AsyncOperation<TxnResult> commit = new Commit(caller, TxnTrees.of(txn)).map(TxnTrees::flat);
        return new TimedOperation<>(caller, commit).writing(txn.success()).writing(txn.failure());
    }

    private static Optional<Duration> ttlOf(TxnStep operation) {
        return operation instanceof Op.Put put ? put.ttl() : Optional.empty();
    }

    @Override
    protected void begin() {
        operations.stream()
                .flatMap(operation -> ttlOf(operation).stream())
                .filter(ttl -> !leases.containsKey(ttl))
                .findFirst()
                .ifPresentOrElse(this::grant, this::send);
    }

    private void grant(Duration ttl) {
        Consumer<Grant> next = granted -> {
            leases.put(ttl, granted);
            begin();
        };
        AsyncOperation<Grant> granting = caller.connection()
                .expiryLeases
                .grant(caller.login(), ClientTime.secondsOf(ttl), seconds -> EtcdCalls.grant(caller, seconds));
        run(granting, next, this::fail);
    }

    private void send() {
        TxnRequest request =
                leases.isEmpty() ? withoutLeases : ApiMessages.txn(TxnTrees.mapLeaves(txn, this::withLease));
        Call.Kind kind = operations.stream().anyMatch(TxnReads::isWrite) ? Call.Kind.WRITE : Call.Kind.REPEATABLE;
        AsyncOperation<NestedTxn.Result> call = new Call<>(
                caller,
                KVGrpc.getTxnMethod(),
                request,
                kind,
                response ->
                        ApiMessages.result(txn, response, response.getHeader().getRevision()));
        run(call, this::committed, this::failed);
    }

    /**
     * Somebody may have revoked a shared lease, or the user may have lost the permission for another of its keys. The
     * transaction was then refused as a whole, so it can be repeated.
     */
    private void failed(EtcdException failure) {
        if ((failure.reason() == Reason.LEASE_LOST || failure.reason() == Reason.DENIED)
                && !repeated
                && leases.values().removeIf(Grant::shared)) {
            repeated = true;
            caller.connection().expiryLeases.forget();
            begin();
        } else {
            fail(failure);
        }
    }

    private TxnStep withLease(TxnStep leaf) {
        return ttlOf(leaf)
                .map(leases::get)
                .<TxnStep>map(lease -> ((Op.Put) leaf).withLease(lease.id()))
                .orElse(leaf);
    }

    /** Revokes the leases that only the other branches name. They have no keys. */
    private void committed(NestedTxn.Result result) {
        TxnTrees.forEachRun(txn, result, ran -> ttlOf(ran).ifPresent(leases::remove));
        leases.values().stream()
                .filter(unused -> !unused.shared())
                .forEach(unused ->
                        caller.connection().revocations.start(EtcdCalls.revoke(caller, unused.id()), () -> {}));
        complete(result, TxnTrees.pages(result).filter(Page::isPartial).toList().iterator());
    }

    private void complete(NestedTxn.Result result, Iterator<Page> partial) {
        listing = partial.hasNext();
        if (!listing) {
            succeed(result);
            return;
        }
        Page head = partial.next();
        run(
                RemainingPages.after(caller, head, generation),
                whole -> complete(
                        TxnTrees.mapPages(result, page -> page.isPartial() && page.equals(head) ? whole : page),
                        partial),
                this::fail);
    }

    /**
     * A transaction that has run succeeds with its partial pages. A failure would tell the caller that nothing was
     * written.
     */
    @Override
    protected void finishEarly(boolean timedOut) {
        // Each listing that ends starts the next one, and there is at most one for each operation.
        for (int i = 0; listing && i < operations.size(); i++) {
            super.finishEarly(timedOut);
        }
    }
}
