package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * The indicator is up while the client is in contact with a quorum. It reports what the listeners were told last, so a
 * probe sends no request and never blocks. Thread-safe.
 */
final class EtcdHealthIndicator implements HealthIndicator, AutoCloseable {
    private final EtcdClient client;
    private volatile boolean hasQuorum;
    private volatile @Nullable Throwable nodeFailure;
    private final Consumer<Boolean> listener = contact -> hasQuorum = contact;

    EtcdHealthIndicator(EtcdClient client) {
        this.client = client;
        client.addQuorumListener(listener);
    }

    void nodeFailed(Throwable failure) {
        nodeFailure = failure;
    }

    @Override
    public Health health() {
        Throwable failure = nodeFailure;
        if (failure != null) {
            return Health.down(failure).withDetail("quorum", false).build();
        }
        boolean contact = hasQuorum;
        return (contact ? Health.up() : Health.down())
                .withDetail("quorum", contact)
                .build();
    }

    @Override
    public void close() {
        client.removeQuorumListener(listener);
    }
}
