package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.mvcc.Flusher;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.Retired;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A defragmentation excuses only the threads that wait for it, so that the watchdog sees any other stall. */
@Timeout(60)
class LongWorkStepsTest {
    @Test
    void shouldCountDefragmentationOnlyForWaitingThreads() throws InterruptedException {
        MemoryBackend.Disk disk = new MemoryBackend.Disk();
        AtomicReference<Consumer<LongConsumer>> copy = new AtomicReference<>(pace -> {});
        Backend.Factory factory = tables -> new ForwardingBackend(disk.open(tables)) {
            @Override
            public Retired defragment(LongConsumer pace) {
                Objects.requireNonNull(copy.get()).accept(pace);
                return super.defragment(pace);
            }
        };
        try (MvccStore store = MvccStore.open(StoreOptions.of(factory))) {
            Flusher flusher = store.flusher();
            Thread waiting = new Thread(flusher::flush);
            Thread elsewhere = new Thread(() -> {});
            List<Boolean> advanced = new ArrayList<>();
            copy.set(pace -> {
                waiting.start();
                while (waiting.getState() != Thread.State.WAITING) {
                    Thread.yield();
                }
                for (Thread thread : List.of(waiting, elsewhere)) {
                    long before = flusher.longWorkSteps(thread);
                    pace.accept(0);
                    advanced.add(flusher.longWorkSteps(thread) != before);
                }
            });

            store.defragment();
            waiting.join();

            assertThat(advanced).containsExactly(true, false);
        }
    }
}
