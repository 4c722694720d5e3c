package dev.cairn.clientcore;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Revokes leases, however long an outage takes. No new lease is granted during an outage. Confined to the client
 * thread.
 */
final class LeaseRevocations {
    private final Map<AsyncOperation<?>, Runnable> pending = new HashMap<>();
    private final List<Runnable> waiting = new ArrayList<>();

    /**
     * @param sequel runs after the revocation, also if that is refused
     * @param onEnd also runs if the lease is left to expire
     */
    void revoke(ClientOperations caller, long lease, @Nullable AsyncOperation<?> sequel, Runnable onEnd) {
        AsyncOperation<?> call = caller.repeatable(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(lease).build());
        start(sequel == null ? call : call.andFinally(sequel), onEnd);
    }

    private void start(AsyncOperation<?> call, Runnable onEnd) {
        pending.put(call, onEnd);
        call.start(response -> end(call), failure -> end(call));
    }

    private void end(AsyncOperation<?> call) {
        call.cancel();
        Objects.requireNonNull(pending.remove(call)).run();
        if (pending.isEmpty()) {
            waiting.forEach(Runnable::run);
            waiting.clear();
        }
    }

    void whenNoneLeft(Runnable action) {
        if (pending.isEmpty()) {
            action.run();
        } else {
            waiting.add(action);
        }
    }

    void cancel() {
        List.copyOf(pending.keySet()).forEach(this::end);
    }
}
