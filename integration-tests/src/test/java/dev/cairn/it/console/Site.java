package dev.cairn.it.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A member with the console, plain or with TLS and users. The test's own calls use a second port without TLS. */
final class Site implements AutoCloseable {
    static final int MANY = 1_000_000;

    private static final int BATCH = 5000;

    final ServerProcess server;
    final String url;
    final boolean secured;

    private final ManagedChannel channel;
    private final Metadata headers = new Metadata();

    Site(Path directory, boolean secured) throws IOException {
        this.secured = secured;
        server = ServerProcess.prepare(Programs.ours(), directory).reserve();
        List<String> flags = new ArrayList<>(List.of("--console=write", "--max-txn-ops=" + BATCH, "--bcrypt-cost=4"));
        String origin = secured ? "https://127.0.0.1:" + Ports.next() : server.clientUrl();
        if (secured) {
            Authority.write(
                    new Authority().server("EC", "127.0.0.1"),
                    directory.resolve("cert.pem"),
                    directory.resolve("key.pem"));
            Collections.addAll(
                    flags,
                    "--listen-client-urls=" + origin + "," + server.clientUrl(),
                    "--cert-file=" + directory.resolve("cert.pem"),
                    "--key-file=" + directory.resolve("key.pem"),
                    "--audit-log=" + directory.resolve("audit.log"));
        }
        url = origin + "/console/";
        server.withFlags(flags.toArray(String[]::new)).start();
        channel = NettyChannelBuilder.forTarget(server.target()).usePlaintext().build();
        fill();
        if (secured) {
            ctl("user add root:secret");
            ctl("auth enable");
            String token = AuthGrpc.newBlockingStub(channel)
                    .authenticate(AuthenticateRequest.newBuilder()
                            .setName("root")
                            .setPassword("secret")
                            .build())
                    .getToken();
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        }
    }

    private void fill() {
        for (int first = 0; first < MANY; first += BATCH) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = first; i < first + BATCH; i++) {
                txn.addSuccessBuilder()
                        .getRequestPutBuilder()
                        .setKey(ByteString.copyFromUtf8("/many/" + (MANY + i)))
                        .setValue(ByteString.copyFromUtf8("v" + i));
            }
            kv().txn(txn.build());
        }
    }

    private KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(channel).withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** Key and value may contain {@code %XX}. Returns the revision. */
    long put(String key, String value) {
        return kv().put(PutRequest.newBuilder()
                        .setKey(KeyText.parse(key))
                        .setValue(KeyText.parse(value))
                        .build())
                .getHeader()
                .getRevision();
    }

    /** The values under a prefix. */
    List<String> values(String prefix) {
        KeyRange range = KeyRange.ofPrefix(KeyText.parse(prefix));
        return kv()
                .range(RangeRequest.newBuilder()
                        .setKey(range.start())
                        .setRangeEnd(range.rangeEnd())
                        .build())
                .getKvsList()
                .stream()
                .map(pair -> KeyText.of(pair.getValue()))
                .toList();
    }

    String ctl(String arguments) {
        return server.ctl((arguments + (secured ? " --user=root:secret" : "")).split(" "))
                .success();
    }

    /** A pod as Kubernetes stores it. */
    static String pod() {
        ByteString metadata = field(1, "web-0")
                .concat(field(3, "shop"))
                .concat(field(11, field(1, "app").concat(field(2, "web"))));
        ByteString spec =
                field(2, field(1, "server").concat(field(2, "nginx:1.29"))).concat(field(10, "node-7"));
        return "k8s%00"
                + KeyText.of(field(1, field(1, "v1").concat(field(2, "Pod")))
                        .concat(field(2, field(1, metadata).concat(field(2, spec)))));
    }

    private static ByteString field(int number, String text) {
        return field(number, ByteString.copyFromUtf8(text));
    }

    private static ByteString field(int number, ByteString content) {
        return UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(content)
                .build()
                .toByteString(number);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        server.close();
    }
}
