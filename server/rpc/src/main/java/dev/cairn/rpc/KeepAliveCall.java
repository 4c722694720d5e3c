package dev.cairn.rpc;

import dev.cairn.auth.Operation;
import dev.cairn.failpoint.FailPoints;
import dev.cairn.lease.Renewal;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Credentials;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.LeaderLessor;
import dev.cairn.member.api.LeaseRenewals;
import dev.cairn.member.api.ResponseHeaders;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * One keep-alive stream: one response per request, in order. The next request is read from the transport only after the
 * previous one was answered, so a renewal that has to wait for the log holds only one request.
 */
final class KeepAliveCall implements StreamObserver<LeaseKeepAliveRequest> {
    /** A fail point may delay a renewal for seconds. It must not block the event loop, which serves other clients. */
    private static final Executor RENEWING = FailPoints.areAny() ? ForkJoinPool.commonPool() : Runnable::run;

    private final LeaseRenewals renewals;
    private final LeaderLessor leader;
    private final ResponseHeaders headers;
    private final Access access;
    private final Credentials caller;
    private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;

    /** A refusal ends the call, and the client's end of stream may arrive after it. */
    private volatile boolean refused;

    /** The requests without an answer, plus one until the client has ended its stream. The call ends at 0. */
    private final AtomicInteger open = new AtomicInteger(1);

    KeepAliveCall(
            LeaderLessor leader,
            LeaseRenewals renewals,
            ResponseHeaders headers,
            Access access,
            ServerCallStreamObserver<LeaseKeepAliveResponse> call) {
        this.leader = leader;
        this.renewals = renewals;
        this.headers = headers;
        this.access = access;
        this.caller = Caller.current().credentials();
        this.call = call;
        call.disableAutoRequest();
        call.request(1);
        // Nothing to release, but without a handler late responses would throw.
        call.setOnCancelHandler(() -> {});
    }

    @Override
    public void onNext(LeaseKeepAliveRequest request) {
        open.incrementAndGet();
        access.check(
                Operation.LEASE_KEEP_ALIVE,
                request,
                caller,
                Completion.of(who -> RENEWING.execute(() -> renew(request.getID())), this::refuse));
    }

    @Override
    public void onError(Throwable cause) {
        // The call is over; there is nothing to release.
    }

    @Override
    public void onCompleted() {
        endIfDone();
    }

    private void endIfDone() {
        if (open.decrementAndGet() == 0 && !refused && !call.isCancelled()) {
            call.onCompleted();
        }
    }

    private void renew(long lease) {
        renewals.renew(lease, Completion.of(renewal -> handle(lease, renewal), this::refuse));
    }

    private void handle(long lease, Renewal renewal) {
        if (renewal.state() == Renewal.State.NOT_PRIMARY) {
            leader.renew(lease, Completion.of(ttlSeconds -> answer(lease, ttlSeconds), this::refuse));
        } else {
            answer(lease, renewal.ttlSeconds());
        }
    }

    private void refuse(EtcdError error) {
        refused = true;
        Calls.refuse(call, error);
    }

    private void answer(long lease, long ttlSeconds) {
        if (call.isCancelled()) {
            return;
        }
        call.onNext(LeaseKeepAliveResponse.newBuilder()
                .setHeader(headers.current())
                .setID(lease)
                .setTTL(ttlSeconds)
                .build());
        call.request(1);
        endIfDone();
    }
}
