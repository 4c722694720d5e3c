package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.listen.ClientPort;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the proxy in front of a member that fails as requested by the test. */
@Timeout(60)
class GrpcProxyTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private final MemoryPlan memory = MemoryPlan.ofProxy(64 << 20);
    private final AtomicLong revision = new AtomicLong(10);
    private final Deque<Long> staleRevisions = new ArrayDeque<>();
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private @Nullable FakeMember member;
    private @Nullable ManagedChannel channel;

    private FakeMember member() {
        return Objects.requireNonNull(member, "started first");
    }

    private Channel connection() {
        return Objects.requireNonNull(channel, "started first");
    }

    private void start(boolean ordered) throws Exception {
        start(ordered, "");
    }

    /** Returns the proxy's address. */
    private InetSocketAddress start(boolean ordered, String namespace) throws Exception {
        FakeMember fake = new FakeMember(() -> {
            synchronized (staleRevisions) {
                Long stale = staleRevisions.poll();
                return stale == null ? revision.get() : stale;
            }
        });
        member = fake;
        opened.push(fake);
        EventLoops loops = EventLoops.open();
        opened.push(loops);
        Outcome outcome = CommandLine.read(
                List.of("--listen-client-urls=http://127.0.0.1:0", "--advertise-client-urls=http://127.0.0.1:0"),
                Map.of());
        GrpcProxy proxy = new GrpcProxy(
                new GrpcProxy.Settings(
                        new Upstream.Settings(
                                List.of(fake.target()),
                                DialTls.ofSystem(),
                                false,
                                0,
                                0,
                                Duration.ZERO,
                                Duration.ZERO,
                                false),
                        null,
                        "",
                        "",
                        0,
                        namespace,
                        ordered,
                        false,
                        Duration.ZERO),
                loops,
                memory);
        opened.push(proxy);
        ClientPort port =
                ClientPort.bind(((Outcome.Start) outcome).config(), memory, loops, () -> proxy.content(pages -> {}));
        opened.push(() -> port.stop(Duration.ZERO));
        port.serve();
        InetSocketAddress address = (InetSocketAddress) port.addresses().get(0);
        ManagedChannel made =
                NettyChannelBuilder.forAddress(address).usePlaintext().build();
        channel = made;
        opened.push(made::shutdownNow);
        return address;
    }

    @AfterEach
    void stop() throws Exception {
        while (!opened.isEmpty()) {
            opened.pop().close();
        }
    }

    /** A client with one watch stream. */
    private final class Client implements StreamObserver<WatchResponse> {
        private final BlockingQueue<Object> came = new LinkedBlockingQueue<>();
        private final StreamObserver<WatchRequest> requests;

        Client(String... headers) {
            Metadata metadata = new Metadata();
            for (int i = 0; i < headers.length; i += 2) {
                metadata.put(Metadata.Key.of(headers[i], Metadata.ASCII_STRING_MARSHALLER), headers[i + 1]);
            }
            Channel connection = connection();
            requests = WatchGrpc.newStub(ClientInterceptors.intercept(
                            connection, MetadataUtils.newAttachHeadersInterceptor(metadata)))
                    .watch(this);
        }

        Client watch(long from) {
            requests.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(KEY)
                            .setStartRevision(from)
                            .setProgressNotify(true))
                    .build());
            return this;
        }

        WatchResponse next() throws InterruptedException {
            Object next = came.poll(30, TimeUnit.SECONDS);
            if (next instanceof WatchResponse response) {
                return response;
            }
            throw new AssertionError("instead of a response: " + next);
        }

        Status end() throws InterruptedException {
            Object next = came.poll(30, TimeUnit.SECONDS);
            if (next instanceof Throwable error) {
                return Status.fromThrowable(error);
            }
            throw new AssertionError("instead of the end: " + next);
        }

        @Override
        public void onNext(WatchResponse response) {
            came.add(response);
        }

        @Override
        public void onError(Throwable error) {
            came.add(error);
        }

        @Override
        public void onCompleted() {
            came.add("completed");
        }
    }

    private static WatchResponse event(long at) {
        return WatchResponse.newBuilder()
                .setHeader(FakeMember.header(at))
                .addEvents(Event.newBuilder()
                        .setKv(KeyValue.newBuilder().setKey(KEY).setModRevision(at))
                        .setPrevKv(KeyValue.newBuilder().setKey(KEY)))
                .build();
    }

    @Test
    void shouldGoOnWhereAWatchBroke() throws Exception {
        start(false);
        Client client = new Client().watch(0);
        FakeMember.Watch first = member().nextWatch();
        assertThat(first.request().getStartRevision()).isZero();
        first.created(10);
        assertThat(client.next().getCreated()).isTrue();
        first.answers().onNext(event(12));
        WatchResponse told = client.next();
        assertThat(told.getEvents(0).getKv().getModRevision()).isEqualTo(12);
        assertThat(told.getEvents(0).hasPrevKv()).isFalse();

        first.fail(Status.UNAVAILABLE);
        FakeMember.Watch second = member().nextWatch();
        assertThat(second.request().getStartRevision()).isEqualTo(13);
        second.created(14);
        second.answers().onNext(event(12));
        second.answers().onNext(event(14));
        assertThat(client.next().getEvents(0).getKv().getModRevision())
                .as("neither the second notice of its beginning nor an event that it has had")
                .isEqualTo(14);
    }

    @Test
    void shouldRefuseOnlyNewWatchersWhenTheMemberHasNoRoomForStreams() throws Exception {
        start(false);
        Client established = new Client().watch(0);
        FakeMember.Watch first = member().nextWatch();
        first.created(10);
        assertThat(established.next().getCreated()).isTrue();
        var ofRanges = Objects.requireNonNull(member().connections.get("Range"));
        assertThat(member().connections.get("Watch"))
                .as("watches must not use up the connection of other calls")
                .anyMatch(connection -> !ofRanges.contains(connection));

        Status noRoom = Status.RESOURCE_EXHAUSTED.withDescription("no room");
        first.fail(noRoom);
        member().nextWatch().created(10);
        Client refused = new Client().watch(1);
        member().nextWatch().fail(noRoom);
        assertThat(refused.next().getCancelReason()).isEqualTo("no room");
    }

    @Test
    void shouldNotTellProgressBelowWhatAWatcherHasSeen() throws Exception {
        start(false);
        Client first = new Client().watch(5);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(first.next().getCreated()).isTrue();
        // This client has received everything up to 19 elsewhere, and shares the watch of the first client.
        Client resumed = new Client().watch(20);
        assertThat(resumed.next().getCreated()).isTrue();

        for (long revision : new long[] {15, 25}) {
            watch.answers()
                    .onNext(WatchResponse.newBuilder()
                            .setHeader(FakeMember.header(revision))
                            .build());
            assertThat(first.next().getHeader().getRevision()).isEqualTo(revision);
        }
        assertThat(resumed.next().getHeader().getRevision()).isEqualTo(25);
    }

    @Test
    void shouldNotShareAWatchThatStartsInTheFuture() throws Exception {
        start(false);
        Client future = new Client().watch(1000);
        member().nextWatch().created(10);
        assertThat(future.next().getCreated()).isTrue();

        Client present = new Client().watch(0);
        FakeMember.Watch own = member().nextWatch();
        own.created(10);
        assertThat(present.next().getHeader().getRevision()).isEqualTo(10);
        own.answers().onNext(event(11));
        assertThat(present.next().getEvents(0).getKv().getModRevision()).isEqualTo(11);
    }

    @Test
    void shouldBeginWithWhatComesBehindTheRequest() throws Exception {
        start(false);
        Client early = new Client().watch(0);
        FakeMember.Watch shared = member().nextWatch();
        shared.created(10);
        assertThat(early.next().getHeader().getRevision()).isEqualTo(10);

        // The shared watch has not yet reached the revision that other clients have seen.
        revision.set(20);
        Client late = new Client().watch(0);
        assertThat(late.next().getHeader().getRevision()).isEqualTo(20);
        Client past = new Client().watch(15);
        assertThat(past.next().getCreated()).isTrue();
        for (long at : new long[] {14, 15, 20, 21}) {
            shared.answers().onNext(event(at));
        }
        for (long at : new long[] {14, 15, 20, 21}) {
            assertThat(early.next().getEvents(0).getKv().getModRevision()).isEqualTo(at);
        }
        for (long at : new long[] {15, 20, 21}) {
            assertThat(past.next().getEvents(0).getKv().getModRevision()).isEqualTo(at);
        }
        assertThat(late.next().getEvents(0).getKv().getModRevision()).isEqualTo(21);
        assertThat(member().hasNoMoreWatches()).isTrue();
    }

    @Test
    void shouldShareAWatchOnlyAmongWatchersWithTheSameToken() throws Exception {
        start(false);
        Client stays = new Client("token", "kept").watch(0);
        FakeMember.Watch kept = member().nextWatch();
        kept.created(10);
        assertThat(stays.next().getCreated()).isTrue();
        Client same = new Client("token", "kept").watch(0);
        assertThat(same.next().getCreated()).isTrue();
        Client gone = new Client("token", "demoted").watch(0);
        FakeMember.Watch demoted = member().nextWatch();
        assertThat(demoted.token()).isEqualTo("demoted");
        demoted.created(10);
        assertThat(gone.next().getCreated()).isTrue();

        demoted.answers()
                .onNext(WatchResponse.newBuilder()
                        .setHeader(FakeMember.header(11))
                        .setCanceled(true)
                        .setCancelReason("permission denied")
                        .build());
        assertThat(gone.next().getCancelReason()).isEqualTo("permission denied");
        kept.answers().onNext(event(12));
        assertThat(stays.next().getEventsCount()).isEqualTo(1);
        assertThat(same.next().getEventsCount()).isEqualTo(1);
        assertThat(gone.came).isEmpty();
    }

    @Test
    void shouldLetAClientLogInAgainWhenItsTokenCannotReopenAWatch() throws Exception {
        start(false);
        Client client = new Client("token", "old").watch(0);
        FakeMember.Watch first = member().nextWatch();
        first.created(10);
        assertThat(client.next().getCreated()).isTrue();

        first.fail(Status.UNAVAILABLE);
        member().nextWatch()
                .answers()
                .onNext(WatchResponse.newBuilder()
                        .setHeader(FakeMember.header(11))
                        .setWatchId(-1)
                        .setCreated(true)
                        .setCanceled(true)
                        .setCancelReason("rpc error: code = Unauthenticated desc = etcdserver: invalid auth token")
                        .build());
        Status end = client.end();
        assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(end.getDescription()).isEqualTo(EtcdError.LOGIN_ENDED_TEXT);
    }

    @ParameterizedTest
    @ValueSource(strings = {EtcdError.LOGIN_ENDED_TEXT, "etcdserver: server stopped", "etcdserver: no leader"})
    void shouldKeepStreamsIfAnotherMemberHasALeader(String end) throws Exception {
        start(false);
        FakeMember.Watch leader = member().nextLeaderWatch();
        leader.created(10);
        Client wants = new Client("hasleader", "true").watch(0);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(wants.next().getCreated()).isTrue();

        leader.fail(Status.UNAVAILABLE.withDescription(end));
        member().nextLeaderWatch().created(10);
        watch.answers().onNext(event(11));
        assertThat(wants.next().getEventsCount()).isEqualTo(1);
    }

    @Test
    void shouldTellThatARevisionIsGone() throws Exception {
        start(false);
        Client client = new Client().watch(3);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(client.next().getCreated()).isTrue();
        watch.answers()
                .onNext(WatchResponse.newBuilder()
                        .setHeader(FakeMember.header(10))
                        .setCanceled(true)
                        .setCompactRevision(5)
                        .build());

        WatchResponse end = client.next();
        assertThat(end.getCanceled()).isTrue();
        assertThat(end.getCompactRevision()).isEqualTo(5);
        // Its watch ID is free again, so cancelling it has no effect.
        client.requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                .build());
        client.watch(9);
        member().nextWatch().created(10);
        assertThat(client.next().getWatchId()).isEqualTo(1);
    }

    @Test
    void shouldKeepAWatcherThatStartsAtTheCompactedRevision() throws Exception {
        start(false);
        Client late = new Client().watch(3);
        FakeMember.Watch shared = member().nextWatch();
        shared.created(10);
        assertThat(late.next().getCreated()).isTrue();
        Client inTime = new Client().watch(5);
        assertThat(inTime.next().getCreated()).isTrue();
        shared.answers()
                .onNext(WatchResponse.newBuilder()
                        .setCanceled(true)
                        .setCompactRevision(5)
                        .build());

        assertThat(late.next().getCanceled()).isTrue();
        FakeMember.Watch own = member().nextWatch();
        assertThat(own.request().getStartRevision()).isEqualTo(5);
        own.created(10);
        own.answers().onNext(event(5));
        assertThat(inTime.next().getEventsCount()).isEqualTo(1);
    }

    @Test
    void shouldServeAStreamAfterANegativeStartAndTheCancellationOfAnUnknownWatcher() throws Exception {
        start(false);
        Client client = new Client().watch(-1);
        WatchResponse refusal = client.next();
        assertThat(refusal.getCanceled()).isTrue();
        assertThat(refusal.getWatchId()).isEqualTo(-1);
        client.requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(8))
                .build());

        client.watch(0);
        member().nextWatch().created(10);
        assertThat(client.next().getCreated()).isTrue();
    }

    @Test
    void shouldEndStreamsThatWantALeader() throws Exception {
        start(false);
        FakeMember.Watch leader = member().nextLeaderWatch();
        leader.created(10);
        Client wants = new Client("hasleader", "true").watch(0);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(wants.next().getCreated()).isTrue();
        Client other = new Client().watch(0);
        assertThat(other.next().getCreated()).isTrue();

        leader.fail(Status.UNAVAILABLE.withDescription("etcdserver: no leader"));
        Status end = wants.end();
        assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(end.getDescription()).isEqualTo("etcdserver: no leader");
        watch.answers().onNext(event(11));
        assertThat(other.next().getEventsCount()).isEqualTo(1);
        assertThat(new Client("hasleader", "true").end().getDescription()).isEqualTo("etcdserver: no leader");

        // A new leader is detected when a stream is served again.
        member().nextLeaderWatch().created(12);
        while (true) {
            Client again = new Client("hasleader", "true").watch(0);
            if (again.came.poll(30, TimeUnit.SECONDS) instanceof WatchResponse response) {
                assertThat(response.getCreated()).isTrue();
                break;
            }
        }
    }

    @Test
    void shouldCompleteSimultaneousListsThatFitAloneAndRefuseALongerOne() throws Exception {
        start(false);
        long limit = memory.account(MemoryUse.RESPONSES).limit();
        KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(connection()).withMaxInboundMessageSize(Integer.MAX_VALUE);
        RangeRequest.Builder list = RangeRequest.newBuilder().setKey(KEY).setLimit(limit / 8);

        for (var response :
                Stream.generate(() -> kv.range(list.build())).limit(16).toList()) {
            assertThat(response.get().getKvs(0).getValue().size()).isEqualTo(list.getLimit());
        }
        long nearlyAll = memory.account(MemoryUse.RESPONSES).capacityAtRest() - 1000;
        assertThat(kv.range(list.setLimit(nearlyAll).build())
                        .get()
                        .getKvs(0)
                        .getValue()
                        .size())
                .isEqualTo(nearlyAll);
        assertThatThrownBy(() -> kv.range(list.setLimit(limit + 1).build()).get())
                .hasMessageContaining("RESOURCE_EXHAUSTED");
    }

    /** Both gzip and a namespace make what waits in the port shorter than what the member has sent. */
    @ParameterizedTest
    @CsvSource({"gzip, 0, 900000", "identity, 900000, 1000"})
    void shouldServeLongReadsBesideAClientThatDoesNotRead(String encoding, int namespaceBytes, int valueBytes)
            throws Exception {
        ManagedChannel stalled = NettyChannelBuilder.forAddress(start(false, "n".repeat(namespaceBytes)))
                .usePlaintext()
                .flowControlWindow(100)
                .build();
        opened.push(stalled::shutdownNow);
        RangeRequest list =
                RangeRequest.newBuilder().setKey(KEY).setLimit(valueBytes).build();
        // The proxy knows the small window once it has answered a call.
        var _ = KVGrpc.newBlockingStub(stalled)
                .range(list.toBuilder().setLimit(0).build());

        long unread = memory.account(MemoryUse.RESPONSES).limit() / 4 / (namespaceBytes + valueBytes) + 2;
        Semaphore answered = new Semaphore(0);
        for (int i = 0; i < unread; i++) {
            var call = stalled.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT.withCompression(encoding));
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onHeaders(Metadata headers) {
                            answered.release();
                        }
                    },
                    new Metadata());
            call.sendMessage(list);
            call.halfClose();
            assertThat(answered.tryAcquire(20, TimeUnit.SECONDS))
                    .as("response %d has begun", i)
                    .isTrue();
        }
        assertThat(KVGrpc.newBlockingStub(connection())
                        .range(list)
                        .getKvs(0)
                        .getValue()
                        .size())
                .isEqualTo(valueBytes);
    }

    /** A client that renews many leases on one stream takes a refusal for that of its first unanswered renewal. */
    @Test
    void shouldAnswerEarlierRenewalsBeforeItRefusesOne() throws Exception {
        start(false);
        var stream = LeaseGrpc.newBlockingV2Stub(connection()).leaseKeepAlive();
        stream.write(LeaseKeepAliveRequest.newBuilder().setID(1).build());
        stream.write(LeaseKeepAliveRequest.newBuilder().setID(2).build());
        Map<Long, StreamObserver<LeaseKeepAliveResponse>> renewals = member().renewals;
        await().until(() -> renewals.size() == 2);

        Objects.requireNonNull(renewals.get(2L)).onError(Status.PERMISSION_DENIED.asRuntimeException());
        Objects.requireNonNull(renewals.get(1L))
                .onNext(LeaseKeepAliveResponse.newBuilder().setID(1).build());

        assertThat(stream.read().getID()).isOne();
        assertThatThrownBy(stream::read).hasMessageContaining("PERMISSION_DENIED");
    }

    /** A member lets a stream outlive its token, but refuses a new stream with that token. */
    @Test
    void shouldRenewForALoginOnOneStreamToTheMember() throws Exception {
        start(false);
        Metadata login = new Metadata();
        login.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "alice");
        var stream = LeaseGrpc.newBlockingV2Stub(connection())
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(login))
                .leaseKeepAlive();
        Map<Long, StreamObserver<LeaseKeepAliveResponse>> renewals = member().renewals;
        for (long id : new long[] {1, 2}) {
            stream.write(LeaseKeepAliveRequest.newBuilder().setID(id).build());
            await().until(() -> renewals.containsKey(id));
            assertThat(renewals.get(id)).isSameAs(renewals.get(1L));
            Objects.requireNonNull(renewals.get(id))
                    .onNext(LeaseKeepAliveResponse.newBuilder().setID(id).build());
            assertThat(stream.read().getID()).isEqualTo(id);
        }

        Objects.requireNonNull(renewals.get(1L)).onError(Status.UNAUTHENTICATED.asRuntimeException());
        assertThatThrownBy(stream::read).hasMessageContaining("UNAUTHENTICATED");
    }

    @Test
    void shouldCountTheCallsToMembersWithThoseOfItsClients() throws Exception {
        start(false);
        MemoryAccount account = memory.account(MemoryUse.CONNECTIONS);
        List<Client> clients = Stream.generate(Client::new).limit(100).toList();
        await().until(() -> account.used() > clients.size() * (5 << 10));

        clients.forEach(client -> client.requests.onError(Status.CANCELLED.asException()));

        await().until(() -> account.used() < 10 << 10);
    }

    @Test
    void shouldDeliverAnEventWhoseMessageIsLongerThanAListMayBe() throws Exception {
        start(false);
        Client client = new Client().watch(0);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(client.next().getCreated()).isTrue();
        byte[] previous = new byte[(int) (memory.account(MemoryUse.RESPONSES).limit() / 2)];
        WatchResponse.Builder response = event(11).toBuilder();
        response.getEventsBuilder(0).getPrevKvBuilder().setValue(ByteString.copyFrom(previous));

        watch.answers().onNext(response.build());

        assertThat(client.next().getEventsCount()).isOne();
    }

    @Test
    void shouldRefuseAWatcherWithoutRoomAndServeTheOthers() throws Exception {
        start(false);
        MemoryAccount watchers = memory.account(MemoryUse.WATCHERS);
        watchers.take(watchers.room());
        Client client = new Client().watch(0);
        FakeMember.Watch watch = member().nextWatch();
        watch.created(10);
        assertThat(client.next().getCanceled()).isFalse();

        client.requests.onNext(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[100_000])))
                .build());
        assertThat(client.next().getCancelReason()).endsWith("too many watchers for the memory of this proxy");
        watch.answers().onNext(event(11));
        assertThat(client.next().getEventsCount()).isOne();
    }

    @Test
    void shouldNotGoBackInRevision() throws Exception {
        start(true);
        KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(connection());
        RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
        synchronized (staleRevisions) {
            staleRevisions.addAll(List.of(9L, 8L));
        }
        assertThat(kv.range(request).getHeader().getRevision()).isEqualTo(10);
        revision.set(5);
        assertThatThrownBy(() -> kv.range(request)).hasMessageContaining("no cluster members have a revision higher");
    }
}
