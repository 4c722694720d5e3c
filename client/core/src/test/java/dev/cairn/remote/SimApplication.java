package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.Event;
import dev.cairn.client.KeptKey;
import dev.cairn.client.KeyCache;
import dev.cairn.client.KeyRange;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Lock;
import dev.cairn.client.Query;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.SimulatedEngine;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Writes, reads, watches, caches, locks and keeps a key with one client, and checks each result against the ledger. */
final class SimApplication {
    static final String DATA = "/data/";

    private final SimNetwork network;
    private final SimLedger ledger;
    private final BlockingClient client;
    private final String keptKey;
    private final Supplier<SimStore> current;

    boolean writes = true;
    private @Nullable KeyCache cache;
    private @Nullable Lock lock;
    private @Nullable String watched;
    private @Nullable SimStore lastWrittenTo;
    private String keptValue = "";
    private long writtenNanos;
    private long lockedNanos;

    SimApplication(SimNetwork network, SimLedger ledger, BlockingClient client, Supplier<SimStore> current) {
        this.network = network;
        this.ledger = ledger;
        this.client = client;
        this.current = current;
        this.keptKey = "/kept/" + ledger.newValue();
    }

    void start() {
        if (network.random().nextInt(4) == 0) {
            // These take all streams, so that the other watches have to share.
            IntStream.range(0, 32).forEach(i -> untilDone(() -> client.async().cache("/idle/"), idle -> {}));
        }
        untilDone(() -> client.async().cache(DATA), loaded -> cache = loaded);
        untilDone(
                () -> SimulatedEngine.keep(client, keptKey),
                kept -> network.every(Duration.ofSeconds(7), () -> update(kept)));
        watch();
        lock();
        network.every(Duration.ofMillis(1100), this::write);
        network.every(Duration.ofMillis(400), () -> {
            // These responses keep the connection busy at a member that has no quorum.
            var _ = client.async().get(Query.key(DATA + 0).serializable());
            checkLock();
        });
    }

    /** Runs the action as a task of its own, because a future would swallow a failed assertion. */
    private <T> void whenDone(CompletableFuture<T> call, BiConsumer<T, Throwable> action) {
        var _ = call.whenComplete((result, failure) -> network.execute(() -> action.accept(result, failure)));
    }

    private <T> void untilDone(Supplier<CompletableFuture<T>> call, Consumer<T> then) {
        whenDone(call.get(), (result, failure) -> {
            if (failure == null) {
                then.accept(result);
            } else {
                network.after(TimeUnit.SECONDS.toNanos(1), () -> untilDone(call, then));
            }
        });
    }

    private void write() {
        if (!writes) {
            return;
        }
        String value = ledger.newValue();
        whenDone(client.async().put(DATA + network.random().nextInt(3), value), (revision, failure) -> {
            if (failure == null) {
                lastWrittenTo = ledger.writeOf(value).store();
                writtenNanos = network.nanoTime();
                checkLock();
            } else if (((EtcdException) failure).reason() != Reason.OUTCOME_UNKNOWN) {
                ledger.refused.add(value);
            }
        });
    }

    private void update(KeptKey kept) {
        if (writes) {
            keptValue = ledger.newValue();
            var _ = SimulatedEngine.update(client, kept, keptValue);
        }
    }

    private void watch() {
        watched = null;
        untilDone(() -> client.async().watch(KeyRange.prefix(DATA)), watch -> {
            watch.forEach(events -> network.execute(() -> events.forEach(this::checkEvent)));
            whenDone(watch.ended(), (done, failure) -> {
                assertThat(((EtcdException) failure).reason()).isIn(Reason.COMPACTED, Reason.DENIED);
                watch();
            });
        });
    }

    private void checkEvent(Event event) {
        String value = event.current().orElseThrow().value();
        if (watched != null) {
            assertThat(watched)
                    .as("the event before %s", value)
                    .isEqualTo(ledger.writeOf(value).previous());
        }
        watched = value;
    }

    private void lock() {
        untilDone(() -> SimulatedEngine.lock(client, "/lock"), won -> {
            lock = won;
            lockedNanos = network.nanoTime();
            checkLock();
            network.after(network.random().nextLong(TimeUnit.SECONDS.toNanos(12)), () -> {
                SimulatedEngine.release(won);
                lock();
            });
        });
    }

    private void checkLock() {
        if (lock == null || !lock.isHeld()) {
            return;
        }
        SimStore grantor = Objects.requireNonNull(ledger.grantors.get(SimulatedEngine.leaseOf(lock)));
        if (grantor == current.get()) {
            assertThat(grantor.oldestBelow("/lock/"))
                    .as("the holder of the lock")
                    .contains(lock.key());
        } else if (lastWrittenTo == current.get()) {
            assertThat(grantor.id).as("the cluster of a lock that is held").isEqualTo(current.get().id);
        }
    }

    void checkProgress(long sinceNanos, String lastValue) {
        assertThat(writtenNanos).as("the time of the last write").isGreaterThan(sinceNanos);
        assertThat(lockedNanos).as("the time of the last lock").isGreaterThan(sinceNanos);
        assertThat(watched).as("the last event").isEqualTo(lastValue);
        assertThat(current.get().valuesBelow("/kept/")).as("the kept keys").containsEntry(keptKey, keptValue);
        assertThat(Objects.requireNonNull(cache).view().keyValues().values().stream()
                        .collect(Collectors.toMap(KeyValue::key, KeyValue::value)))
                .as("the cache")
                .isEqualTo(current.get().valuesBelow(DATA));
    }
}
