package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.Lock;
import dev.cairn.client.Op;
import dev.cairn.client.Txn;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** A counter that all instances share. No number is drawn twice. */
@Component
class Counter {
    private static final Logger LOG = LoggerFactory.getLogger(Counter.class);

    private final EtcdClient client;

    Counter(EtcdClient client) {
        this.client = client.withTimeout(Duration.ofSeconds(2));
    }

    @Scheduled(fixedDelay = 100)
    void draw() throws InterruptedException {
        try {
            client.tryLock("/locks/counter", Duration.ofSeconds(1)).ifPresent(this::increment);
        } catch (EtcdException e) {
            LOG.info("no number now: {}, {}", e.reason(), e.getMessage());
        }
    }

    private void increment(Lock lock) {
        try (lock) {
            long next = client.get("/counter")
                            .map(read -> Long.parseLong(read.value()))
                            .orElse(0L)
                    + 1;
            // The condition refuses a holder that has lost the lock, for example in a long pause.
            if (client.commit(Txn.when(lock.held()).then(Op.put("/counter", Long.toString(next))))
                    .succeeded()) {
                LOG.info("drew number {}", next);
            }
        }
    }
}
