package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/** Registers instances as {@linkplain EtcdClient#keep kept keys}. The status of one is UP while it has one. Thread-safe. */
final class EtcdServiceRegistry implements ServiceRegistry<Registration>, AutoCloseable {
    private static final String UP = "UP";
    private static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";

    private final EtcdClient client;
    private final String prefix;

    /** Guarded by this. */
    private final Map<String, KeptKey> kept = new HashMap<>();

    EtcdServiceRegistry(EtcdClient client, String prefix) {
        this.client = client;
        this.prefix = prefix;
    }

    @Override
    public synchronized void register(@Nullable Registration registration) {
        Instance instance = Instance.of(Objects.requireNonNull(registration));
        KeptKey known = kept.get(instance.key(prefix));
        if (known == null) {
            kept.put(instance.key(prefix), client.keep(instance.key(prefix), instance.json()));
        } else {
            known.update(instance.json());
        }
    }

    @Override
    public synchronized void deregister(@Nullable Registration registration) {
        KeptKey known =
                kept.remove(Instance.of(Objects.requireNonNull(registration)).key(prefix));
        if (known != null) {
            known.close();
        }
    }

    @Override
    public void setStatus(Registration registration, String status) {
        switch (status.toUpperCase(Locale.ROOT)) {
            case UP -> register(registration);
            case OUT_OF_SERVICE, "DOWN" -> deregister(registration);
            default ->
                throw new IllegalArgumentException("unknown status " + status + "; expected UP or OUT_OF_SERVICE");
        }
    }

    @Override
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The interface lets the caller choose the type.
    public synchronized <T> T getStatus(Registration registration) {
        return (T) (kept.containsKey(Instance.of(registration).key(prefix)) ? UP : OUT_OF_SERVICE);
    }

    @Override
    public synchronized void close() {
        kept.values().forEach(KeptKey::close);
        kept.clear();
    }
}
