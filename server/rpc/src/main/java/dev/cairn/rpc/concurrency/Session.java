package dev.cairn.rpc.concurrency;

import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import io.grpc.Status;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * The lease to which a call's key is attached: the client's own, or one that the server grants for the call. The client
 * keeps its own lease alive. A granted lease is kept alive while the call waits, and then lives on for its remaining
 * time. It is not revoked, because the client may have received the key that is attached to it. Confined to the event
 * loop of the call.
 */
final class Session {
    /** The TTL of a lease that the server grants, as in etcd. */
    static final long TTL_SECONDS = 60;

    private static final long NO_LEASE = 0;

    private final MemberCalls calls;
    private final long requested;
    private Runnable keeper = () -> {};

    Session(MemberCalls calls, long requested) {
        this.calls = calls;
        this.requested = requested;
    }

    /** Whether the lease was granted for this call, so that no other call can use it yet. */
    boolean isGranted() {
        return requested == NO_LEASE;
    }

    /** Passes on the lease's ID, immediately if the client has given one. Does not check that a given lease exists. */
    void open(LongConsumer opened, Consumer<Status> failed) {
        if (!isGranted()) {
            opened.accept(requested);
            return;
        }
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
        calls.call(
                LeaseGrpc.getLeaseGrantMethod(),
                request,
                InnerCallListener.of(granted -> opened.accept(granted.getID()), failed));
    }

    /** The call begins to wait, so a granted lease must be kept alive. */
    void keepAlive(long lease) {
        if (isGranted()) {
            keeper = calls.keepAlive(lease);
        }
    }

    /** The call is over. */
    void close() {
        keeper.run();
        keeper = () -> {};
    }
}
