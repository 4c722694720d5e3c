package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.function.Consumer;

/**
 * The calls that an outer call makes to its own member, with the permissions of its caller. Confined to the event loop
 * of the outer call: the methods are called there, and the results are delivered there, always asynchronously.
 */
public interface MemberCalls {
    /** Makes a unary call. It cannot be cancelled, because it may already have been applied. */
    <Q, R> void call(MethodDescriptor<Q, R> method, Q request, InnerCallListener<R> reply);

    /** Returns a watch that starts with the first {@link Watch#next}. */
    Watch watch(WatchCreateRequest request, WatchListener listener);

    /**
     * Renews the lease periodically until the returned task is run. A failed renewal is ignored; the next one follows
     * as scheduled.
     */
    Runnable keepAlive(long lease);

    /** Renews the lease once. A failure is ignored. */
    void renew(long lease);

    /** Reports when the caller may no longer write the key, until the returned task is run. */
    Runnable followPermission(ByteString key, Consumer<Status> lost);

    /** A running watch. */
    interface Watch {
        /**
         * Requests one more response, after the previous one has arrived. Events that occur in the meantime are queued
         * in the watch hub, within its bounds.
         */
        void next();

        /** Ends the watch. The listener gets no more events. Has no effect when repeated. */
        void cancel();
    }

    /** Receives the events of a watch. */
    interface WatchListener {
        /** The response to one call of {@link Watch#next}. */
        void onResponse(WatchResponse response);

        /** The member has ended the stream. */
        void onClosed(Status status);
    }
}
