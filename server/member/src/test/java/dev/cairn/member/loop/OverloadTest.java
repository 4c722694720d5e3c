package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.fixtures.LogInMemory;
import dev.cairn.loops.DutyThread;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.wal.WalListener;
import dev.cairn.wal.WalOptions;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a blocked disk takes a bounded amount of memory, is reported to clients, and loses no acknowledged write.
 * Method: run the loops on their own thread, with a log whose sync waits for the test, and a thousand clients with more
 * requests than the queue holds.
 */
@Timeout(120)
class OverloadTest {
    private static final int CLIENTS = 1000;
    private static final int REQUESTS_EACH = 20;
    private static final int CLIENT_THREADS = 8;
    /** The bound of the queue, which each thread may exceed by one. */
    private static final int WAITING_MAX = 10_000 + CLIENT_THREADS;
    /** Much longer than the test blocks the disk. */
    private static final long TIMEOUT_MILLIS = 100_000;

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final AtomicReference<@Nullable CountDownLatch> stall = new AtomicReference<>();
    private final CountDownLatch syncStarted = new CountDownLatch(1);
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Set<EtcdError> errors = ConcurrentHashMap.newKeySet();
    private final AtomicInteger outcomes = new AtomicInteger();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private final DutyThread thread =
            new DutyThread(new ThreadOwner(), "overload", (name, cause) -> failure.set(cause));
    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENT_THREADS);
    private StatusBoard status;
    private MvccStore store;
    private WalWriter wal;
    private Proposals proposals;

    @BeforeEach
    void bootstrap() throws IOException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = WalOptions.of(Runnable::run, new Stalling());
        setup.timeoutMillis = TIMEOUT_MILLIS;
        setup.runRaft = thread::wake;
        setup.wakeRaft = thread::wake;
        setup.wakeLog = thread::wake;
        setup.wakeApply = thread::wake;
        MemberLoops member = new MemberLoops(directory, setup);
        status = member.status;
        store = member.store;
        wal = member.wal;
        proposals = member.proposals;
        thread.start(List.of(member.raft, member.log, member.apply));
        await(status::isSoloLeader);
    }

    @AfterEach
    void close() throws IOException {
        clients.shutdownNow();
        thread.stop();
        store.close();
        assertThat(failure.get()).isNull();
    }

    @Test
    void shouldRefuseExcessRequestsAndLoseNoOthers() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        stall.set(release);
        put("first");
        assertThat(syncStarted.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();

        for (int client = 0; client < CLIENTS; client++) {
            int number = client;
            clients.execute(() -> {
                for (int request = 0; request < REQUESTS_EACH; request++) {
                    put("k" + number + "/" + request);
                }
            });
        }
        int all = 1 + CLIENTS * REQUESTS_EACH;
        await(() -> outcomes.get() + proposals.pending() == all);
        assertThat(proposals.pending()).isBetween(WAITING_MAX - CLIENT_THREADS, WAITING_MAX + 1);
        assertThat(errors).containsExactly(EtcdError.TOO_MANY_REQUESTS);
        assertThat(acknowledged)
                .as("nothing is acknowledged that is not durable")
                .isEmpty();
        assertThat(store.currentRevision()).isEqualTo(1);

        stall.set(null);
        release.countDown();
        await(() -> outcomes.get() == all);
        put("last");
        await(() -> acknowledged.contains("last"));
        assertThat(refused).hasSize(all + 1 - acknowledged.size()).noneMatch(acknowledged::contains);
        assertThat(keysInStore()).isEqualTo(acknowledged);
        assertThat(store.currentRevision()).isEqualTo(1 + acknowledged.size());

        thread.stop();
        wal.close();
        assertThat(keysInLog()).isEqualTo(acknowledged);
    }

    private static void await(BooleanSupplier condition) {
        long end = System.nanoTime() + LIMIT.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - end).as("waited too long").isNegative();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
    }

    private void put(String key) {
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        proposals.propose(
                InternalRaftRequest.newBuilder().setPut(put),
                Completion.of(
                        answer -> {
                            acknowledged.add(key);
                            outcomes.incrementAndGet();
                        },
                        error -> {
                            refused.add(key);
                            errors.add(error);
                            outcomes.incrementAndGet();
                        }));
    }

    private Set<String> keysInStore() throws KvException {
        Set<String> keys = new HashSet<>();
        ByteString zero = ByteString.copyFrom(new byte[1]);
        RangeRequest all =
                RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build();
        for (KeyValue kv : store.range(all).toResponse().getKvsList()) {
            keys.add(kv.getKey().toStringUtf8());
        }
        return keys;
    }

    private Set<String> keysInLog() throws IOException {
        LogInMemory log = new LogInMemory();
        try (WalReader reader = WalReader.open(directory.resolve("wal"), 0, 0)) {
            assertThat(reader.read(log).torn()).isFalse();
        }
        Set<String> keys = new HashSet<>();
        for (Entry entry : log.entries()) {
            if (entry.type() == EntryType.NORMAL && !entry.data().isEmpty()) {
                keys.add(keyOf(entry.data()));
            }
        }
        return keys;
    }

    private static String keyOf(ByteString data) throws InvalidProtocolBufferException {
        return InternalRaftRequest.parseFrom(data).getPut().getKey().toStringUtf8();
    }

    /** Blocks each sync until the test releases it. */
    private final class Stalling implements WalListener {
        @Override
        public void beforeSync() {
            CountDownLatch release = stall.get();
            if (release == null) {
                return;
            }
            syncStarted.countDown();
            try {
                assertThat(release.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }
    }
}
