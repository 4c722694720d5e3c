package dev.cairn.it.oracle;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The revisions in which a transaction may have deleted a key and put it again. A compaction at exactly such a revision
 * makes etcd lose the key, so that it can no longer be compared; {@link RecreatedKeysTest} shows this. Only a deletion
 * with an open end gets past the check for duplicate keys. Confined to the run's thread.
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

    private static boolean putsDeletedKey(TxnRequest request, TxnResponse response) {
        List<ByteString> deletedFrom = new ArrayList<>();
        for (ExecutedOperation executed : ExecutedOperation.of(request, response.toBuilder())) {
            RequestOp operation = executed.request();
            if (operation.hasRequestPut()) {
                ByteString key = operation.getRequestPut().getKey();
                if (deletedFrom.stream().anyMatch(first -> KEY_ORDER.compare(first, key) <= 0)) {
                    return true;
                }
            } else if (executed.result().getResponseDeleteRange().getDeleted() > 0
                    && operation.getRequestDeleteRange().getRangeEnd().equals(CallSource.OPEN_END)) {
                deletedFrom.add(operation.getRequestDeleteRange().getKey());
            }
        }
        return false;
    }
}
