package dev.cairn.v2;

import com.google.protobuf.ByteString;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Removes the contents of expired directories. The lease deletes only the directory's marker, which hides everything
 * below it. Runs on the leader, or on all Cairn voters while etcd leads. Each transaction is conditional on the state
 * it was based on, so that two members sweeping at once, or one that stops halfway, do no harm. Confined to the
 * callbacks of the store.
 */
public final class ExpiredDirectorySweep {
    /** Maximum number of entries examined in one round. */
    private static final int ROUND = 100;

    private final V3Store v3;
    private final Clocks clocks;

    public ExpiredDirectorySweep(V3Store v3, Clocks clocks) {
        this.v3 = v3;
        this.clocks = clocks;
    }

    /** Runs one round; completes with the number of entries removed. */
    public CompletionStage<Integer> round() {
        RangeRequest due = RangeRequest.newBuilder()
                .setKey(NodeLayout.expiringFrom(0))
                .setRangeEnd(NodeLayout.expiringFrom(clocks.wallNanos()))
                .setLimit(ROUND)
                .setSerializable(true)
                .build();
        return v3.range(due).thenCompose(response -> next(new ArrayDeque<>(response.getKvsList()), 0));
    }

    private CompletionStage<Integer> next(ArrayDeque<KeyValue> entries, int gone) {
        KeyValue entry = entries.poll();
        if (entry == null) {
            return CompletableFuture.completedFuture(gone);
        }
        return sweep(entry).thenCompose(removed -> next(entries, gone + (removed ? 1 : 0)));
    }

    private CompletionStage<Boolean> sweep(KeyValue entry) {
        String path = NodeLayout.pathOfExpiring(entry.getKey());
        TxnRequest read = TxnRequest.newBuilder()
                .addSuccess(TxnOps.range(serializable(NodeLayout.directory(path))))
                .addSuccess(TxnOps.range(serializable(NodeLayout.facts(path, true))))
                .addSuccess(TxnOps.range(RangeRequest.newBuilder()
                        .setKey(NodeLayout.directory(path))
                        .setRangeEnd(NodeLayout.directoryEnd(path))
                        .setLimit(1)
                        .setKeysOnly(true)
                        .setSerializable(true)
                        .build()))
                .build();
        return v3.txn(read).thenCompose(found -> sweep(entry, path, found));
    }

    private CompletionStage<Boolean> sweep(KeyValue entry, String path, TxnResponse found) {
        KeyValue marker = first(found, 0);
        KeyValue facts = first(found, 1);
        long time = NodeLayout.timeOfExpiring(entry.getKey());
        if (marker != null) {
            if (Node.directory(path, marker, facts).expiration() == time) {
                // The lease of the directory has not expired yet.
                return CompletableFuture.completedFuture(false);
            }
            return v3.txn(TxnRequest.newBuilder()
                            .addCompare(TxnOps.modified(marker.getKey(), marker.getModRevision()))
                            .addSuccess(TxnOps.delete(entry.getKey()))
                            .build())
                    .thenApply(TxnResponse::getSucceeded);
        }
        if (first(found, 2) == null) {
            return v3.txn(TxnRequest.newBuilder()
                            .addCompare(TxnOps.empty(NodeLayout.directory(path), NodeLayout.directoryEnd(path)))
                            .addSuccess(TxnOps.delete(entry.getKey()))
                            .addSuccess(TxnOps.delete(NodeLayout.facts(path, true), NodeLayout.factsEnd(path)))
                            .build())
                    .thenApply(TxnResponse::getSucceeded);
        }
        long created = createdOf(entry);
        Node ended = new Node(path, true, null, created, created, time, 0, List.of());
        return remove(v3, ended, time, entry.getKey());
    }

    /** Completes with whether the keys were removed, see {@link WritePlan#sweep}. */
    static CompletionStage<Boolean> remove(V3Store v3, Node ended, long nowNanos, @Nullable ByteString entry) {
        return WritePlan.send(v3, WritePlan.sweep(ended.path(), nowNanos, entry, ended))
                .thenApply(response -> {
                    if (response.getSucceeded()) {
                        v3.swept(ended.path(), response.getHeader().getRevision());
                    }
                    return response.getSucceeded();
                });
    }

    /** The creation revision of the directory as stored in its entry; 0 stands for the revision of the entry itself. */
    private static long createdOf(KeyValue entry) {
        try {
            long created = Long.parseLong(entry.getValue().toStringUtf8());
            return created == 0 ? entry.getModRevision() : created;
        } catch (NumberFormatException e) {
            return entry.getModRevision();
        }
    }

    private static RangeRequest serializable(ByteString key) {
        return RangeRequest.newBuilder().setKey(key).setSerializable(true).build();
    }

    private static @Nullable KeyValue first(TxnResponse found, int index) {
        var range = found.getResponses(index).getResponseRange();
        return range.getKvsCount() == 0 ? null : range.getKvs(0);
    }
}
