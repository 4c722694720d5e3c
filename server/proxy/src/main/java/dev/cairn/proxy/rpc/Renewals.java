package dev.cairn.proxy.rpc;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases. Requests that arrive while a renewal of their lease is in flight share the next one. They cannot share
 * that one, because a client counts the TTL from its own request. Thread-safe.
 *
 * <p>A call to a member takes kilobytes, and one stream of a client can ask for a thousand of them. So the renewals in
 * flight have a limit, and further leases wait in order. A renewal fails {@link #LIMIT_SECONDS} after it was sent.
 * Its wait has no limit of its own, because a failure ends the client's stream, which then repeats all its renewals.
 */
public final class Renewals {
    static final int LIMIT_SECONDS = 10;

    private final LeaseGrpc.LeaseStub members;
    private final long inFlightMax;
    private final Object lock = new Object();

    /** For each lease that is due or in flight, the requests that wait for its next renewal. */
    @GuardedBy("lock")
    private final Map<Lease, Set<Waiting>> waiting = new HashMap<>();

    @GuardedBy("lock")
    private final Queue<Lease> due = new ArrayDeque<>();

    @GuardedBy("lock")
    private int inFlight;

    /** Sends on the caller's thread, but keeps a run of calls that fail at once from nesting. */
    private final Executor sender = MoreExecutors.newSequentialExecutor(Runnable::run);

    /** @param caller is not bound to a connection */
    private record Lease(long id, ProxiedCaller caller) {}

    private record Renewal(Lease lease, Set<Waiting> sharing) {}

    /** Called once, on the event loop of the member's connection. */
    public interface Waiting {
        void renewed(LeaseKeepAliveResponse response);

        void failed(Status status);
    }

    /** @param bytesMax the memory for the renewals in flight */
    public Renewals(Channel channel, long bytesMax) {
        members = LeaseGrpc.newStub(channel);
        inFlightMax = Math.max(1, bytesMax / MemberCallMemory.CALL_BYTES);
    }

    /** Renews a lease for a caller. Returns the task that withdraws the request; an outcome may still follow. */
    public Runnable renew(ProxiedCaller caller, long id, Waiting request) {
        Lease lease = new Lease(id, caller.shared());
        Set<Waiting> sharing;
        synchronized (lock) {
            if (!waiting.containsKey(lease)) {
                due.add(lease);
            }
            sharing = waiting.computeIfAbsent(lease, unknown -> new LinkedHashSet<>());
            sharing.add(request);
        }
        sendDue();
        return () -> {
            synchronized (lock) {
                sharing.remove(request);
            }
        };
    }

    private void sendDue() {
        sender.execute(() -> {
            for (Renewal next = takeDue(); next != null; next = takeDue()) {
                send(next);
            }
        });
    }

    /** Returns the next renewal, which is then in flight, or null if none may be sent now. */
    private @Nullable Renewal takeDue() {
        synchronized (lock) {
            while (inFlight < inFlightMax && !due.isEmpty()) {
                Lease lease = due.remove();
                Set<Waiting> sharing = Objects.requireNonNull(waiting.remove(lease));
                if (!sharing.isEmpty()) {
                    waiting.put(lease, new LinkedHashSet<>());
                    inFlight++;
                    return new Renewal(lease, sharing);
                }
            }
            return null;
        }
    }

    /** Sends one request on a stream of its own, which costs no more than a unary call. */
    private void send(Renewal renewal) {
        Lease lease = renewal.lease();
        StreamObserver<LeaseKeepAliveResponse> responses = new StreamObserver<>() {
            private boolean settled;

            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                settle(request -> request.renewed(response));
            }

            @Override
            public void onError(Throwable error) {
                settle(request -> request.failed(Status.fromThrowable(error)));
            }

            @Override
            public void onCompleted() {
                settle(request -> request.failed(Status.UNAVAILABLE.withDescription("stream closed by member")));
            }

            private void settle(Consumer<Waiting> outcome) {
                if (!settled) {
                    settled = true;
                    end(renewal).forEach(outcome);
                    sendDue();
                }
            }
        };
        lease.caller().runApart(() -> {
            StreamObserver<LeaseKeepAliveRequest> stream =
                    members.withDeadlineAfter(LIMIT_SECONDS, TimeUnit.SECONDS).leaseKeepAlive(responses);
            stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease.id()).build());
            stream.onCompleted();
        });
    }

    /** Ends a renewal in flight, and returns the requests that still wait for it. */
    private List<Waiting> end(Renewal renewal) {
        synchronized (lock) {
            inFlight--;
            if (!waiting.remove(renewal.lease(), Set.of())) {
                due.add(renewal.lease());
            }
            return List.copyOf(renewal.sharing());
        }
    }
}
