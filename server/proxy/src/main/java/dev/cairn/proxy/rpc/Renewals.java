package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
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
import java.util.function.Consumer;

/**
 * Renews leases. Requests that arrive while a renewal of their lease is in flight share the next one. They cannot share
 * that one, because a client counts the TTL from its own request. Thread-safe. Renewals in flight are bounded by the
 * client streams; one that is not answered within {@link #LIMIT_SECONDS} fails.
 */
final class Renewals {
    static final int LIMIT_SECONDS = 10;

    private final LeaseGrpc.LeaseStub members;
    private final ReentrantLock lock = new ReentrantLock();

    /** For each lease with a renewal in flight, the requests that wait for the next one. */
    @GuardedBy("lock")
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
        lock.lock();
        try {
            List<Waiting> next = inFlight.putIfAbsent(lease, new ArrayList<>());
            if (next != null) {
                next.add(waiting);
                return;
            }
        } finally {
            lock.unlock();
        }
        send(caller.shared(), lease, List.of(waiting));
    }

    /** Sends one request on a stream of its own, which costs no more than a unary call. */
    private void send(Caller caller, Lease lease, List<Waiting> sharing) {
        StreamObserver<LeaseKeepAliveResponse> responses = new StreamObserver<>() {
            private boolean settled;

            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                settle(waiting -> waiting.renewed(response));
            }

            @Override
            public void onError(Throwable error) {
                settle(waiting -> waiting.failed(Status.fromThrowable(error)));
            }

            @Override
            public void onCompleted() {
                settle(waiting -> waiting.failed(Status.UNAVAILABLE.withDescription("stream closed by member")));
            }

            private void settle(Consumer<Waiting> outcome) {
                if (!settled) {
                    settled = true;
                    List<Waiting> next = takeNext(lease);
                    sharing.forEach(outcome);
                    if (!next.isEmpty()) {
                        send(caller, lease, next);
                    }
                }
            }
        };
        caller.runApart(() -> {
            StreamObserver<LeaseKeepAliveRequest> stream =
                    members.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS).leaseKeepAlive(responses);
            stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build());
            stream.onCompleted();
        });
    }

    /** Ends the renewal in flight, and returns the requests for the next one, which is then in flight. */
    private List<Waiting> takeNext(Lease lease) {
        lock.lock();
        try {
            List<Waiting> next = inFlight.remove(lease);
            if (next == null || next.isEmpty()) {
                return List.of();
            }
            inFlight.put(lease, new ArrayList<>());
            return next;
        } finally {
            lock.unlock();
        }
    }
}
