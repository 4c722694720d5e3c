package dev.cairn.embedded;

import static dev.cairn.embedded.ClientAssertions.assertFails;
import static dev.cairn.embedded.ClientAssertions.awaitCount;
import static dev.cairn.embedded.ClientAssertions.passThrough;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.client.AsyncEtcdClient;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Lock;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.Connection;
import dev.cairn.clientcore.port.EndpointChooser;
import dev.cairn.mvcc.store.StoreWrites;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What one part of an application does with its threads and futures does not reach the others. */
@Timeout(60)
class CallbacksTest {
    private final EmbeddedEtcd etcd = EmbeddedEtcd.start();
    private final EtcdClient client = etcd.client().withTimeout(Duration.ofSeconds(50));
    private final Semaphore blocked = new Semaphore(0);

    @AfterEach
    void close() {
        blocked.release(10_000);
        etcd.close();
    }

    @Test
    void shouldGoOnWhileHundredsOfStagesBlock() throws Exception {
        Lock lock = client.lock("/lock");
        etcd.member(0).pause();
        for (int i = 0; i < 280; i++) {
            client.async().get("k").thenRun(blocked::acquireUninterruptibly);
        }
        etcd.member(0).resume();
        await().atMost(Duration.ofSeconds(30)).until(() -> blocked.getQueueLength() == 280);
        CompletableFuture<Void> lost = lock.lost();
        client.async().delete(KeyRange.key(lock.key())).get();
        lost.get();
    }

    @Test
    void shouldReportTimeoutsBeforeTheStagesThatWaitForAThread() throws Exception {
        int stages = 3000;
        etcd.member(0).pause();
        for (int i = 0; i < stages; i++) {
            client.async().get(Query.key("k").serializable()).thenRun(blocked::acquireUninterruptibly);
        }
        etcd.member(0).resume();
        client.get("k");
        etcd.member(0).pause();

        Duration limit = Duration.ofMillis(50);
        assertThatThrownBy(client.withTimeout(limit).async().get("k")::get).hasMessageContaining("timed out");
        assertThatThrownBy(passThrough(client, "/lock", limit)::get).hasMessageContaining("timed out");
        assertThat(blocked.getQueueLength()).isLessThan(stages / 2);
    }

    @Test
    void shouldAwaitItsCallbackThreadsWhenAnInterruptedThreadCloses() throws Exception {
        Connection connection = new Connection(Optional::empty, false, 1 << 20, System::nanoTime, failure -> {});
        Thread closer = Thread.currentThread();
        AtomicBoolean closed = new AtomicBoolean();
        CompletableFuture<Thread> callback = new CompletableFuture<>();
        connection.notifyListener(() -> {
            callback.complete(Thread.currentThread());
            while (!closed.get() || closer.getState() == Thread.State.RUNNABLE) {
                Thread.yield();
            }
        });
        Thread thread = callback.get();
        connection.close(Duration.ZERO);
        closer.interrupt();
        closed.set(true);
        connection.awaitThreads();
        boolean alive = thread.isAlive();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(alive).isFalse();
    }

    @Test
    void shouldGiveEachCallerAFutureOfItsOwn() throws Exception {
        Lock lock = client.lock("/lock");
        lock.lost().thenRun(blocked::acquireUninterruptibly);
        CompletableFuture<Void> lost = lock.lost();
        lock.lost().cancel(true);
        client.delete(lock.key());
        lost.get();
        assertThat(lock.lost()).isCompleted();

        Watch<Page> watch = client.observe(Query.key("k"));
        watch.ended().cancel(true);
        watch.close();
        watch.ended().get();
    }

    @Test
    void shouldNotCollectTheFuturesOfALoopThatPolls() throws Exception {
        Lock lock = client.lock("/lock");
        assertThat(Stream.generate(lock::lost).limit(100_000).distinct().count())
                .isLessThan(2000);
    }

    @Test
    void shouldSendNoWriteButReleaseALockForAnInterruptedThread() throws Exception {
        Lock lock = client.withSessionTtl(Duration.ofHours(1)).lock("/lock");
        Thread.currentThread().interrupt();
        assertFails(Reason.UNAVAILABLE, () -> client.put("k", "v"));
        lock.close();
        assertThat(Thread.interrupted()).isTrue();
        awaitCount(client, "/lock/", 0);
        assertThat(client.get("k")).isEmpty();
    }

    @Test
    void shouldEndAllThatIsOpenAfterAnErrorOnTheClientThread() throws Exception {
        OutOfMemoryError error = new OutOfMemoryError();
        AtomicBoolean full = new AtomicBoolean();
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        EndpointChooser member = () -> {
            if (full.getAndSet(false)) {
                throw error;
            }
            return etcd.member(0).port();
        };
        Connection connection = new Connection(member, false, 1 << 20, System::nanoTime, reported::complete);
        try {
            EtcdClient failing = new BlockingClient(connection).withSessionTtl(Duration.ofHours(1));
            CompletableFuture<Void> lost = failing.lock("/lock").lost();
            CompletableFuture<Long> waiting = passThrough(failing, "/lock");
            awaitCount(client, "/lock/", 2);
            Watch<Page> watch = failing.observe(Query.key("k"));
            watch.take();
            full.set(true);
            failing.async().get("k");

            assertThat(reported.get()).isSameAs(error);
            lost.get();
            assertThatThrownBy(watch.ended()::get).hasMessageContaining("OutOfMemoryError");
            assertThatThrownBy(waiting::get).hasCauseInstanceOf(EtcdException.class);
            awaitCount(client, "/lock/", 0);
        } finally {
            connection.close(Duration.ZERO);
        }
    }

    @Test
    void shouldStopAMemberAfterAnErrorOnItsEventLoop() {
        OutOfMemoryError error = new OutOfMemoryError();
        EtcdMember member = etcd.member(0);
        member.port().orElseThrow().checkQuorum(() -> {
            throw error;
        });
        await().forever().until(() -> !member.isRunning());
        assertThat(member.failure()).containsSame(error);
    }

    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldStopAMemberWhoseApplyLoopHasEndedInsideAnEntry() throws Exception {
        EtcdMember member = etcd.member(0);
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("half")).build();
        // Opens an entry that nobody ends. It fails while the apply loop has one open.
        await().pollInSameThread()
                .ignoreException(IllegalStateException.class)
                .until(() -> ((StoreWrites) member.server().store()).put(put).hasHeader());
        await().until(() -> !member.isRunning()
                || Thread.getAllStackTraces().values().stream()
                        .flatMap(Stream::of)
                        .anyMatch(frame -> frame.getMethodName().equals("freeze")));
        member.restart();
        assertThat(client.get("half")).isEmpty();
    }

    @Test
    void shouldRefuseAsynchronousWritesBeyondTheMemoryBudget() throws Exception {
        Connection connection = new Connection(etcd.member(0)::port, false, 1 << 20, System::nanoTime, failure -> {});
        try {
            AsyncEtcdClient async = new BlockingClient(connection).async();
            etcd.member(0).pause();
            CompletableFuture<Long> first = async.put("k", new byte[300_000]);
            assertThat(async.put("k", "")).isCompletedExceptionally();
            etcd.member(0).resume();
            first.get();
            async.put("k", "").get();
        } finally {
            connection.close(Duration.ZERO);
        }
    }

    @Test
    void shouldNotInheritTheThreadLocalsOfTheApplication() throws Exception {
        Set<String> copiers = ConcurrentHashMap.newKeySet();
        ThreadLocal<String> context = new InheritableThreadLocal<>() {
            @Override
            protected String childValue(String value) {
                copiers.add(Thread.currentThread().getName());
                return value;
            }
        };
        context.set("request");
        try (EmbeddedEtcd started = EmbeddedEtcd.start()) {
            started.client().async().put("k", "v").get();
        } finally {
            context.remove();
        }
        assertThat(copiers).noneMatch(name -> name.startsWith("etcd-"));
    }
}
