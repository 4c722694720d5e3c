package dev.cairn.it.oracle;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.RequestOpOrBuilder;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Avoids two faults of etcd with a key that one transaction deletes and puts again; {@link RecreatedKeysTest} shows
 * them. A compaction at exactly that revision loses the key, and a put that keeps its value or lease crashes the
 * server. Only a deletion with an open end gets past the check for duplicate keys. Confined to the run's thread.
 */
final class RecreatedKeys {
    private static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

    private final Set<Long> revisions = new HashSet<>();

    void observe(TxnRequest request, TxnResponse response) {
        if (putsDeletedKey(request, response)) {
            revisions.add(response.getHeader().getRevision());
        }
    }

    /** The first revision from this one on at which etcd compacts correctly. */
    long safeCompaction(long revision) {
        return revisions.contains(revision) ? safeCompaction(revision + 1) : revision;
    }

    /** Clears the flags that keep the value or lease of a key that may have been deleted, because they crash etcd. */
    static TxnRequest safeTxn(TxnRequest request) {
        TxnRequest.Builder safe = request.toBuilder();
        clearKeepFlags(safe, List.of());
        return safe.build();
    }

    /** Returns the starts of the open ranges that may have been deleted before this transaction or in it. */
    private static Set<ByteString> clearKeepFlags(TxnRequest.Builder txn, Collection<ByteString> deletedBefore) {
        Set<ByteString> inEitherBranch = new HashSet<>();
        for (List<RequestOp.Builder> branch : List.of(txn.getSuccessBuilderList(), txn.getFailureBuilderList())) {
            Set<ByteString> deletedFrom = new HashSet<>(deletedBefore);
            for (RequestOp.Builder operation : branch) {
                if (operation.hasRequestTxn()) {
                    deletedFrom = clearKeepFlags(operation.getRequestTxnBuilder(), deletedFrom);
                } else if (putsInto(operation, deletedFrom)) {
                    operation.getRequestPutBuilder().clearIgnoreValue().clearIgnoreLease();
                } else if (deletesToTheEnd(operation)) {
                    deletedFrom.add(operation.getRequestDeleteRange().getKey());
                }
            }
            inEitherBranch.addAll(deletedFrom);
        }
        return inEitherBranch;
    }

    private static boolean putsInto(RequestOpOrBuilder operation, Collection<ByteString> deletedFrom) {
        ByteString key = operation.getRequestPut().getKey();
        return operation.hasRequestPut() && deletedFrom.stream().anyMatch(first -> KEY_ORDER.compare(first, key) <= 0);
    }

    private static boolean deletesToTheEnd(RequestOpOrBuilder operation) {
        return operation.getRequestDeleteRange().getRangeEnd().equals(CallSource.OPEN_END);
    }

    private static boolean putsDeletedKey(TxnRequest request, TxnResponse response) {
        List<ByteString> deletedFrom = new ArrayList<>();
        for (ExecutedOperation executed : ExecutedOperation.of(request, response.toBuilder())) {
            RequestOp operation = executed.request();
            if (putsInto(operation, deletedFrom)) {
                return true;
            }
            if (deletesToTheEnd(operation)
                    && executed.result().getResponseDeleteRange().getDeleted() > 0) {
                deletedFrom.add(operation.getRequestDeleteRange().getKey());
            }
        }
        return false;
    }
}
