package dev.cairn.v2.http;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.config.AuditSettings;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.memory.MemoryQueue.Ticket;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.TxnResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.rpc.Outcomes;
import dev.cairn.rpc.concurrency.InnerCallListener;
import dev.cairn.rpc.concurrency.MemberCalls;
import dev.cairn.v2.NodeLayout;
import dev.cairn.v2.V3Failure;
import dev.cairn.v2.V3Store;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements the v3 store of the v2 API by calls to this member. Confined like those calls. */
public final class MemberV3Store implements V3Store {
    /** The maximum length of a response with more than one key. */
    private static final int PAGE_BYTES_MAX = 4 << 20;

    private final ResponseLanes lanes;
    private final MemberCalls calls;
    private final MemberStatus status;
    private final Executor callbacks;
    private final Executor readers;
    private final AuditLog audit;

    private ResponseReservation held;
    private Runnable endWait = () -> {};
    private boolean abandoned;

    /**
     * @param callbacks runs the callbacks of the calls
     * @param readers runs long tasks; bounded, rejects tasks when it is full
     */
    public MemberV3Store(
            MemberCalls calls,
            MemberStatus status,
            Executor callbacks,
            Executor readers,
            AuditLog audit,
            ResponseLanes lanes) {
        this.lanes = lanes;
        this.held = ResponseReservation.of(lanes, null);
        this.audit = audit;
        this.calls = calls;
        this.status = status;
        this.callbacks = callbacks;
        this.readers = readers;
    }

    @Override
    public CompletionStage<RangeResponse> range(RangeRequest request) {
        ResponseReservation memory = ResponseReservation.urgent(lanes.account());
        int bytesMax = request.getLimit() == 1 ? Integer.MAX_VALUE : PAGE_BYTES_MAX;
        MethodDescriptor<RangeRequest, Optional<RangeResponse>> method = KVGrpc.getRangeMethod().toBuilder(
                        KVGrpc.getRangeMethod().getRequestMarshaller(), new BoundedMarshaller(bytesMax, memory))
                .build();
        // The caller processes the response synchronously and reserves memory for the parts that it keeps.
        CompletableFuture<RangeResponse> reply = new CompletableFuture<>();
        call(method, request).whenComplete((response, failure) -> {
            if (failure != null) {
                reply.completeExceptionally(failure);
            } else if (response.isPresent()) {
                reply.complete(response.get());
            } else {
                reply.completeExceptionally(tooLarge());
            }
            memory.close();
        });
        return reply;
    }

    private static V3Failure tooLarge() {
        return new V3Failure(V3Failure.Kind.TOO_LARGE, EtcdError.RESPONSE_TOO_LARGE.message());
    }

    /**
     * Decodes a response only if it is short enough and there is memory for it; otherwise the result is empty.
     *
     * @param memory reserves the length of the response
     */
    private record BoundedMarshaller(int bytesMax, ResponseReservation memory)
            implements MethodDescriptor.Marshaller<Optional<RangeResponse>> {
        @Override
        public Optional<RangeResponse> parse(InputStream encoded) {
            try {
                int length = encoded.available();
                return length <= bytesMax && memory.tryTake(length)
                        ? Optional.of(RangeResponse.parseFrom(encoded))
                        : Optional.empty();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public InputStream stream(Optional<RangeResponse> reply) {
            throw new IllegalStateException("a client does not encode responses");
        }
    }

    @Override
    public CompletionStage<TxnResponse> txn(TxnRequest request) {
        return call(KVGrpc.getTxnMethod(), request);
    }

    @Override
    public CompletionStage<LeaseGrantResponse> grant(LeaseGrantRequest request) {
        return call(LeaseGrpc.getLeaseGrantMethod(), request);
    }

    @Override
    public void revoke(long lease) {
        calls.call(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(lease).build(),
                new InnerCallListener<LeaseRevokeResponse>() {
                    @Override
                    public void complete(LeaseRevokeResponse response) {
                        // No caller waits for the result.
                    }

                    @Override
                    public void fail(Status failure) {
                        // The lease expires by itself.
                    }
                });
    }

    @Override
    public void renew(long lease) {
        calls.renew(lease);
    }

    @Override
    public void swept(String directory, long revision) {
        var keys = new AuditRecord.Keys(
                "delete", new KeyRange(NodeLayout.directory(directory), NodeLayout.directoryEnd(directory)));
        var action = new AuditRecord.Action(AuditSettings.Kind.WRITE, "DirectoryExpiry", List.of(keys), "", 0);
        audit.add(new AuditRecord(System.currentTimeMillis(), AuditRecord.Client.SERVER, action, "OK", revision, true));
    }

    @Override
    public Watch watch(WatchCreateRequest request, WatchListener listener) {
        MemberCalls.Watch watch = calls.watch(request, new MemberCalls.WatchListener() {
            @Override
            public void onResponse(WatchResponse response) {
                listener.onResponse(response);
            }

            @Override
            public void onClosed(Status ended) {
                listener.onClosed(failure(ended));
            }
        });
        return new Watch() {
            @Override
            public void next() {
                watch.next();
            }

            @Override
            public void cancel() {
                watch.cancel();
            }
        };
    }

    @Override
    public RaftPosition position() {
        return new RaftPosition(status.committedIndex(), status.term());
    }

    @Override
    public void hold(long bytes) {
        if (!held.tryTake(bytes)) {
            throw new V3Failure(V3Failure.Kind.NO_ROOM, EtcdError.RESPONSE_TOO_LARGE.message());
        }
    }

    @Override
    public CompletionStage<?> awaitRoom() {
        CompletableFuture<@Nullable Void> granted = new CompletableFuture<>();
        Ticket ticket = held.nextTicket(() -> granted.complete(null));
        release();
        if (ticket == null || abandoned) {
            return CompletableFuture.failedFuture(tooLarge());
        }
        endWait = () -> {
            granted.completeExceptionally(tooLarge());
            ticket.cancel();
        };
        ticket.requestAndWake();
        return granted.thenRunAsync(() -> held = ResponseReservation.of(lanes, ticket), callbacks);
    }

    @Override
    public void abandon() {
        abandoned = true;
        endWait.run();
    }

    @Override
    public void release() {
        held.close();
        held = ResponseReservation.of(lanes, null);
    }

    @Override
    public <T> CompletionStage<T> runInBackground(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, readers).thenApplyAsync(done -> done, callbacks);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(
                    new V3Failure(V3Failure.Kind.OTHER, EtcdError.TOO_MANY_REQUESTS.message()));
        }
    }

    @Override
    public CompletionStage<?> awaitAtMost(CompletableFuture<@Nullable Void> event, long nanos) {
        return event.completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS).thenRunAsync(() -> {}, callbacks);
    }

    @Override
    public Executor callbacks() {
        return callbacks;
    }

    private <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
        CompletableFuture<R> reply = new CompletableFuture<>();
        calls.call(method, request, new InnerCallListener<R>() {
            @Override
            public void complete(R response) {
                reply.complete(response);
            }

            @Override
            public void fail(Status failure) {
                reply.completeExceptionally(failure(failure));
            }
        });
        return reply;
    }

    private static V3Failure failure(Status status) {
        String text = status.getDescription();
        if (text == null) {
            return new V3Failure(V3Failure.Kind.OTHER, status.getCode().name());
        }
        return new V3Failure(kindOf(status, text), text);
    }

    private static V3Failure.Kind kindOf(Status status, String text) {
        if (text.equals(EtcdError.COMPACTED.message())) {
            return V3Failure.Kind.COMPACTED;
        }
        if (text.equals(EtcdError.LEASE_NOT_FOUND.message())) {
            return V3Failure.Kind.LEASE_NOT_FOUND;
        }
        if (text.equals(EtcdError.NO_SPACE.message())) {
            return V3Failure.Kind.NO_SPACE;
        }
        if (Outcomes.exceedsQuota(status)) {
            return V3Failure.Kind.QUOTA_EXCEEDED;
        }
        return Outcomes.isRefusal(status) ? V3Failure.Kind.REFUSED : V3Failure.Kind.OTHER;
    }
}
