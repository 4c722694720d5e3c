package dev.cairn.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.mvcc.Event;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.testing.Seed;
import dev.cairn.testing.Volume;
import dev.cairn.watch.MemoryRevisionLog.Change;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: the transitions between apply loop, catch-up thread and executors also work with real threads.
 *
 * <p>Method: one thread publishes, one catches up, and two run the streams, whose windows open and close at random. The
 * budgets are tiny, so that watchers change state all the time. Every client checks each event against the history of
 * its key. The writes stop again and again, until every client has every event.
 */
@Timeout(60)
class WatchStressTest {
    private static final int STREAMS = 8;
    private static final int REVISIONS = Volume.of(30_000);
    private static final int KEYS = 5;
    private static final long SEED = Seed.choose();

    @Test
    void shouldDeliverEveryEventOnceOnRealThreads() throws Exception {
        MemoryRevisionLog log = new MemoryRevisionLog();
        WatchOptions options = new WatchOptions(
                1_000_000, 4096, 2048, 50, 8 << 10, 32 << 10, 40, 4096, 100, 16 << 10, WatchLimits.DEFAULT);
        WatchHub hub = new WatchHub(
                log,
                options,
                MemoryPlan.ofHeap(1 << 30),
                new FixedHeaders(),
                new SplittableRandom(SEED)::nextLong,
                () -> {});
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        List<ExecutorService> loops = List.of(executor("loop-0"), executor("loop-1"));
        ExecutorService catchUp = executor("catch-up");
        List<Client> clients = new ArrayList<>();
        try {
            for (int i = 0; i < STREAMS; i++) {
                Client client = new Client(hub, log, loops.get(i % 2), new Random(SEED + i), failure);
                clients.add(client);
                client.begin();
            }
            Future<?> catchingUp = catchUp.submit(() -> catchUp(hub));
            Random random = new Random(SEED);
            long[] written = new long[KEYS];
            for (int i = 0; i < REVISIONS && failure.get() == null; i++) {
                List<Change> changes = new ArrayList<>();
                for (int k = 0; k < 1 + random.nextInt(KEYS); k++) {
                    changes.add(Change.put("key" + k, "value " + i));
                    written[k] = log.currentRevision() + 1;
                }
                hub.onEvents(log.currentRevision() + 1, log.write(changes));
                if (i == REVISIONS - 1 || random.nextInt(i % 10_000 < 5_000 ? 3 : 500) == 0) {
                    awaitEvents(clients, written, failure);
                }
            }
            catchUp.shutdownNow();
            catchingUp.get(10, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            failure.compareAndSet(null, e.getCause());
        } finally {
            catchUp.shutdownNow();
            loops.forEach(ExecutorService::shutdownNow);
        }
        assertThat(failure.get()).as(Seed.replay(SEED)).isNull();
        assertThat(clients.stream().mapToLong(client -> client.recreated.get()).sum())
                .isPositive();
    }

    private static void awaitEvents(
            List<Client> clients, long[] written, AtomicReference<@Nullable Throwable> failure) {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (failure.get() == null && !clients.stream().allMatch(client -> client.hasAll(written))) {
            assertThat(System.nanoTime() - deadline)
                    .describedAs("an event has not arrived")
                    .isNegative();
            LockSupport.parkNanos(10_000);
        }
    }

    private static void catchUp(WatchHub hub) {
        while (!Thread.currentThread().isInterrupted()) {
            if (hub.doWork(System.nanoTime()) == 0) {
                LockSupport.parkNanos(20_000);
            }
        }
    }

    private static ExecutorService executor(String name) {
        return new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    return thread;
                },
                // As WatchOutput.execute requires, tasks are dropped once the executor has ended.
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** A client of one stream. Confined to its executor, except {@link #hasAll}. */
    private static final class Client implements WatchOutput {
        private final MemoryRevisionLog log;
        private final ExecutorService loop;
        private final Random random;
        private final AtomicReference<@Nullable Throwable> failure;
        private final WatchStream stream;

        /** The lowest revision that each watcher may get next, by key number. */
        private final long[] next = new long[KEYS];

        private int window;
        private boolean waits;

        /** The revision of the last event, by key number. */
        private final AtomicLongArray received = new AtomicLongArray(KEYS);

        final AtomicLong recreated = new AtomicLong();

        Client(
                WatchHub hub,
                MemoryRevisionLog log,
                ExecutorService loop,
                Random random,
                AtomicReference<@Nullable Throwable> failure) {
            this.log = log;
            this.loop = loop;
            this.random = random;
            this.failure = failure;
            Arrays.fill(next, 2);
            this.stream = hub.open(this);
        }

        void begin() {
            execute(() -> {
                for (int key = 0; key < KEYS; key++) {
                    create(key, 1);
                }
            });
        }

        boolean hasAll(long[] written) {
            return IntStream.range(0, KEYS).allMatch(key -> received.get(key) == written[key]);
        }

        private void create(int key, long start) {
            stream.onRequest(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("key" + key))
                            .setRangeEnd(ByteString.copyFromUtf8(key % 2 == 0 ? "" : "key" + (key + 1)))
                            .setWatchId(key + 1L)
                            .setPrevKv(key == 3)
                            .setStartRevision(start))
                    .build());
        }

        @Override
        public boolean isReady() {
            if (window > 0) {
                return true;
            }
            if (!waits) {
                waits = true;
                execute(() -> {
                    waits = false;
                    window = 1 + random.nextInt(5);
                    stream.onReady();
                });
            }
            return false;
        }

        @Override
        public void send(EncodedResponse response) {
            window--;
            try {
                received(WatchResponse.parseFrom(response.toByteString()));
            } catch (InvalidProtocolBufferException | RuntimeException | AssertionError e) {
                failure.compareAndSet(null, e);
            }
        }

        private void received(WatchResponse response) {
            long id = response.getWatchId();
            if (response.getEventsCount() == 0) {
                return;
            }
            int key = (int) id - 1;
            for (dev.cairn.proto.mvccpb.Event event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                while (next[key] < revision) {
                    assertThat(log.history(next[key]))
                            .describedAs("watcher %d missed revision %d", id, next[key])
                            .noneMatch(missed -> isOf(missed, key));
                    next[key]++;
                }
                assertThat(revision)
                        .describedAs("seed %d, watcher %d", SEED, id)
                        .isEqualTo(next[key]++);
                assertThat(event.hasPrevKv())
                        .isEqualTo(key == 3 && event.getKv().getVersion() > 1);
            }
            received.set(key, next[key] - 1);
            if (random.nextInt(500) == 0) {
                // Simulates a client that lost its connection: cancels the watcher and resumes at the same revision.
                long resume = next[key];
                execute(() -> {
                    if (stream.acceptsRequests() && next[key] == resume) {
                        recreated.incrementAndGet();
                        stream.onRequest(WatchRequest.newBuilder()
                                .setCancelRequest(
                                        WatchCancelRequest.newBuilder().setWatchId(id))
                                .build());
                        create(key, next[key]);
                    }
                });
            }
        }

        private static boolean isOf(Event event, int key) {
            return event.key().toStringUtf8().equals("key" + key);
        }

        @Override
        public void execute(Runnable task) {
            loop.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException | AssertionError e) {
                    failure.compareAndSet(null, e);
                }
            });
        }

        @Override
        public void fail(Failure reason) {
            failure.compareAndSet(null, new AssertionError(reason.toString()));
        }
    }
}
