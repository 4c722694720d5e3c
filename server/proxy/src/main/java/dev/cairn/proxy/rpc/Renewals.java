package dev.cairn.proxy.rpc;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Renews leases. Requests for a lease whose renewal is already in flight share its response. Thread-safe. Renewals in
 * flight are bounded by the client streams; one that is not answered within {@link #LIMIT_SECONDS} fails.
 */
final class Renewals {
    static final int LIMIT_SECONDS = 10;

    private final LeaseGrpc.LeaseStub members;
    private final ReentrantLock lock = new ReentrantLock();
    private final Map<Lease, List<Waiting>> inFlight = new HashMap<>();

    private record Lease(long id, String token) {}

    /** Called once, on the event loop of the member's connection. */
    interface Waiting {
        void renewed(LeaseKeepAliveResponse response);

        void failed(Status status);
    }

    Renewals(Channel channel) {
        members = LeaseGrpc.newStub(channel);
    }

    /** Renews a lease on behalf of a caller. */
    void renew(Caller caller, long id, Waiting waiting) {
        Lease lease = new Lease(id, caller.token());
        List<Waiting> mine;
        lock.lock();
        try {
            List<Waiting> others = inFlight.get(lease);
            if (others != null) {
                others.add(waiting);
                return;
            }
            mine = new ArrayList<>(List.of(waiting));
            inFlight.put(lease, mine);
        } finally {
            lock.unlock();
        }
        caller.shared().runApart(() -> sendRenewal(lease, mine));
    }

    /** Sends one request on a stream of its own, which costs no more than a unary call. */
    private void sendRenewal(Lease lease, List<Waiting> mine) {
        StreamObserver<LeaseKeepAliveRequest> stream = members.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS)
                .leaseKeepAlive(new StreamObserver<>() {
                    @Override
                    public void onNext(LeaseKeepAliveResponse response) {
                        waitingFor(lease, mine).forEach(waiting -> waiting.renewed(response));
                    }

                    @Override
                    public void onError(Throwable error) {
                        Status status = Status.fromThrowable(error);
                        waitingFor(lease, mine).forEach(waiting -> waiting.failed(status));
                    }

                    @Override
                    public void onCompleted() {
                        Status ended = Status.UNAVAILABLE.withDescription("stream closed by member");
                        waitingFor(lease, mine).forEach(waiting -> waiting.failed(ended));
                    }
                });
        stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build());
        stream.onCompleted();
    }

    /**
     * Removes and returns the requests that share this renewal; empty when called again. Later requests start a new
     * renewal.
     */
    private List<Waiting> waitingFor(Lease lease, List<Waiting> mine) {
        lock.lock();
        try {
            if (inFlight.get(lease) != mine) {
                return List.of();
            }
            inFlight.remove(lease);
            return mine;
        } finally {
            lock.unlock();
        }
    }
}
