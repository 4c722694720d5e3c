package dev.cairn.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.watch.EncodedResponse;
import dev.cairn.watch.WatchHub;
import dev.cairn.watch.WatchOptions;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the limits of watch streams, with the heap of a member that has 512 MiB. */
class WatchServiceTest {
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final StatusBoard status = new StatusBoard(1, () -> 0, NanoClock.SYSTEM);
    private final Access access = new Access(
            new AuthStore(store, UserTokens.STATELESS),
            TokenProviders.none(),
            new RequestAuthorizer(new NoLeaseKeys()),
            status,
            read -> read.complete(0L),
            (executor, then) -> then.complete(true),
            false);
    private final MemoryPlan memory = MemoryPlan.ofHeap(192 << 20);
    private final WatchHub hub = new WatchHub(
            store,
            WatchOptions.of(1, 1 << 20),
            memory,
            new ResponseHeaders(9, 1, () -> 3, () -> 1, store::currentRevision),
            bound -> 0,
            () -> {});
    private final Metrics metrics = new Metrics();
    private final WatchService service =
            new WatchService(hub, access, metrics.server, metrics.network.serverStreamFailuresTotal);
    private final ArrayDeque<Runnable> eventLoop = new ArrayDeque<>();

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldRefuseOnlyTheWatcherThatDoesNotFit() throws KvException {
        store.setListener(hub);
        Client heavy = new Client();
        for (int i = 0; i < 100_000; i++) {
            heavy.watch("/services/production/instance/" + (1_000_000_000 + i));
        }
        assertThat(hub.watchers()).isEqualTo(100_000);
        String longKey = "k".repeat(10_000);
        assertThat(heavy.watchUntilRefused(longKey)).isEqualTo(WatchService.NO_ROOM);
        assertThat(heavy.watchUntilRefused("k")).isEqualTo(WatchService.NO_ROOM);

        Client lock = new Client();
        assertThat(lock.watch("lock").getCanceled()).isFalse();
        put("/services/production/instance/1000000000");
        eventLoop.remove().run();
        assertThat(heavy.take().events()).isOne();
        heavy.listener.onMessage(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.getDefaultInstance())
                .build());
        heavy.take();
        assertThat(heavy.watch("k").getCanceled()).isFalse();

        heavy.listener.onCancel();
        lock.listener.onCancel();
        assertThat(memory.account(MemoryUse.WATCHERS).used()).isZero();
    }

    @Test
    void shouldReadRequestsAgainOnceDelayedProgressResponsesAreSent() throws KvException {
        // The hub does not listen to the store, so the revision of the put is visible but not published.
        Client client = new Client();
        client.watch("watched");
        put("other");
        int sent = 1;
        for (; sent < client.call.requested; sent++) {
            client.listener.onMessage(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
            assertThat(client.call.responses).isEmpty();
        }

        hub.onEvents(store.currentRevision(), List.of());
        eventLoop.remove().run();

        assertThat(client.call.responses).hasSize(sent - 1);
        assertThat(client.call.requested).isEqualTo(sent + 1);
    }

    private void put(String key) throws KvException {
        store.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
        store.applied(1, 1);
    }

    /** One stream. */
    private final class Client {
        final RecordedCall<WatchRequest, ?> call = new RecordedCall<>(WatchGrpc.getWatchMethod(), eventLoop::add);
        final ServerCall.Listener<WatchRequest> listener = CalledService.start(service::bind, call, new Metadata());

        WatchResponse watch(String key) {
            listener.onMessage(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)))
                    .build());
            return Objects.requireNonNull(WatchService.notice(take()));
        }

        String watchUntilRefused(String key) {
            WatchResponse response;
            do {
                response = watch(key);
            } while (!response.getCanceled());
            return response.getCancelReason();
        }

        EncodedResponse take() {
            return (EncodedResponse) call.responses.remove(0);
        }
    }
}
