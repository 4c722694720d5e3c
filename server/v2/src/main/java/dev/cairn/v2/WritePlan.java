package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.Compare;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a write decision: an error, or a transaction and the data for its response. Immutable.
 *
 * @param refusal null if the write may proceed; the other components are valid only then
 * @param node as it will be after the write; its modification index is the transaction's revision, and so is its
 *     creation index if it is 0
 * @param firstNew the outermost directory that the write creates; any keys below it were left by an expired directory
 */
record WritePlan(
        @Nullable V2Error refusal,
        List<Compare> conditions,
        List<RequestOp> changes,
        @Nullable ActionRecord record,
        @Nullable Node node,
        @Nullable Node prevNode,
        @Nullable String firstNew) {
    static WritePlan refused(V2Error error) {
        return new WritePlan(error, List.of(), List.of(), null, null, null, null);
    }

    TxnRequest transaction() {
        TxnRequest.Builder txn =
                TxnRequest.newBuilder().addAllCompare(conditions).addAllSuccess(changes);
        if (firstNew != null) {
            txn.addFailure(TxnOps.range(NodeLayout.directory(firstNew)));
            txn.addFailure(TxnOps.range(RangeRequest.newBuilder()
                    .setKey(NodeLayout.after(NodeLayout.directory(firstNew)))
                    .setRangeEnd(NodeLayout.directoryEnd(firstNew))
                    .setLimit(1)
                    .setKeysOnly(true)
                    .build()));
        }
        return txn.build();
    }

    /**
     * Sends a transaction. A full store refuses every put, so a deletion is then sent again without its record. Waits
     * see it as one by a v3 client.
     */
    static CompletionStage<TxnResponse> send(V3Store v3, TxnRequest txn) {
        return v3.txn(txn).exceptionallyCompose(failure -> {
            List<RequestOp> unrecorded = txn.getSuccessList().stream()
                    .filter(op -> !op.getRequestPut().getKey().equals(NodeLayout.ACTION))
                    .toList();
            if (!V3Failure.isOf(failure, V3Failure.Kind.NO_SPACE)
                    || unrecorded.stream().anyMatch(RequestOp::hasRequestPut)) {
                return CompletableFuture.failedStage(failure);
            }
            // If the conditions fail now, the first attempt may have been applied.
            return v3.txn(txn.toBuilder()
                            .clearSuccess()
                            .addAllSuccess(unrecorded)
                            .build())
                    .thenCompose(response -> response.getSucceeded()
                            ? CompletableFuture.completedStage(response)
                            : CompletableFuture.failedStage(failure));
        });
    }

    /** Adds what a blind write learns only from its transaction, which first reads the file and its facts. */
    WritePlan completedBy(TxnResponse response) {
        if (record == null || node == null || !record.isBlind()) {
            return this;
        }
        Node prev = Node.file(node.path(), Objects.requireNonNull(read(response, 0)), read(response, 1));
        Node written = record.quiet() ? node.withValue(Objects.requireNonNull(prev.value())) : node;
        return new WritePlan(null, conditions, changes, record, written, prev, firstNew);
    }

    /** The directory that does not exist although the failed transaction has found keys below it, or null. */
    @Nullable
    String directoryToSweep(TxnResponse failed) {
        return firstNew != null && read(failed, 0) == null && read(failed, 1) != null ? firstNew : null;
    }

    private static @Nullable KeyValue read(TxnResponse response, int index) {
        RangeResponse range = response.getResponses(index).getResponseRange();
        return range.getKvsCount() == 0 ? null : range.getKvs(0);
    }

    /** Removes the keys that an expired directory has left, and records this as its expiration. */
    static TxnRequest sweep(String directory, long nowNanos, @Nullable ByteString entry, Node ended) {
        Node gone = new Node(directory, true, null, 0, ended.created(), 0, 0, List.of());
        ActionRecord told = new ActionRecord(ActionRecord.EXPIRE, false, true, nowNanos, gone, ended);
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(TxnOps.created(NodeLayout.directory(directory), 0))
                .addSuccess(TxnOps.delete(NodeLayout.directory(directory), NodeLayout.directoryEnd(directory)))
                .addSuccess(TxnOps.delete(NodeLayout.facts(directory, true), NodeLayout.factsEnd(directory)))
                .addSuccess(TxnOps.put(NodeLayout.ACTION, told.encode(), 0));
        if (entry != null) {
            txn.addSuccess(TxnOps.delete(entry));
        }
        return txn.build();
    }
}
