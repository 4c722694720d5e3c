package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.lease.ExpirySink;
import dev.cairn.lease.LeaseException;
import dev.cairn.lease.Lessor;
import dev.cairn.lease.LessorOptions;
import dev.cairn.member.lease.LeaseRenewals;
import dev.cairn.member.request.ReadGate;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.LeasedKey;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveRequest;
import dev.cairn.proto.leasepb.LeaseInternalRequest;
import dev.cairn.proto.leasepb.LeaseInternalResponse;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaseForwardingTest {
    private static final long LEASE = 7;
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final int REQUEST_TIMEOUT = 408;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Lessor lessor =
            new Lessor(store, LessorOptions.forElection(10, 100), ExpirySink.NONE, System.nanoTime());
    private final MemoryAccount responses =
            MemoryPlan.ofHeap(1 << 30).withLimit(MemoryUse.RESPONSES, 200_000).account(MemoryUse.RESPONSES);
    private final Router router = Router.plain();

    private int longReads;

    private record Connection(boolean isLost) implements HttpConnection {
        @Override
        public ScheduledExecutorService eventLoop() {
            throw new UnsupportedOperationException();
        }

        @Override
        public SocketAddress remoteAddress() {
            throw new UnsupportedOperationException();
        }

        @Override
        public SocketAddress localAddress() {
            throw new UnsupportedOperationException();
        }

        @Override
        public @Nullable SSLSession session() {
            return null;
        }

        @Override
        public void whenLost(Runnable task) {}
    }

    private void read(Runnable task) {
        longReads++;
        task.run();
    }

    @AfterEach
    void close() {
        store.close();
    }

    private HttpResponse timeToLive(boolean keys) {
        return timeToLive(keys, null);
    }

    private HttpResponse timeToLive(boolean keys, @Nullable HttpConnection connection) {
        LeaseTimeToLiveRequest request =
                LeaseTimeToLiveRequest.newBuilder().setID(LEASE).setKeys(keys).build();
        byte[] body = LeaseInternalRequest.newBuilder()
                .setLeaseTimeToLiveRequest(request)
                .build()
                .toByteArray();
        return router.handle(HttpRequest.of("POST", LeaseForwarding.TIME_TO_LIVE, Map.of(), body, false, connection))
                .toCompletableFuture()
                .join();
    }

    @BeforeEach
    void restoreLease() throws LeaseException {
        ReadGate reads = done -> done.complete(1L);
        LeaseRenewals renewals = new LeaseRenewals(
                lessor,
                reads,
                reads,
                lease -> false,
                (request, done) -> done.fail(EtcdError.STOPPED),
                System::nanoTime,
                Duration.ofSeconds(7));
        new LeaseForwarding(lessor, reads, renewals, () -> {}, this::read, responses).addTo(router);
        lessor.grant(LEASE, 60, System.nanoTime());
        lessor.restore();
        lessor.promote(System.nanoTime(), 0);
    }

    @Test
    void shouldListManyKeysOutsideTheEventLoop() {
        lessor.attach(LEASE, LeasedKey.of(KEY));
        lessor.attachedAll();
        assertThat(timeToLive(true).status()).isEqualTo(200);
        for (int i = 0; i < 1000; i++) {
            lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("key-" + i)));
        }
        assertThat(timeToLive(false).status()).isEqualTo(200);
        assertThat(longReads).isZero();

        assertThat(timeToLive(true).status()).isEqualTo(200);
        assertThat(longReads).isOne();
    }

    @Test
    void shouldEndALongListWhenTheFollowerHasLeft() {
        for (int i = 0; i < 1000; i++) {
            lessor.attach(LEASE, LeasedKey.of(ByteString.copyFromUtf8("k" + i)));
        }
        lessor.attachedAll();
        assertThat(timeToLive(true, new Connection(false)).status()).isEqualTo(200);
        assertThat(timeToLive(true, new Connection(true)).status()).isEqualTo(REQUEST_TIMEOUT);
        assertThat(responses.used()).isZero();
    }

    @Test
    void shouldRefuseKeysThatExceedTheMemoryForResponses() {
        LeasedKey large = LeasedKey.of(ByteString.copyFrom(new byte[150_000]));
        lessor.attach(LEASE, LeasedKey.of(KEY));
        lessor.attach(LEASE, large);
        lessor.attachedAll();
        assertThat(timeToLive(true).status()).isEqualTo(LeaseForwarding.TOO_LARGE);
        assertThat(timeToLive(false).status()).isEqualTo(200);

        lessor.detach(LEASE, large);
        assertThat(timeToLive(true).status()).isEqualTo(200);
        assertThat(responses.used()).isZero();
    }

    @Test
    void shouldTimeOutUntilAllKeysAreAttached() throws Exception {
        assertThat(timeToLive(false).status()).isEqualTo(200);
        assertThat(timeToLive(true).status()).isEqualTo(REQUEST_TIMEOUT);

        lessor.attach(LEASE, LeasedKey.of(KEY));
        lessor.attachedAll();
        HttpResponse response = timeToLive(true);
        assertThat(response.status()).isEqualTo(200);
        assertThat(LeaseInternalResponse.parseFrom(response.body())
                        .getLeaseTimeToLiveResponse()
                        .getKeysList())
                .containsExactly(KEY);
    }
}
