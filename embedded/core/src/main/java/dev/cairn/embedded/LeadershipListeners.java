package dev.cairn.embedded;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells listeners whether a node leads. Each listener has one call at a time, with the latest state. Thread-safe. */
final class LeadershipListeners {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipListeners.class);

    private final BooleanSupplier leads;
    private final Executor callbacks;
    private final Map<Consumer<Boolean>, Delivery> listeners = new ConcurrentHashMap<>();

    LeadershipListeners(BooleanSupplier leads, Executor callbacks) {
        this.leads = leads;
        this.callbacks = callbacks;
    }

    void add(Consumer<Boolean> listener) {
        listeners.computeIfAbsent(listener, Delivery::new).request();
    }

    void remove(Consumer<Boolean> listener) {
        listeners.remove(listener);
    }

    /** The state may have changed. Does not block. */
    void changed() {
        listeners.values().forEach(Delivery::request);
    }

    private final class Delivery {
        private final Consumer<Boolean> listener;

        /** Whoever raises it from 0 starts the delivery, which goes on until it has seen every request. */
        private final AtomicInteger requests = new AtomicInteger();

        private @Nullable Boolean told;

        Delivery(Consumer<Boolean> listener) {
            this.listener = listener;
        }

        void request() {
            if (requests.getAndIncrement() == 0) {
                callbacks.execute(this::deliver);
            }
        }

        private void deliver() {
            for (int seen = requests.get(); seen > 0; seen = requests.addAndGet(-seen)) {
                Boolean now = leads.getAsBoolean();
                if (!now.equals(told) && listeners.get(listener) == this) {
                    told = now;
                    tell(now);
                }
            }
        }

        private void tell(Boolean now) {
            try {
                listener.accept(now);
            } catch (RuntimeException e) {
                LOG.warn("leadership listener failed", e);
            }
        }
    }
}
