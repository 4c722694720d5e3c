package dev.cairn.clientcore.engine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The revocations of leases that are under way. They go on however long an outage takes; their number is bounded,
 * because no new lease is granted meanwhile. Confined to the client thread.
 */
public final class LeaseRevocations {
    private final Map<AsyncOperation<?>, Runnable> pending = new HashMap<>();
    private final List<Runnable> waiting = new ArrayList<>();

    /** @param onEnd runs when the revocation has ended, also if it was refused or the lease is left to expire */
    public void start(AsyncOperation<?> call, Runnable onEnd) {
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
