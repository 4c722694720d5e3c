package dev.cairn.it.oracle;

import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.ResponseOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * A range, put or deletion that a transaction has executed.
 *
 * @param result is a part of the transaction's response, which changes with it
 */
record ExecutedOperation(RequestOp request, ResponseOp.Builder result) {
    /** Lists the operations in the order of their execution, including those of nested transactions. */
    static List<ExecutedOperation> of(TxnRequest txn, TxnResponse.Builder response) {
        List<RequestOp> branch = response.getSucceeded() ? txn.getSuccessList() : txn.getFailureList();
        List<ExecutedOperation> executed = new ArrayList<>();
        for (int i = 0; i < branch.size(); i++) {
            RequestOp request = branch.get(i);
            ResponseOp.Builder result = response.getResponsesBuilder(i);
            if (request.hasRequestTxn()) {
                executed.addAll(of(request.getRequestTxn(), result.getResponseTxnBuilder()));
            } else {
                executed.add(new ExecutedOperation(request, result));
            }
        }
        return executed;
    }
}
