package dev.cairn.v2;

import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store as seen by one request. Every call completes asynchronously, never from inside the call itself, and
 * callbacks run on one thread at a time. A call that fails completes with a {@link V3Failure}.
 */
public interface V3Store {
    /** The Raft index and term known to this member. */
    record RaftPosition(long index, long term) {}

    /**
     * Reads keys. A response that exceeds the memory bound fails with {@link V3Failure.Kind#TOO_LARGE}; the caller may
     * retry with a smaller limit.
     */
    CompletionStage<RangeResponse> range(RangeRequest request);

    CompletionStage<TxnResponse> txn(TxnRequest request);

    CompletionStage<LeaseGrantResponse> grant(LeaseGrantRequest request);

    /** Revokes a lease that no node uses any longer. There is no result: if it fails, the lease expires on its own. */
    void revoke(long lease);

    /** Gives a lease its TTL again. There is no result. */
    default void renew(long lease) {}

    /** A transaction has deleted the keys that an expired directory had left. */
    default void swept(String directory, long revision) {}

    Watch watch(WatchCreateRequest request, WatchListener listener);

    RaftPosition position();

    /**
     * Reserves memory for data from the store that is kept until the request has been answered.
     *
     * @throws V3Failure NO_ROOM if the bytes do not fit now
     */
    void hold(long bytes);

    /**
     * Releases what is held, and waits until it would fit together with the bytes that {@link #hold} has refused. The
     * caller drops its data, and reads it again afterwards. Fails with TOO_LARGE if waiting does not help.
     */
    CompletionStage<?> awaitRoom();

    /** The client has disconnected, so a wait for room fails. The request is counted until its reply ends. */
    default void abandon() {}

    /** Releases the reserved memory: the response was sent, or the client disconnected. Idempotent. */
    void release();

    /**
     * Runs work that may take long on another thread, where it does not block other requests. The stage completes on
     * the thread of the other callbacks.
     */
    <T> CompletionStage<T> runInBackground(Supplier<T> work);

    /** Completes on the thread of the other callbacks, when the event has happened or the time has passed. */
    CompletionStage<?> awaitAtMost(CompletableFuture<@Nullable Void> event, long nanos);

    /** Runs tasks on the thread of the callbacks. Any thread may use the executor. */
    Executor callbacks();

    /** An open watch. */
    interface Watch {
        /** Requests one more response. Until then, events stay in the store, within its bounds. */
        void next();

        /** Cancels the watch; its listener is not called again. Idempotent. */
        void cancel();
    }

    /** Receives the responses of a watch. */
    interface WatchListener {
        /** The response to one call of {@link Watch#next}. */
        void onResponse(WatchResponse response);

        /** The watch has ended; no more responses follow. */
        void onClosed(V3Failure cause);
    }
}
