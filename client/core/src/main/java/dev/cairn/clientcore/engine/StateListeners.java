package dev.cairn.clientcore.engine;

import dev.cairn.threads.OutOfMemory;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells listeners a state, and its changes. Each listener has one call at a time. A slow listener skips to the latest
 * state, but always hears that the state was false meanwhile. The public methods are for any thread, and do not block.
 */
public final class StateListeners {
    private final Connection connection;
    private final Supplier<@Nullable Boolean> state;
    private final Map<Consumer<Boolean>, Delivery> listeners = new ConcurrentHashMap<>();

    /** @param state runs on the client thread; null while the state is not known */
    public StateListeners(Connection connection, Supplier<@Nullable Boolean> state) {
        this.connection = connection;
        this.state = state;
    }

    public void add(Consumer<Boolean> listener) {
        add(listener, Scope.newRoot());
    }

    void add(Consumer<Boolean> listener, Scope scope) {
        listeners.putIfAbsent(listener, new Delivery(listener, scope));
        changed();
    }

    public void remove(Consumer<Boolean> listener) {
        Delivery delivery = listeners.remove(listener);
        if (delivery != null) {
            delivery.removed = true;
        }
    }

    /** Tells the listeners the state, if it has changed. */
    public void changed() {
        connection.thread.execute(() -> {
            Boolean now = state.get();
            if (now != null) {
                listeners.values().forEach(delivery -> delivery.update(now));
            }
        });
    }

    boolean isEmpty() {
        return listeners.isEmpty();
    }

    /** Reports false to the listeners of these scopes, and removes them. */
    void dismiss(Predicate<Scope> ended) {
        listeners.values().removeIf(delivery -> {
            if (!ended.test(delivery.scope)) {
                return false;
            }
            delivery.update(false);
            return true;
        });
    }

    /** Confined to the client thread, except for {@link #tell} and what it calls. */
    private final class Delivery {
        private final Consumer<Boolean> listener;
        private final Scope scope;
        private final Consumer<Throwable> resuming = error -> resume();
        private volatile boolean removed;
        private boolean busy;
        private @Nullable Boolean told;
        private boolean latest;
        private boolean owesFalse;

        Delivery(Consumer<Boolean> listener, Scope scope) {
            this.scope = scope;
            this.listener = listener;
        }

        void update(boolean now) {
            latest = now;
            owesFalse |= !now && Boolean.TRUE.equals(told);
            Boolean next = now && !owesFalse;
            if (!busy && !next.equals(told)) {
                connection.callbacks.runNow(() -> tell(next));
                busy = true;
                told = next;
                owesFalse = false;
            }
        }

        private void tell(boolean now) {
            try {
                call(now);
                resume();
            } catch (OutOfMemoryError e) {
                // The listener still has to hear of the next state.
                OutOfMemory.outlast(resuming, e);
            }
        }

        private void call(boolean now) {
            try {
                if (!removed) {
                    listener.accept(now);
                }
            } catch (Throwable e) {
                connection.warn("listener failed", e);
            }
        }

        private void resume() {
            connection.thread.execute(() -> {
                busy = false;
                update(latest);
            });
        }
    }
}
