package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.testing.history.Messages.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.HashKVRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Goal: clients that do not read cannot fill a member's memory, and a member whose memory is full exits. */
@Timeout(300)
class FullMemoryTest {
    private static final String HEAP = "-Xmx48m";
    private static final Duration EXIT_LIMIT = Duration.ofSeconds(30);

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int WINDOW_UPDATE = 8;
    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    @TempDir
    Path directory;

    private ServerProcess started(String options, String... flags) {
        ServerProcess server = ServerProcess.prepare(ours(), directory, flags).withJavaOptions(options);
        server.start();
        return server;
    }

    /** A client of HTTP/2 that never opens its flow-control windows. */
    private static final class ClosedWindow implements AutoCloseable {
        private final Socket socket;
        private final DataOutputStream out;
        private final DataInputStream in;
        private int stream = -1;
        private long received;

        ClosedWindow(ServerProcess server) throws IOException {
            socket = new Socket("127.0.0.1", server.clientPort());
            socket.setSoTimeout((int) EXIT_LIMIT.toMillis());
            socket.setTcpNoDelay(true);
            out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            sync();
        }

        private void frame(int type, int flags, int id, byte[] payload) throws IOException {
            out.writeInt(payload.length << 8 | type);
            out.writeByte(flags);
            out.writeInt(id);
            out.write(payload);
        }

        void begin(String method) throws IOException {
            ByteArrayOutputStream block = new ByteArrayOutputStream();
            // POST and http, as indexes into the static table.
            block.writeBytes(new byte[] {(byte) 0x83, (byte) 0x86});
            for (String[] field : new String[][] {{":path", method}, {"content-type", "application/grpc"}}) {
                block.write(0);
                for (String text : field) {
                    block.write(text.length());
                    block.writeBytes(text.getBytes(US_ASCII));
                }
            }
            stream += 2;
            frame(HEADERS, END_HEADERS, stream, block.toByteArray());
        }

        void get(String key, boolean serializable) throws IOException {
            begin("/etcdserverpb.KV/Range");
            MessageLite request = rangeOf(key).setSerializable(serializable).build();
            int size = request.getSerializedSize();
            byte[] message = ByteBuffer.allocate(5 + size)
                    .put((byte) 0)
                    .putInt(size)
                    .put(request.toByteArray())
                    .array();
            frame(DATA, END_STREAM, stream, message);
        }

        void reset() throws IOException {
            frame(RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
        }

        /** Opens the windows after all, and returns the length of the data that arrives before the trailers. */
        long readResponse() throws IOException {
            byte[] increment =
                    ByteBuffer.allocate(Integer.BYTES).putInt(1 << 30).array();
            frame(WINDOW_UPDATE, 0, 0, increment);
            frame(WINDOW_UPDATE, 0, stream, increment);
            out.flush();
            while (true) {
                int head = in.readInt();
                int flags = in.readByte();
                in.skipNBytes(Integer.BYTES + (head >>> 8));
                received += (head & 0xff) == DATA ? head >>> 8 : 0;
                if ((head & 0xff) == HEADERS && (flags & END_STREAM) != 0) {
                    return received;
                }
            }
        }

        /** Waits until the server has read all frames. */
        void sync() throws IOException {
            frame(SETTINGS, 0, 0, new byte[0]);
            out.flush();
            boolean acknowledged = false;
            while (!acknowledged) {
                int head = in.readInt();
                int flags = in.readByte();
                in.skipNBytes(Integer.BYTES + (head >>> 8));
                received += (head & 0xff) == DATA ? head >>> 8 : 0;
                acknowledged = (head & 0xff) == SETTINGS && flags == ACK;
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    private static String readToEnd(Socket socket, ServerProcess server) {
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        try {
            socket.getInputStream().transferTo(received);
        } catch (IOException e) {
            String state = server.isRunning() ? "runs" : "has ended";
            throw new AssertionError(
                    "The connection failed after " + received.size() + " bytes. The server " + state + ".\n"
                            + server.logTail(),
                    e);
        }
        return received.toString(US_ASCII);
    }

    private static void assertServes(ServerProcess server, StubClient client) {
        assertThat(server.log()).doesNotContain("OutOfMemoryError");
        client.put("after", "v");
    }

    @Test
    void shouldOutlastClientsThatDoNotOpenTheirWindows() throws IOException {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server);
                ClosedWindow resetting = new ClosedWindow(server);
                ClosedWindow small = new ClosedWindow(server);
                ClosedWindow large = new ClosedWindow(server)) {
            client.put("large", "v".repeat(1 << 20));
            for (int round = 0; round < 100; round++) {
                for (int i = 0; i < 500; i++) {
                    resetting.get("missing", true);
                    resetting.reset();
                }
                resetting.sync();
            }
            assertThat(server.log()).doesNotContain("dropping responses");
            for (int i = 0; i < 400; i++) {
                large.get("large", i % 2 == 0);
            }
            large.sync();
            assertThat(client.values("large", "")).hasSize(1);
            for (int round = 0; round < 100; round++) {
                for (int i = 0; i < 500; i++) {
                    small.get("missing", true);
                }
                small.sync();
            }
            assertServes(server, client);
        }
    }

    @Test
    void shouldServeBurstsThatExceedTheHeap() throws Exception {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server)) {
            client.put("k", "v".repeat(1_000_000));
            var kv = KVGrpc.newFutureStub(client.channel());
            var get = rangeOf("k").build();
            var put = putOf("p", ByteString.copyFrom(new byte[300_000])).build();
            HttpClient http =
                    HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
            // A long request with a long response.
            HttpRequest post = HttpRequest.newBuilder(URI.create(server.clientUrl() + "/v3/kv/range"))
                    .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}" + " ".repeat(500_000)))
                    .build();
            List<Future<?>> calls = new ArrayList<>();
            for (int i = 0; i < 60; i++) {
                calls.add(kv.range(get));
                calls.add(kv.put(put));
                calls.add(http.sendAsync(post, HttpResponse.BodyHandlers.discarding())
                        .thenAccept(
                                response -> assertThat(response.statusCode()).isEqualTo(200)));
            }
            for (Future<?> call : calls) {
                call.get();
            }
            assertServes(server, client);
        }
    }

    @Test
    void shouldAnswerPipelinedRequestsAsTheClientReads() throws IOException {
        String body = "{\"key\":\"aw==\",\"serializable\":true}";
        String head = "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length() + "\r\n";
        int requests = 500;
        byte[] all = ((head + "\r\n" + body).repeat(requests - 1) + head + "Connection: close\r\n\r\n" + body)
                .getBytes(US_ASCII);
        List<Socket> sockets = new ArrayList<>();
        try (ServerProcess server = started(HEAP + " -XX:MaxDirectMemorySize=32m");
                StubClient client = StubClient.retrying(server)) {
            client.put("k", ByteString.copyFrom(new byte[24_000]));
            for (int i = 0; i < 10; i++) {
                sockets.add(new Socket("127.0.0.1", server.clientPort()));
                sockets.get(i).setSoTimeout((int) EXIT_LIMIT.toMillis());
                sockets.get(i).getOutputStream().write(all);
            }
            assertServes(server, client);
            for (Socket socket : sockets) {
                String responses = readToEnd(socket, server);
                assertThat(Pattern.compile("HTTP/1.1 200")
                                .matcher(responses)
                                .results()
                                .count())
                        .isEqualTo(requests);
            }
            assertServes(server, client);
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void shouldOutlastManyGrantsAndRefuseNamesThatEtcdCannotStore() {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server)) {
            client.addRole("r");
            for (int i = 0; i < 150; i++) {
                client.permit("r", Permission.newBuilder().setKey(bytes(i + "k".repeat(5000))));
            }
            assertThatThrownBy(() -> client.addRole("r".repeat(32_769))).hasMessageContaining("request is too large");
            assertServes(server, client);
        }
    }

    @Test
    void shouldDeleteLongKeysThatExceedTheHeapTogether() {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server)) {
            for (int i = 0; i < 300; i++) {
                client.put("k" + i + "x".repeat(200_000), "v");
            }

            // A repeated attempt would find nothing to delete.
            var all = DeleteRangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));
            assertThat(client.kv().deleteRange(all.build()).getDeleted()).isEqualTo(300);
            assertServes(server, client);
        }
    }

    @Test
    void shouldFinishAResponseThatItsClientReadsLongAfterSigterm() throws IOException {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server);
                ClosedWindow late = new ClosedWindow(server)) {
            client.put("large", "v".repeat(1 << 20));
            late.get("large", true);
            late.sync();
            server.signal("TERM");
            assertThat(server.awaitEnd(Duration.ofSeconds(3))).as("exit status").isNull();
            assertThat(late.readResponse()).isGreaterThan(1 << 20);
        }
    }

    /** As a proxy or an API server does after a reconnection. The responses are larger than their budget. */
    @Test
    void shouldHoldBackManyWatchesOfOneConnectionInsteadOfResettingThem() {
        int streams = 60;
        int keys = 100;
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server)) {
            for (int i = 0; i < keys; i++) {
                client.put("k" + i, ByteString.copyFrom(new byte[30_000]));
            }
            AtomicInteger events = new AtomicInteger();
            Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
            for (int i = 0; i < streams; i++) {
                WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l" + i))
                        .setStartRevision(1 + i % 2);
                WatchGrpc.newStub(client.channel())
                        .watch(new StreamObserver<WatchResponse>() {
                            @Override
                            public void onNext(WatchResponse response) {
                                events.addAndGet(response.getEventsCount());
                            }

                            @Override
                            public void onError(Throwable failure) {
                                failures.add(failure);
                            }

                            @Override
                            public void onCompleted() {
                                failures.add(new AssertionError("the watch has ended"));
                            }
                        })
                        .onNext(watchOf(create));
            }
            server.await("all events", LIMIT, () -> events.get() == streams * keys || !failures.isEmpty());
            assertThat(failures).isEmpty();
        }
    }

    private static void addRoles(StubClient client, int count) {
        for (int i = 0; i < count; i++) {
            client.addRole(i + "r".repeat(32_000));
        }
    }

    @Test
    void shouldRefuseRolesThatTheHeapCannotHoldAndStartAgain() {
        try (ServerProcess server = started(HEAP);
                StubClient client = StubClient.retrying(server)) {
            assertThatThrownBy(() -> addRoles(client, 5000)).hasMessageContaining(EtcdError.TOO_MANY_USERS.message());
            server.kill();
            server.start();
        }
    }

    /** All roles are in the heap, also those that were added while it was larger. */
    @Test
    void shouldExitWhenTheHeapIsFull() {
        try (ServerProcess server = started("-Xmx1g");
                StubClient client = StubClient.retrying(server)) {
            addRoles(client, 800);
            server.terminate(EXIT_LIMIT);
            server.withJavaOptions(HEAP);
            assertExits(
                    server,
                    "Java heap space",
                    () -> assertThat(server.tryStart(EXIT_LIMIT)).isNotNull());
        }
    }

    @Test
    void shouldWarnOfARequestLimitThatTheHeapCannotHoldAndKeepALowerOne() {
        try (ServerProcess server = started("-Xmx128m", "--max-request-bytes=100000000");
                StubClient client = StubClient.retrying(server)) {
            assertThat(server.log()).contains("the heap is too small for --max-request-bytes");
            client.put("k", ByteString.copyFrom(new byte[7_000_000]));
            assertThatThrownBy(() -> client.put("k", ByteString.copyFrom(new byte[60_000_000])))
                    .hasMessageContaining("larger than max");
            assertServes(server, client);
        }
    }

    /** Netty passes this error to the connection's handlers, and goes on. */
    @Test
    void shouldExitWhenDirectMemoryIsFull() {
        try (ServerProcess server = started("-Xmx1g -XX:MaxDirectMemorySize=24m", "--max-request-bytes=100000000")) {
            assertExits(server, "direct buffer memory", () -> {
                try (Socket socket = new Socket("127.0.0.1", server.clientPort())) {
                    socket.getOutputStream()
                            .write(("GET /v3/watch HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                                            + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
                                    .getBytes(US_ASCII));
                    assertThat(socket.getInputStream().read()).isPositive();
                    // The head of a frame of 48 MiB, whose parts are collected outside the heap.
                    socket.getOutputStream().write(HexFormat.of().parseHex("81ff" + "0000000003000000" + "00000000"));
                    socket.getOutputStream().write(new byte[50_000_000]);
                }
            });
            assertThat(server.log()).containsPattern("\"level\":\"fatal\".*out of memory; exiting");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void shouldExitWhenAThreadCannotStart() throws IOException {
        try (ServerProcess server = started("-Xss512m");
                StubClient client = StubClient.retrying(server)) {
            client.put("connected", "v");
            String status = Files.readString(Path.of("/proc/" + server.pid() + "/status"));
            long bytes = Long.parseLong(status.replaceFirst("(?s).*VmSize:\\s*(\\d+).*", "$1")) << 10;
            // Leaves room for everything but another stack.
            Command.run(List.of("prlimit", "--pid=" + server.pid(), "--as=" + (bytes + (256 << 20))), LIMIT)
                    .success();
            assertExits(server, "unable to create native thread", () -> {
                // Each call starts a thread of another pool. An idle thread that ends meanwhile leaves room for one.
                var maintenance = MaintenanceGrpc.newFutureStub(client.channel());
                var unusedHash = maintenance.hashKV(HashKVRequest.getDefaultInstance());
                MaintenanceGrpc.newBlockingStub(client.channel()).snapshot(SnapshotRequest.getDefaultInstance());
                try (Socket socket = new Socket("127.0.0.1", server.clientPort())) {
                    socket.setSoTimeout((int) EXIT_LIMIT.toMillis());
                    socket.getOutputStream().write("GET /livez HTTP/1.0\r\n\r\n".getBytes(US_ASCII));
                    socket.getInputStream().readAllBytes();
                }
            });
        }
    }

    private interface Filling {
        void run() throws IOException;
    }

    private static void assertExits(ServerProcess server, String reason, Filling filling) {
        String end = "the client has sent everything";
        try {
            filling.run();
        } catch (IOException | StatusRuntimeException e) {
            end = e.toString();
        }
        assertThat(server.awaitEnd(EXIT_LIMIT)).as(end).isEqualTo(3);
        assertThat(server.log()).containsPattern("Terminating due to .*OutOfMemoryError: .*" + reason);
    }
}
