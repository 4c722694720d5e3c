package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Flusher;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.Retired;
import dev.cairn.mvcc.backend.WriteTxn;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long work excuses only the threads that do it or wait for it, so that the watchdog sees any other stall. */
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

    @Test
    void shouldCountTheRowsOfAFlushForItsThread() throws KvException {
        MemoryBackend.Disk disk = new MemoryBackend.Disk();
        AtomicReference<Runnable> onWrite = new AtomicReference<>(() -> {});
        Backend.Factory factory = tables -> new ForwardingBackend(disk.open(tables)) {
            @Override
            public WriteTxn write() {
                WriteTxn txn = super.write();
                InvocationHandler observed = (proxy, method, arguments) -> {
                    Objects.requireNonNull(onWrite.get()).run();
                    return method.invoke(txn, arguments);
                };
                return (WriteTxn)
                        Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {WriteTxn.class}, observed);
            }
        };
        try (MvccStore store = MvccStore.open(StoreOptions.of(factory))) {
            for (int i = 1; i <= 2000; i++) {
                store.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i))
                        .setValue(ByteString.copyFrom(new byte[1000]))
                        .build());
                store.applied(i, 1);
            }
            Set<Long> own = new HashSet<>();
            Set<Long> other = new HashSet<>();
            Thread elsewhere = new Thread(() -> {});
            onWrite.set(() -> {
                own.add(store.flusher().longWorkSteps(Thread.currentThread()));
                other.add(store.flusher().longWorkSteps(elsewhere));
            });

            store.flusher().flush();

            assertThat(own).hasSizeGreaterThan(5);
            assertThat(other).hasSize(1);
        }
    }
}
