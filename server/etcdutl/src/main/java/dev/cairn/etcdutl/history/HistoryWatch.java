package dev.cairn.etcdutl.history;

import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reads the cluster's history in fragments. The Java client hands out a revision as a whole, which the deletion of
 * millions of keys would not fit.
 */
public interface HistoryWatch {
    /** Runs the request at an endpoint, and again at another one if that fails. */
    void atEndpoint(Consumer<WatchGrpc.WatchBlockingV2Stub> request) throws IOException;

    /**
     * Passes on the changes after one revision up to another.
     *
     * @param changes returns whether to go on
     * @return the compacted revision if that has ended the watch; otherwise 0
     */
    static long read(
            WatchGrpc.WatchBlockingV2Stub stub, KeyRange range, long after, long upTo, Predicate<KeyValue> changes) {
        var call = stub.withMaxInboundMessageSize(Integer.MAX_VALUE).watch();
        try {
            call.write(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(range.start())
                            .setRangeEnd(range.rangeEnd())
                            .setStartRevision(after + 1)
                            .setFragment(true))
                    .build());
            while (true) {
                WatchResponse response = next(call);
                if (response.getCompactRevision() > 0) {
                    return response.getCompactRevision();
                }
                if (response.getCanceled()) {
                    throw Status.FAILED_PRECONDITION
                            .withDescription(response.getCancelReason())
                            .asRuntimeException();
                }
                for (Event event : response.getEventsList()) {
                    if (event.getKv().getModRevision() > upTo || !changes.test(event.getKv())) {
                        return 0;
                    }
                }
                if (!response.getCreated()
                        && response.getEventsCount() == 0
                        && response.getHeader().getRevision() >= upTo) {
                    return 0;
                }
            }
        } catch (StatusException e) {
            throw e.getStatus().asRuntimeException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.asRuntimeException();
        } finally {
            call.cancel("the history is read", null);
        }
    }

    /** A member reports its progress only once it has sent all earlier events. Until then it ignores the request. */
    private static WatchResponse next(BlockingClientCall<WatchRequest, WatchResponse> call)
            throws StatusException, InterruptedException {
        while (true) {
            try {
                WatchResponse response = call.read(100, TimeUnit.MILLISECONDS);
                if (response == null) {
                    throw Status.UNAVAILABLE
                            .withDescription("the member has ended the watch")
                            .asException();
                }
                return response;
            } catch (TimeoutException e) {
                call.write(WatchRequest.newBuilder()
                        .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                        .build());
            }
        }
    }
}
