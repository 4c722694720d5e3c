package dev.cairn.it.console;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.txnOf;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/** A member with the console, plain or with TLS and users. The test's own calls use a second port without TLS. */
final class Site implements AutoCloseable {
    static final int MANY = 1_000_000;

    private static final int BATCH = 5000;

    final ServerProcess server;
    final String url;
    final boolean secured;

    private final StubClient client;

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
        StubClient anonymous = StubClient.of(server);
        if (secured) {
            ctl("user add root:secret");
            ctl("auth enable");
        }
        client = secured ? anonymous.withToken(anonymous.logIn("root", "secret")) : anonymous;
    }

    void putMany() {
        for (int first = 0; first < MANY; first += BATCH) {
            client.txn(txnOf(
                    IntStream.range(first, first + BATCH).mapToObj(i -> putOf("/many/" + (MANY + i), "v" + i))));
        }
    }

    /** Key and value may contain {@code %XX}. Returns the revision. */
    long put(String key, String value) {
        return client.put(PutRequest.newBuilder().setKey(KeyText.parse(key)).setValue(KeyText.parse(value)));
    }

    /** The values under a prefix. */
    List<String> values(String prefix) {
        KeyRange range = KeyRange.ofPrefix(KeyText.parse(prefix));
        return client
                .get(RangeRequest.newBuilder().setKey(range.start()).setRangeEnd(range.rangeEnd()))
                .getKvsList()
                .stream()
                .map(pair -> KeyText.of(pair.getValue()))
                .toList();
    }

    String ctl(String arguments) {
        return server.ctl((arguments + (secured ? " --user=root:secret" : "")).split(" "))
                .success();
    }

    void utl(String arguments) {
        Etcdutl.ours((arguments + " --endpoints=" + server.clientUrl()).split(" "))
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
        client.close();
        server.close();
    }
}
