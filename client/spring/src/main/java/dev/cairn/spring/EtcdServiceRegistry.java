package dev.cairn.spring;

import dev.cairn.client.Compare;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeptKey;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;

/**
 * Registers instances as {@linkplain EtcdClient#keep kept keys}. A registered instance has its key unless it is
 * suspended, and its status is UP while it has one. Thread-safe.
 */
final class EtcdServiceRegistry implements ServiceRegistry<Registration>, AutoCloseable {
    private static final String UP = "UP";
    private static final String OUT_OF_SERVICE = "OUT_OF_SERVICE";

    private final EtcdClient client;
    private final String prefix;

    // Guarded by this. Each is by the key of the instance.
    private final Map<String, String> registered = new HashMap<>();
    private final Set<String> suspended = new HashSet<>();
    private final Map<String, KeptKey> kept = new HashMap<>();

    EtcdServiceRegistry(EtcdClient client, String prefix) {
        this.client = client;
        this.prefix = prefix;
    }

    /** Fails as a registration would, but writes nothing: etcd checks the permissions for a branch that it skips. */
    void check(Registration registration) {
        String key = keyOf(registration);
        client.commit(Txn.when(Compare.exists(key), Compare.absent(key)).then(Op.put(key, "")));
    }

    @Override
    public synchronized void register(@Nullable Registration registration) {
        String key = keyOf(registration);
        String value = Instance.of(Objects.requireNonNull(registration)).json();
        KeptKey known = kept.get(key);
        if (known != null) {
            known.update(value);
        } else if (!suspended.contains(key)) {
            kept.put(key, client.keep(key, value));
        }
        registered.put(key, value);
    }

    @Override
    public synchronized void deregister(@Nullable Registration registration) {
        String key = keyOf(registration);
        registered.remove(key);
        release(key);
    }

    /** Takes the key away for a time. An instance that an operator has taken out of service stays out afterwards. */
    synchronized void setSuspended(Registration registration, boolean isSuspended) {
        String key = keyOf(registration);
        if (isSuspended) {
            suspended.add(key);
            release(key);
            return;
        }
        suspended.remove(key);
        String value = registered.get(key);
        if (value != null && !kept.containsKey(key)) {
            kept.put(key, client.keep(key, value));
        }
    }

    private void release(String key) {
        KeptKey known = kept.remove(key);
        if (known != null) {
            known.close();
        }
    }

    private String keyOf(@Nullable Registration registration) {
        Instance instance = Instance.of(Objects.requireNonNull(registration));
        return registration instanceof OwnRegistration ? instance.uniqueKey(prefix) : instance.key(prefix);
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
        return (T) (kept.containsKey(keyOf(registration)) ? UP : OUT_OF_SERVICE);
    }

    @Override
    public synchronized void close() {
        kept.values().forEach(KeptKey::close);
        kept.clear();
        registered.clear();
    }
}
