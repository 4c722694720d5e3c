package dev.cairn.transport.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.DenseRequests;
import dev.cairn.serving.RequestReservation;
import dev.cairn.testing.Ports;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.listen.ClientPort;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: over every protocol, a dense request delays only its own call, and its decoded size counts. Method: the test
 * occupies the thread that decodes. Requests are made dense with unknown fields, and the service records their IDs.
 */
@Timeout(60)
class DenseRequestsTest {
    private static final int FIELDS = 4 * DenseRequests.INLINE_FIELDS_MAX;
    private static final long DECODED_BYTES = (long) FIELDS * DenseRequests.COUNTED_OBJECT_BYTES;
    private static final long DENSE = 1;
    private static final long FOLLOWING = 2;
    private static final long OTHER = 3;
    private static final String DENSE_JSON = "{\"x\":[" + "{},".repeat(FIELDS) + "{}],\"ID\":" + DENSE + "}";

    /** Each sends a dense request. On a stream, an ordinary one follows. */
    enum Client {
        GRPC(false),
        GRPC_STREAM(true),
        HTTP(false),
        HTTP_STREAM(true),
        WEB_SOCKET(false),
        WEB_SOCKET_STREAM(true);

        final boolean stream;

        Client(boolean stream) {
            this.stream = stream;
        }
    }

    private record Call(CompletableFuture<String> answer, Runnable leave) {}

    private final String address = "127.0.0.1:" + Ports.next();
    private final EventLoops loops = EventLoops.open();
    private final ThreadPoolExecutor pool =
            (ThreadPoolExecutor) Objects.requireNonNull(loops.pools().get("etcd-decode"));
    private final CompletableFuture<Void> decoderFree = new CompletableFuture<>();
    private final List<Object> received = new CopyOnWriteArrayList<>();
    private final ManagedChannel channel =
            NettyChannelBuilder.forTarget(address).usePlaintext().build();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger openCalls = new AtomicInteger();
    private ClientPort port;

    @BeforeEach
    void serve() throws IOException {
        Map<String, ServerServiceDefinition.Builder> builders = new HashMap<>();
        for (MethodDescriptor<?, ?> method : new HashSet<>(Routes.all().values())) {
            builders.computeIfAbsent(method.getServiceName(), ServerServiceDefinition::builder)
                    .addMethod(method, (call, metadata) -> recording(call));
        }
        var services = builders.values().stream()
                .map(ServerServiceDefinition.Builder::build)
                .toList();
        var untraced = new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new ServerStreamTracer() {};
            }
        };
        var gateway = new Gateway(services, untraced, 1 << 20, loops.decoders(), false);
        var content = new ClientPort.Content(services, List.of(), untraced, gateway, gateway);
        var flags = List.of("--listen-client-urls=http://" + address, "--advertise-client-urls=http://" + address);
        port = ClientPort.bind(
                ((Outcome.Start) CommandLine.read(flags, Map.of())).config(),
                MemoryPlan.ofHeap(1 << 30),
                loops,
                () -> content);
        port.serve();
        pool.execute(decoderFree::join);
    }

    @AfterEach
    void stop() {
        decoderFree.complete(null);
        channel.shutdownNow();
        port.stop(Duration.ZERO);
        loops.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldServeOthersMeanwhileAndKeepTheOrderOfTheCall(Client client) {
        Call call = startQueued(client);
        assertThat(post("/v3/lease/revoke", json(OTHER)).answer().join()).isEqualTo("{}");
        assertThat(received).containsExactly(OTHER);

        decoderFree.complete(null);

        List<Long> expected = client.stream ? List.of(OTHER, DENSE, FOLLOWING) : List.of(OTHER, DENSE);
        await().untilAsserted(() -> assertThat(received).isEqualTo(expected));
        assertThat(call.answer().join()).isIn("OK", "{}", "{\"result\":{}}");
        awaitRelease();
    }

    /** A client of HTTP/1 that has closed its connection looks like one that waits for its response. */
    @ParameterizedTest
    @EnumSource(
            names = {"HTTP", "HTTP_STREAM"},
            mode = EnumSource.Mode.EXCLUDE)
    void shouldDropTheRequestOfAClientThatHasLeft(Client client) throws Exception {
        startQueued(client).leave().run();
        awaitRelease();

        decoderFree.complete(null);
        pool.submit(() -> {}).get();

        post("/v3/lease/revoke", json(OTHER)).answer().join();
        assertThat(received).containsExactly(OTHER);
        await().until(() -> openCalls.get() == 0);
    }

    @ParameterizedTest
    @EnumSource
    void shouldLetARequestWaitUntilItsObjectsFit(Client client) {
        decoderFree.complete(null);
        RequestReservation blocker = takeRoomForDecoding();
        long before = port.memory().bytesTaken();
        Call call = start(client);
        await().until(() -> port.memory().bytesTaken() > before + 2 * FIELDS);
        post("/v3/lease/revoke", json(OTHER)).answer().join();
        assertThat(received).containsExactly(OTHER);

        blocker.release();

        assertThat(call.answer().join()).isIn("OK", "{}", "{\"result\":{}}");
        awaitRelease();
    }

    private RequestReservation takeRoomForDecoding() {
        RequestReservation blocker = ConnectionMemory.open(port.memory(), null, Runnable::run, check -> {}, () -> {})
                .toDecode();
        assertThat(blocker.request(port.memory().requestBytesMax() / 2, () -> {}))
                .isTrue();
        return blocker;
    }

    @Test
    void shouldCountTheObjectsOfAShortRequestThatEndsItsStream() {
        var request = LeaseRevokeRequest.newBuilder();
        // On an established connection, the client ends its stream with the frame that carries the request.
        assertThat(grpc(LeaseGrpc.getLeaseRevokeMethod(), List.of(request.build()))
                        .answer()
                        .join())
                .isEqualTo("OK");
        RequestReservation blocker = takeRoomForDecoding();

        request.setUnknownFields(padding(DenseRequests.INLINE_FIELDS_MAX * 3 / 4));
        Call call = grpc(LeaseGrpc.getLeaseRevokeMethod(), List.of(request.build()));

        var other = LeaseRevokeRequest.newBuilder().setID(OTHER).build();
        grpc(LeaseGrpc.getLeaseRevokeMethod(), List.of(other)).answer().join();
        assertThat(received).containsExactly(0L, OTHER);
        assertThat(pool.getQueue()).isEmpty();
        decoderFree.complete(null);
        blocker.release();
        assertThat(call.answer().join()).isEqualTo("OK");
    }

    @Test
    void shouldResumeReadingAStreamThatWasPausedWithinItsNextRequest() {
        String next = "{\"x\":\"" + "a".repeat(1_000_000) + "\",\"ID\":" + FOLLOWING + "}";
        // Only a body of unknown length is passed on while it arrives.
        BodyPublisher chunked = BodyPublishers.fromPublisher(BodyPublishers.ofString(DENSE_JSON + next));
        Call call = post("/v3/lease/keepalive", chunked);
        await().until(() -> port.memory().bytesTaken() > DECODED_BYTES + DENSE_JSON.length() + (64 << 10));

        decoderFree.complete(null);

        assertThat(call.answer()).succeedsWithin(Duration.ofSeconds(20));
        assertThat(received).containsExactly(DENSE, FOLLOWING);
    }

    @Test
    void shouldReportMalformedJson() {
        decoderFree.complete(null);
        Call call = post("/v3/lease/revoke", DENSE_JSON.replace(":" + DENSE, ":true"));

        assertThat(call.answer().join()).contains("invalid value for int64 field ID");
        awaitRelease();
    }

    @Test
    void shouldDecodeALongValueAtOnce() {
        String body = "{\"x\":\"" + ",".repeat(FIELDS) + "\"}";

        assertThat(post("/v3/lease/revoke", body).answer().join()).isEqualTo("{}");
    }

    private void awaitRelease() {
        await().until(() -> port.memory().bytesTaken() < DECODED_BYTES);
    }

    private Call startQueued(Client client) {
        Call call = start(client);
        await().until(() -> pool.getQueue().size() == 1);
        assertThat(port.memory().bytesTaken()).isGreaterThan(DECODED_BYTES);
        return call;
    }

    private Call start(Client client) {
        String path = client.stream ? "/v3/lease/keepalive" : "/v3/lease/revoke";
        String body = client.stream ? DENSE_JSON + json(FOLLOWING) : DENSE_JSON;
        return switch (client) {
            case GRPC ->
                grpc(
                        LeaseGrpc.getLeaseRevokeMethod(),
                        List.of(LeaseRevokeRequest.newBuilder()
                                .setID(DENSE)
                                .setUnknownFields(padding(FIELDS))
                                .build()));
            case GRPC_STREAM ->
                grpc(
                        LeaseGrpc.getLeaseKeepAliveMethod(),
                        List.of(
                                LeaseKeepAliveRequest.newBuilder()
                                        .setID(DENSE)
                                        .setUnknownFields(padding(FIELDS))
                                        .build(),
                                LeaseKeepAliveRequest.newBuilder()
                                        .setID(FOLLOWING)
                                        .build()));
            case HTTP, HTTP_STREAM -> post(path, body);
            case WEB_SOCKET, WEB_SOCKET_STREAM -> webSocket(path, body);
        };
    }

    private static String json(long id) {
        return "{\"ID\":" + id + "}";
    }

    private static UnknownFieldSet padding(int fields) {
        UnknownFieldSet.Field.Builder field = UnknownFieldSet.Field.newBuilder();
        for (int i = 0; i < fields; i++) {
            field.addVarint(0);
        }
        return UnknownFieldSet.newBuilder().addField(15, field.build()).build();
    }

    private <Q, R> Call grpc(MethodDescriptor<Q, R> method, List<Q> requests) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
        var listener = new ClientCall.Listener<R>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
                answer.complete(status.isOk() ? "OK" : status.toString());
            }
        };
        call.start(listener, new Metadata());
        call.request(2);
        requests.forEach(call::sendMessage);
        call.halfClose();
        return new Call(answer, () -> call.cancel("the client leaves", null));
    }

    private Call post(String path, String body) {
        return post(path, BodyPublishers.ofString(body));
    }

    private Call post(String path, BodyPublisher body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                .POST(body)
                .build();
        var response = http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
        return new Call(response.thenApply(whole -> whole.body().strip()), () -> response.cancel(true));
    }

    private Call webSocket(String path, String body) {
        CompletableFuture<String> answer = new CompletableFuture<>();
        var listener = new WebSocket.Listener() {
            private final StringBuilder text = new StringBuilder();

            @Override
            public CompletionStage<?> onText(WebSocket from, CharSequence part, boolean last) {
                text.append(part);
                if (last) {
                    answer.complete(text.toString());
                }
                return WebSocket.Listener.super.onText(from, part, last);
            }
        };
        WebSocket socket = http.newWebSocketBuilder()
                .buildAsync(URI.create("ws://" + address + path), listener)
                .join();
        socket.sendText(body, true).join();
        return new Call(answer, socket::abort);
    }

    /** Answers the first request, and ends the call when the client has sent its last. */
    private <Q, R> ServerCall.Listener<Q> recording(ServerCall<Q, R> call) {
        openCalls.incrementAndGet();
        call.request(3);
        return new ServerCall.Listener<>() {
            private boolean answered;

            @Override
            public void onMessage(Q request) {
                Message message = (Message) request;
                received.add(message.getField(message.getDescriptorForType().findFieldByName("ID")));
                if (!answered) {
                    answered = true;
                    var responses =
                            (PrototypeMarshaller<R>) call.getMethodDescriptor().getResponseMarshaller();
                    call.sendHeaders(new Metadata());
                    call.sendMessage(responses.getMessagePrototype());
                }
            }

            @Override
            public void onHalfClose() {
                call.close(Status.OK, new Metadata());
            }

            @Override
            public void onComplete() {
                openCalls.decrementAndGet();
            }

            @Override
            public void onCancel() {
                openCalls.decrementAndGet();
            }
        };
    }
}
