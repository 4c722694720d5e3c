package dev.cairn.it.oracle;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.testing.history.Messages.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.it.kit.ServerPair;
import dev.cairn.it.process.Http;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: where we keep what earlier releases of etcd did, {@code docs/reference/differences.md} is right about both
 * servers. Method: the same calls to both. A failure on etcd's side means that the difference has ended.
 */
@Timeout(120)
class KnownDifferencesTest {
    /** No lease, and IDs with the shortest and the longest encodings. */
    private static final List<Long> LEASES = List.of(0L, 7L, 300L, -5L);

    private static final int TXNS = 8;
    private static final int PUTS_PER_TXN = 100;

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private static ServerPair servers;

    @BeforeAll
    static void start(@TempDir Path directory) {
        servers = ServerPair.start(Programs.ours(), directory);
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    /** The keys exceed what a response keeps in memory, and the values are long enough to be compressed. */
    @Test
    void shouldReturnTheLeasesInKeysOnlyRanges() throws Exception {
        try (Duel duel = new Duel(servers.ours(), servers.real(), UnaryOperator.identity())) {
            for (long lease : LEASES.subList(1, LEASES.size())) {
                succeed(
                        duel,
                        Rpc.LEASE_GRANT,
                        LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
            }
            write(duel, TXNS, 0);
            write(duel, TXNS / 2, 1);
            // Moves all versions from memory to the file.
            succeed(duel, Rpc.DEFRAGMENT, DefragmentRequest.getDefaultInstance());
            write(duel, 1, 2);

            RangeRequest all = prefixOf("k").setKeysOnly(true).build();
            for (RangeRequest range : List.of(
                    all,
                    all.toBuilder().setKey(key(0)).clearRangeEnd().build(),
                    all.toBuilder().setLimit(10).build(),
                    all.toBuilder().setRevision(1 + TXNS).build())) {
                succeed(duel, Rpc.RANGE, range);
                succeed(duel, Rpc.RANGE_STREAM, range);
                succeed(
                        duel,
                        Rpc.TXN,
                        TxnRequest.newBuilder().addSuccess(operation(range)).build());
            }
            for (SortTarget target : List.of(SortTarget.KEY, SortTarget.CREATE, SortTarget.MOD, SortTarget.VERSION)) {
                succeed(
                        duel,
                        Rpc.RANGE,
                        all.toBuilder()
                                .setSortTarget(target)
                                .setSortOrder(SortOrder.DESCEND)
                                .build());
            }
            assertThat(leases(duel.ours(), all)).containsAll(LEASES);
            assertThat(leases(duel.real(), all)).containsOnly(0L);
            assertThat(firstKeyOverTheGateway(servers.ours())).contains("\"lease\":\"300\"");
            assertThat(firstKeyOverTheGateway(servers.real()))
                    .contains("\"kvs\"")
                    .doesNotContain("lease");

            succeed(
                    duel,
                    Rpc.TXN,
                    TxnRequest.newBuilder()
                            .addSuccess(operation(all))
                            .addSuccess(put(0, 7))
                            .addSuccess(RequestOp.newBuilder()
                                    .setRequestDeleteRange(
                                            DeleteRangeRequest.newBuilder().setKey(key(1))))
                            .addSuccess(RequestOp.newBuilder()
                                    .setRequestTxn(TxnRequest.newBuilder().addSuccess(operation(all))))
                            .build());
        }
    }

    private static void write(Duel duel, int txns, int firstLease) {
        for (int txn = 0; txn < txns; txn++) {
            TxnRequest.Builder puts = TxnRequest.newBuilder();
            for (int i = txn * PUTS_PER_TXN; i < (txn + 1) * PUTS_PER_TXN; i++) {
                puts.addSuccess(put(i, LEASES.get((firstLease + i) % LEASES.size())));
            }
            succeed(duel, Rpc.TXN, puts.build());
        }
    }

    private static RequestOp put(int number, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(key(number))
                        .setValue(bytes("v".repeat(1000)))
                        .setLease(lease))
                .build();
    }

    private static RequestOp operation(RangeRequest range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    /** The lengths of the encoded key-values lie on both sides of 128 bytes, where their prefix grows. */
    private static ByteString key(int number) {
        return bytes("k%03d".formatted(number) + "-".repeat(number % 131));
    }

    private static void succeed(Duel duel, Rpc rpc, Message request) {
        assertThat(duel.compare(new Call(rpc, request)).status()).isEqualTo(Outcome.OK);
    }

    private static List<Long> leases(Peer server, RangeRequest range) {
        RangeResponse response = (RangeResponse)
                server.call(new Call(Rpc.RANGE, range)).messages().get(0);
        return response.getKvsList().stream().map(KeyValue::getLease).toList();
    }

    private static String firstKeyOverTheGateway(ServerProcess server) {
        return Http.request(
                server, "POST", server.clientUrl() + "/v3/kv/range", "{\"key\":\"azAwMA==\",\"keys_only\":true}");
    }

    @Test
    void shouldServeACallWithoutAnAuthority() throws Exception {
        assertThat(statusWithoutAuthority(servers.ours()).status()).hasToString("200");
        Http2Headers refusal = statusWithoutAuthority(servers.real());
        assertThat(refusal.status()).hasToString("400");
        assertThat(refusal.get("grpc-message")).hasToString("no host or :authority header present");
    }

    /** The first headers of the response. gRPC's client always sends an authority, so the frames are written here. */
    private static Http2Headers statusWithoutAuthority(ServerProcess server) throws IOException, Http2Exception {
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        for (List<String> header : List.of(
                List.of(":method", "POST"),
                List.of(":scheme", "http"),
                List.of(":path", "/etcdserverpb.Maintenance/Status"),
                List.of("content-type", "application/grpc"))) {
            headers.write(0);
            for (String literal : header) {
                headers.write(literal.length());
                headers.writeBytes(literal.getBytes(US_ASCII));
            }
        }
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.clientPort())) {
            socket.setSoTimeout(30_000);
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            writeFrame(out, SETTINGS, 0, 0, new byte[0]);
            writeFrame(out, HEADERS, END_HEADERS, 1, headers.toByteArray());
            writeFrame(out, DATA, END_STREAM, 1, new byte[5]);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            while (true) {
                int lengthAndType = in.readInt();
                in.skipNBytes(1 + Integer.BYTES);
                byte[] payload = in.readNBytes(lengthAndType >>> 8);
                if ((lengthAndType & 0xff) == HEADERS) {
                    return new DefaultHttp2HeadersDecoder().decodeHeaders(1, Unpooled.wrappedBuffer(payload));
                }
            }
        }
    }

    private static void writeFrame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
            throws IOException {
        out.writeInt(payload.length << 8 | type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }
}
