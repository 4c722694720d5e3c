package consumer.cost;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.spring.CairnAutoConfiguration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;

/** The jobs with Cairn's client and its starter. Confined to the benchmark's thread. */
final class CairnApplication implements Application {
    private final EtcdClient client;
    private final AnnotationConfigApplicationContext spring = new AnnotationConfigApplicationContext();
    private final List<LockRegistryLeaderInitiator> initiators = new ArrayList<>();

    CairnApplication(String url) {
        client = EtcdClient.connect(url).withTimeout(Duration.ofMinutes(2));
    }

    @Override
    public void campaign() {
        if (!spring.isActive()) {
            spring.registerBean(EtcdClient.class, () -> client);
            spring.register(CairnAutoConfiguration.class);
            spring.refresh();
        }
        LockRegistryLeaderInitiator initiator = new LockRegistryLeaderInitiator(spring.getBean(LockRegistry.class));
        initiators.add(initiator);
        initiator.start();
    }

    @Override
    public void watch(String key, long afterRevision, Runnable onChange) {
        client.watch(KeyRange.key(key), afterRevision).forEach(events -> onChange.run());
    }

    @Override
    public void queueFor(String lock) {
        client.async().withLock(lock, Duration.ofDays(1), CompletableFuture::completedFuture);
    }

    @Override
    public IntSupplier cache(String prefix) {
        KeyCache cache = client.cache(prefix);
        return () -> cache.view().keyValues().size();
    }

    @Override
    public void keep(String key) {
        client.keep(key, key);
    }

    @Override
    public void close() {
        initiators.forEach(LockRegistryLeaderInitiator::stop);
        spring.close();
        client.close();
    }
}
