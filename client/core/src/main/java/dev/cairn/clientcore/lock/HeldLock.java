package dev.cairn.clientcore.lock;

import dev.cairn.client.EtcdException;
import dev.cairn.client.Leadership;
import dev.cairn.client.Op;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.kv.ApiMessages;
import dev.cairn.clientcore.kv.Commit;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.lease.RenewedLease;
import dev.cairn.clientcore.watch.Observation;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.concurrent.CompletableFuture;

/** The key of a contender and its lease. The application gets the lock once its key is the oldest. Thread-safe. */
public final class HeldLock implements Leadership {
    private final ClientContext caller;
    private final RenewedLease lease;
    private final String key;
    private final long createRevision;

    HeldLock(ClientContext caller, RenewedLease lease, String key, long createRevision) {
        this.caller = caller;
        this.lease = lease;
        this.key = key;
        this.createRevision = createRevision;
    }

    /**
     * Gives the lease up when somebody deletes the key, or when the key can no longer be watched. Only the client
     * thread calls this.
     */
    void watchKey() {
        Observation<Boolean> exists = new Observation<>(
                caller,
                Query.key(key).keysOnly(),
                page -> page.first()
                        .filter(found -> found.createRevision() == createRevision)
                        .isPresent());
        lease.atEnd(exists::close);
        lease.afterRevocation(new KeyRemoval());
        awaitDeletion(exists);
    }

    private void awaitDeletion(Observation<Boolean> exists) {
        exists.next(
                present -> {
                    if (present) {
                        awaitDeletion(exists);
                    } else {
                        lease.abort();
                    }
                },
                failure -> lease.abort());
    }

    public RenewedLease lease() {
        return lease;
    }

    @Override
    public String key() {
        return key;
    }

    @Override
    public long fencingToken() {
        return createRevision;
    }

    @Override
    public boolean isHeld() {
        return lease.isAlive();
    }

    @Override
    public CompletableFuture<Void> lost() {
        return lease.lost();
    }

    @Override
    public void proclaim(String value) {
        if (!Commit.timed(caller, Txn.when(held()).then(Op.put(key, value).with(lease)))
                .await()
                .succeeded()) {
            lease.lose();
            throw new EtcdException(EtcdException.Reason.LEASE_LOST, key + " no longer leads");
        }
    }

    @Override
    public void close() {
        lease.close();
    }

    @Override
    public String toString() {
        return key + " with token " + createRevision;
    }

    /** A key that was written without its lease outlives the revocation. That is rare, so a local read comes first. */
    private final class KeyRemoval extends AsyncOperation<Boolean> {
        @Override
        protected void begin() {
            run(EtcdCalls.range(caller, Query.key(key).keysOnly().serializable()), this::deleteIfFound, this::fail);
        }

        private void deleteIfFound(Page page) {
            if (page.first().isEmpty()) {
                succeed(false);
                return;
            }
            TxnRequest deletion = ApiMessages.txn(Txn.when(held()).then(Op.delete(key)));
            run(
                    Call.repeatable(caller, KVGrpc.getTxnMethod(), deletion),
                    response -> succeed(response.getSucceeded()),
                    this::fail);
        }
    }
}
