package dev.cairn.v2;

import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads a node. With {@code quorum} the read is linearizable; otherwise it returns the state of this member. */
final class ReadRequest {
    /** A compaction between two pages of a listing makes the read start again; this bounds the attempts. */
    private static final int ATTEMPTS_MAX = 3;

    /** Longer responses are produced in parts. */
    private static final int PART_LENGTH = 64 << 10;

    private final V3Store v3;
    private final KeyRequest request;
    private final long nowNanos;
    private int attempts;

    ReadRequest(V3Store v3, KeyRequest request, long nowNanos) {
        this.v3 = v3;
        this.request = request;
        this.nowNanos = nowNanos;
    }

    CompletionStage<Reply> read() {
        boolean linearizable = request.quorum() && request.method().equals("GET");
        return LookupResult.lookUp(v3, request.path(), linearizable)
                .thenCompose(this::found)
                .handle((reply, failure) -> {
                    if (V3Failure.isOf(failure, V3Failure.Kind.COMPACTED) && ++attempts < ATTEMPTS_MAX) {
                        return read();
                    }
                    if (V3Failure.isOf(failure, V3Failure.Kind.NO_ROOM)) {
                        return v3.awaitRoom().thenCompose(room -> read());
                    }
                    return failure == null
                            ? CompletableFuture.completedFuture(reply)
                            : CompletableFuture.<Reply>failedFuture(failure);
                })
                .thenCompose(next -> next);
    }

    private CompletionStage<Reply> found(LookupResult found) {
        Node node = found.node();
        if (node == null) {
            return CompletableFuture.completedFuture(KeysApi.refused(found.missing()));
        }
        ByteString value = node.value();
        if (value != null && value.size() > PART_LENGTH) {
            // While it is sent, the value is held as bytes and as text of up to twice their size.
            v3.hold(3L * value.size());
        }
        CompletionStage<List<Node>> children = node.dir()
                ? DirectoryReader.read(v3, found.path(), request.recursive(), false, found.revision())
                : CompletableFuture.completedFuture(List.of());
        return children.thenCompose(listed -> listed.isEmpty()
                ? CompletableFuture.completedFuture(reply(found, node))
                : v3.runInBackground(() -> reply(found, node.withChildren(listed))));
    }

    private Reply reply(LookupResult found, Node node) {
        Iterator<String> parts = EventJson.parts(node, nowNanos, PART_LENGTH);
        String first = parts.next();
        if (parts.hasNext()) {
            return new Reply.Listed(EventJson.parts(node, nowNanos, PART_LENGTH), found.revision());
        }
        return new Reply.Complete(200, first, found.revision(), true);
    }
}
