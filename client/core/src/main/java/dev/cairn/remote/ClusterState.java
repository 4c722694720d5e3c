package dev.cairn.remote;

import dev.cairn.proto.etcdserverpb.DeleteRangeResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** The facts that a client has learnt about one cluster, from any of its members. Thread-safe. */
final class ClusterState {
    private final AtomicLong revision = new AtomicLong();

    /** The token of the latest call that had a token. Probes borrow it. */
    private final AtomicReference<String> token = new AtomicReference<>("");

    private final Consumer<ClusterState> onRollback;

    /** @param onRollback is told when this cluster has lost revisions. It must not block */
    ClusterState(Consumer<ClusterState> onRollback) {
        this.onRollback = onRollback;
    }

    /** Returns the highest revision that a response has shown. */
    long revision() {
        return revision.get();
    }

    /** Notes the revision of any response that shows keys. */
    void observe(Object response) {
        revision.accumulateAndGet(headerOf(response).getRevision(), Math::max);
    }

    /**
     * A linearizable call has shown a lower revision than was known before it began, so the cluster was restored from a
     * backup.
     */
    void reportRollback() {
        onRollback.accept(this);
    }

    /** A gRPC proxy has shown a lower revision. That is no proof of a restore, because it may come from a cache. */
    void goBackTo(long shown) {
        revision.set(shown);
    }

    /** Returns the header of a response. It is empty for a response that shows no keys. */
    static ResponseHeader headerOf(Object response) {
        if (response instanceof RangeResponse range) {
            return range.getHeader();
        }
        if (response instanceof PutResponse put) {
            return put.getHeader();
        }
        if (response instanceof DeleteRangeResponse delete) {
            return delete.getHeader();
        }
        if (response instanceof TxnResponse txn) {
            return txn.getHeader();
        }
        return response instanceof WatchResponse watch ? watch.getHeader() : ResponseHeader.getDefaultInstance();
    }

    String token() {
        return Objects.requireNonNull(token.get());
    }

    void useToken(String used) {
        if (!used.isEmpty()) {
            token.set(used);
        }
    }

    void forgetToken(String refused) {
        token.updateAndGet(latest -> refused.equals(latest) ? "" : latest);
    }
}
