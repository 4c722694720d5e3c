package dev.cairn.it.abuse;

import static dev.cairn.it.abuse.Wire.CONTINUATION;
import static dev.cairn.it.abuse.Wire.DATA;
import static dev.cairn.it.abuse.Wire.END_HEADERS;
import static dev.cairn.it.abuse.Wire.END_STREAM;
import static dev.cairn.it.abuse.Wire.FRAME_BYTES;
import static dev.cairn.it.abuse.Wire.PING;
import static dev.cairn.it.abuse.Wire.SETTINGS;
import static dev.cairn.it.kit.KvRequests.rangeOf;
import static dev.cairn.it.kit.KvRequests.watchOf;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.zip.GZIPOutputStream;

/** What ill-behaved clients do. Each does a bounded amount on one connection, and then stays connected. */
enum Misbehaviour {
    STALLED_BODY(60, true, (wire, random) -> {
        int length = 1_000_000 + random.nextInt(3_000_000);
        wire.head("POST /v3/kv/put")
                .write("Content-Length: " + length + "\r\n\r\n")
                .write(new byte[length - 1]);
    }),
    STALLED_HEAD(
            60,
            true,
            (wire, random) -> wire.head("GET /version")
                    .write(random.nextBoolean() ? "a:b\r\n".repeat(200_000) : "a: " + "b".repeat(1_000_000))),
    TINY_CHUNKS(
            4,
            true,
            (wire, random) -> wire.head("POST /v3/kv/put")
                    .write("Transfer-Encoding: chunked\r\n\r\n" + "1\r\n \r\n".repeat(1_000_000))),
    PIPELINING(4, true, (wire, random) -> {
        String request = "GET " + (random.nextBoolean() ? "/version" : "/raft/probing")
                + " HTTP/1.1\r\nHost: localhost\r\n" + (random.nextInt(4) == 0 ? "Connection: close\r\n\r\n" : "\r\n");
        Wire client = random.nextBoolean() ? wire.reading() : wire;
        repeat(200, () -> client.write(request.repeat(1000)));
    }),
    STALLED_JSON_STREAM(
            50,
            false,
            (wire, random) -> wire.head("POST /v3/watch")
                    .write("Transfer-Encoding: chunked\r\n\r\n3fffff\r\n{\"a\":\"" + "b".repeat(3_000_000))),
    STALLED_WEB_SOCKET(50, false, (wire, random) -> {
        wire.reading()
                .head("GET /v3/watch")
                .write(
                        "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");
        // The mask is zero. Either one frame that lacks its end, or a message of endless empty frames.
        wire.write(
                random.nextBoolean()
                        ? "\u0081\u00ff\0\0\0\0\0\u003f\0\0\0\0\0\0" + "b".repeat(3_000_000)
                        : "\u0001\u0080\0\0\0\0" + "\0\u0080\0\0\0\0".repeat(100_000));
    }),
    MANY_OBJECTS(2, false, (wire, random) -> {
        if (random.nextBoolean()) {
            String body = "{\"compare\":[" + "{},".repeat(1_300_000) + "{}]}";
            wire.reading().head("POST /v3/kv/txn").write("Content-Length: " + body.length() + "\r\n\r\n" + body);
        } else {
            wire.reading()
                    .http2()
                    .call("KV/Txn", END_HEADERS)
                    .message("\n\0".repeat(500_000).getBytes(StandardCharsets.US_ASCII), false, 0, END_STREAM);
        }
    }),
    /** The member decodes each request, and then waits for the end of its stream. */
    STALLED_DENSE_REQUESTS(4, false, (wire, random) -> {
        int count = random.nextBoolean() ? 4000 : 100_000;
        byte[] compares = "\n\0".repeat(count).getBytes(StandardCharsets.US_ASCII);
        wire.reading().http2();
        repeat(3_000_000 / count, () -> wire.call("KV/Txn", END_HEADERS).message(compares, false, 0, 0));
    }),
    STALLED_MESSAGES(4, false, (wire, random) -> {
        byte[] message = new byte[random.nextBoolean() ? 16_000 : 1_000_000];
        wire.reading().http2();
        repeat(
                60_000_000 / message.length,
                () -> wire.call("KV/Put", END_HEADERS).message(message, false, 1, 0));
    }),
    STALLED_HEADER_BLOCK(150, false, (wire, random) -> {
        wire.http2().call("KV/Put", 0);
        repeat(60, () -> wire.next(CONTINUATION, 0, new byte[FRAME_BYTES]));
    }),
    IDLE_STREAMS(3, false, (wire, random) -> {
        String padding = "p".repeat(random.nextBoolean() ? 1 : 2000);
        wire.reading().http2();
        repeat(40_000, () -> wire.call("Watch/Watch", END_HEADERS, "padding", padding));
    }),
    MANY_WATCHERS(2, false, (wire, random) -> {
        ByteString key = ByteString.copyFromUtf8("k".repeat(random.nextBoolean() ? 1 : 2000));
        byte[] create = watchOf(WatchCreateRequest.newBuilder().setKey(key)).toByteArray();
        wire.reading().http2().frame(SETTINGS, 0, 0, new byte[] {0, 4, 0x7f, 0, 0, 0});
        repeat(key.size() == 1 ? 1000 : 100, () -> {
            wire.call("Watch/Watch", END_HEADERS);
            repeat(400, () -> wire.message(create, false, 0, 0));
        });
    }),
    CANCELLED_LOGINS(2, false, (wire, random) -> {
        byte[] login = AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword("old")
                .build()
                .toByteArray();
        wire.reading().http2();
        repeat(
                400,
                () -> wire.call("Auth/Authenticate", END_HEADERS)
                        .message(login, false, 0, END_STREAM)
                        .cancel()
                        .flush());
    }),
    CANCELLED_CALLS(3, false, (wire, random) -> {
        String method = new String[] {
                    "KV/Range", "KV/Put", "Maintenance/Hash", "Maintenance/Snapshot", "Lease/LeaseLeases"
                }
                [random.nextInt(5)];
        byte[] request = rangeOf("k").build().toByteArray();
        wire.reading().http2();
        repeat(
                20_000,
                () -> wire.call(method, END_HEADERS)
                        .message(request, false, 0, END_STREAM)
                        .cancel());
    }),
    UNREAD_REFUSALS(1, false, (wire, random) -> {
        wire.http2();
        repeat(5000, () -> wire.call("KV/" + "x".repeat(15_000), END_HEADERS | END_STREAM));
    }),
    UNREAD_RESPONSES(4, false, (wire, random) -> {
        byte[] request =
                rangeOf("large").setSerializable(random.nextBoolean()).build().toByteArray();
        wire.http2();
        repeat(20_000, () -> wire.call("KV/Range", END_HEADERS).message(request, false, 0, END_STREAM));
    }),
    CHANGING_SETTINGS(1, false, (wire, random) -> {
        wire.reading().http2();
        repeat(5000, () -> wire.call("Watch/Watch", END_HEADERS));
        int entries = random.nextBoolean() ? 1 : FRAME_BYTES / 6;
        repeat(100_000 / entries, () -> {
            ByteBuffer settings = ByteBuffer.allocate(6 * entries);
            repeat(entries, () -> settings.putShort((short) 4).putInt(random.nextInt(1 << 30)));
            wire.frame(SETTINGS, 0, 0, settings.array());
        });
    }),
    INFLATING_MESSAGES(2, false, (wire, random) -> {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(compressed)) {
            // Without a key, so that the put is refused and stores nothing.
            PutRequest.newBuilder()
                    .setValue(ByteString.copyFrom(new byte[1_500_000]))
                    .build()
                    .writeTo(gzip);
        }
        wire.reading().http2();
        repeat(
                1000,
                () -> wire.call("KV/Put", END_HEADERS, "grpc-encoding", "gzip")
                        .message(compressed.toByteArray(), true, 0, END_STREAM));
    }),
    ODD_FRAMES(8, false, (wire, random) -> {
        wire.reading().http2().call("Watch/Watch", END_HEADERS);
        int type = new int[] {DATA, PING, 2, 42, random.nextInt(10)}[random.nextInt(5)];
        byte[] payload = new byte[type == PING ? 8 : random.nextInt(6)];
        random.nextBytes(payload);
        repeat(300_000, () -> wire.frame(type, 0, type == PING ? 0 : 1, payload));
    });

    interface Script {
        void run(Wire wire, Random random) throws IOException;
    }

    private interface Step {
        void run() throws IOException;
    }

    final int connections;

    /** Whether it applies to the ports for peers and metrics too. */
    final boolean onAnyPort;

    @SuppressWarnings("ImmutableEnumChecker") // The scripts have no state.
    final Script script;

    Misbehaviour(int connections, boolean onAnyPort, Script script) {
        this.connections = connections;
        this.onAnyPort = onAnyPort;
        this.script = script;
    }

    private static void repeat(int times, Step step) throws IOException {
        for (int i = 0; i < times; i++) {
            step.run();
        }
    }
}
