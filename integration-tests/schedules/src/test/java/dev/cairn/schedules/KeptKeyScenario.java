package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeptKey;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Two callers update a kept key, which may have lost its lease, while a third closes it. Each call returns, no value
 * replaces a later one of the same caller, and nothing is written after the close.
 */
final class KeptKeyScenario {
    private static final String KEY = "/kept";

    private final Schedule schedule;
    private final LockStore store = new LockStore(true);

    /** Gets a permit for each update, after some of which the key is closed. */
    private final Semaphore progress = new Semaphore(0);

    KeptKeyScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        ExecutorService loop = schedule.newLoop("io");
        Connection connection = ClientScenario.connect(store, loop, () -> 0);
        EtcdClient client = new BlockingClient(connection);
        KeptKey kept = client.keep(KEY, "first");
        boolean loses = schedule.oneIn(2);
        if (loses) {
            loop.execute(() -> store.revoke(store.keys.get(0).getLease()));
            schedule.awaitIdle();
        }

        schedule.start("a", () -> update(client, kept, List.of("a1", "a2")));
        schedule.start("b", () -> update(client, kept, List.of("b1")));
        int grants = loses ? 1 + schedule.below(2) : 1;
        int steps = schedule.oneIn(2) ? 0 : schedule.below(4);
        AtomicLong closedRevision = new AtomicLong();
        schedule.start("closing", () -> {
            store.grants.acquire(grants);
            progress.acquire(steps);
            kept.close();
            loop.execute(() -> closedRevision.set(store.revision()));
        });
        schedule.join();
        schedule.awaitIdle();

        assertThat(store.keys).as("keys left").isEmpty();
        assertThat(closedRevision).as("the revision after the close").hasValue(store.revision());
        connection.close(Duration.ofSeconds(1));
        connection.awaitThreads();
        schedule.awaitIdle();
        loop.shutdown();
    }

    private void update(EtcdClient client, KeptKey kept, List<String> values) {
        List<String> replaced = new ArrayList<>(List.of("first"));
        try {
            for (String value : values) {
                kept.update(value);
                progress.release();
                client.get(KEY).ifPresent(stored -> assertThat(stored.value()).isNotIn(replaced));
                replaced.add(value);
            }
        } catch (EtcdException e) {
            assertThat(e.reason()).isEqualTo(Reason.CLOSED);
        }
    }
}
