package dev.cairn.clientcore.kv;

import dev.cairn.client.Compare;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Op;
import dev.cairn.client.Query;
import dev.cairn.client.Txn;
import dev.cairn.client.TxnResult;
import dev.cairn.clientcore.engine.AsyncOperation;
import dev.cairn.clientcore.engine.Call;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.proto.etcdserverpb.KVGrpc;

/**
 * A put that may be repeated. Each attempt names the version that it replaces, so an attempt that a frozen member
 * delivers late cannot overwrite a later write. The result is the revision at which the key got the value.
 */
public final class FencedPut extends AsyncOperation<Long> {
    private final ClientContext caller;
    private final Op.Put put;
    private long modRevision;

    /**
     * @param modRevision the key's revision as last seen, or 0 for an absent key. A wrong revision costs a second
     *     attempt
     */
    public FencedPut(ClientContext caller, Op.Put put, long modRevision) {
        this.caller = caller;
        this.put = put;
        this.modRevision = modRevision;
    }

    @Override
    protected void begin() {
        Compare unchanged =
                new Compare.OfField(put.key(), Compare.Field.MOD_REVISION, Compare.Relation.EQUAL, modRevision);
        Txn txn = Txn.when(unchanged).then(put).otherwise(Op.get(Query.key(put.key())));
        run(
                Call.repeatable(caller, KVGrpc.getTxnMethod(), ApiMessages.txn(txn)),
                response -> answered(ApiMessages.result(txn, response)),
                this::fail);
    }

    private void answered(TxnResult result) {
        if (result.succeeded()) {
            succeed(result.revision());
        } else {
            // Even if the key has this value already, only a new version fences off all attempts that are under way.
            modRevision =
                    result.pages().getFirst().first().map(KeyValue::modRevision).orElse(0L);
            begin();
        }
    }
}
