package dev.cairn.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Stopwatch;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.cairn.backup.remote.Bucket;
import dev.cairn.config.BucketUrl;
import dev.cairn.testing.ChildJvm;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Goal: requests end, whatever the server does. Method: a server with TLS that misbehaves as a real one cannot be made
 * to. {@code BucketBackupTest} has the real one.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class S3BucketTest {
    private static final Duration PATIENT = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpsServer server;

    /** The SDK reads these before its variables, so it looks for no other credentials. */
    @BeforeAll
    static void useStaticKeys() {
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty("aws.accessKeyId", "id");
        System.setProperty("aws.secretAccessKey", "secret");
    }

    /** Other tests share this JVM. The metadata address stays switched off for them too. */
    @AfterAll
    static void forgetStaticKeys() {
        System.clearProperty("aws.accessKeyId");
        System.clearProperty("aws.secretAccessKey");
    }

    @BeforeEach
    void start() throws Exception {
        start(new Authority(), "127.0.0.1");
    }

    private void start(Authority authority) throws Exception {
        start(authority, "127.0.0.1");
    }

    private void start(Authority authority, String host) throws Exception {
        authority.write(directory.resolve("ca.pem"));
        server = HttpsServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(authority.context(authority.server("EC", host))));
        server.setExecutor(threads);
        server.start();
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        server.stop(0);
    }

    private S3Bucket bucket(Duration limit, HttpHandler handler) throws Exception {
        server.createContext("/", handler);
        return bucket("127.0.0.1", "&ca-file=" + directory.resolve("ca.pem"), limit);
    }

    private S3Bucket bucket(String host, String more, Duration limit) throws Exception {
        BucketUrl url = BucketUrl.parse("s3://bucket?endpoint=https://" + host + ":"
                + server.getAddress().getPort() + more);
        return new S3Bucket(url.bucket(), new Connections(url, limit)::newClient);
    }

    private static void answer(HttpExchange exchange, int status, String body) throws IOException {
        exchange.getResponseHeaders().set("ETag", "tag");
        exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
        exchange.close();
    }

    /** Answers a multipart upload, and leaves its parts to the handler. */
    private HttpHandler multipart(HttpHandler parts) {
        return exchange -> {
            requests.add(
                    exchange.getRequestMethod() + " " + exchange.getRequestURI().getQuery());
            if (exchange.getRequestMethod().equals("PUT")) {
                parts.handle(exchange);
            } else {
                exchange.getRequestBody().readAllBytes();
                answer(exchange, 200, "<Result><UploadId>u</UploadId></Result>");
            }
        };
    }

    @Test
    void shouldRepeatOnlyThePartThatFailed() throws Exception {
        AtomicBoolean failed = new AtomicBoolean();
        List<String> received = new CopyOnWriteArrayList<>();
        S3Bucket bucket = bucket(PATIENT, multipart(exchange -> {
            byte[] body = exchange.getRequestBody().readAllBytes();
            boolean intact = Md5Utils.md5AsBase64(body)
                    .equals(exchange.getRequestHeaders().getFirst("Content-MD5"));
            boolean plain = exchange.getRequestHeaders().keySet().stream()
                    .noneMatch(name -> name.matches("(?i).*(checksum|trailer|encoding).*"));
            received.add(body.length + " " + intact + " " + plain);
            answer(exchange, body.length == 1 && !failed.getAndSet(true) ? 503 : 200, "");
        }));

        bucket.put("key", (5 << 20) + 1, out -> out.write(new byte[(5 << 20) + 1]));

        assertThat(received).containsExactly("5242880 true true", "1 true true", "1 true true");
        assertThat(requests).last().isEqualTo("POST uploadId=u");
    }

    @Test
    @Tag("slow")
    void shouldPassOverAStaleAddress() throws Exception {
        Authority authority = new Authority();
        server.stop(0);
        start(authority, "s3.test");
        HttpServer plain = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        for (HttpServer each : List.of(server, plain)) {
            each.createContext("/", exchange -> {
                requests.add(exchange.getRequestHeaders().getFirst("Host"));
                exchange.getRequestBody().readAllBytes();
                answer(exchange, 200, "");
            });
        }
        plain.start();
        try {
            Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.2 s3.test\n127.0.0.1 s3.test\n");
            String secureHost = "s3.test:" + server.getAddress().getPort();
            String plainHost = "s3.test:" + plain.getAddress().getPort();
            Process process = ChildJvm.of(
                            List.of("-Djdk.net.hosts.file=" + hosts),
                            Uploader.class,
                            "https://" + secureHost + "&ca-file=" + directory.resolve("ca.pem"),
                            "http://" + plainHost)
                    .redirectErrorStream(true)
                    .start();
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);

            assertThat(process.waitFor()).as(output).isZero();
            assertThat(requests).containsExactly(secureHost, plainHost);
        } finally {
            plain.stop(0);
        }
    }

    /** Runs in a JVM with a hosts file of its own. */
    static final class Uploader {
        public static void main(String[] endpoints) throws Exception {
            useStaticKeys();
            for (String endpoint : endpoints) {
                BucketUrl url = BucketUrl.parse("s3://bucket?endpoint=" + endpoint);
                new S3Bucket(url.bucket(), new Connections(url, PATIENT)::newClient).put("key", 1, out -> out.write(0));
            }
        }
    }

    @Test
    void shouldListOnePageAndPassOverEmptyOnes() throws Exception {
        S3Bucket bucket = bucket(PATIENT, exchange -> {
            requests.add(exchange.getRequestURI().getQuery());
            String objects = requests.size() == 1 ? "" : "<Contents><Key>d/b</Key><Size>7</Size></Contents>";
            answer(
                    exchange,
                    200,
                    "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t" + requests.size()
                            + "</NextContinuationToken>" + objects + "</ListBucketResult>");
        });
        assertThat(bucket.list("d/", "a")).isEqualTo(new Bucket.Page(new TreeMap<>(Map.of("b", 7L)), true));
        assertThat(requests).hasSize(2).first().asString().contains("start-after=d/a");
    }

    @Test
    @Tag("slow")
    void shouldOutlastThrottlingAndReadRenewedCredentials() throws Exception {
        Path credentials = directory.resolve("credentials");
        String profile = "[default]\naws_secret_access_key=secret\naws_access_key_id=";
        Files.writeString(credentials, profile + "expired\n");
        server.createContext("/", exchange -> {
            String key = exchange.getRequestHeaders().getFirst("Authorization").replaceAll(".*Credential=|/.*", "");
            requests.add(key);
            Files.writeString(credentials, profile + "renewed\n");
            if (key.equals("expired")) {
                answer(exchange, 400, "<Error><Code>ExpiredToken</Code></Error>");
            } else if (requests.size() == 2) {
                answer(exchange, 503, "<Error><Code>SlowDown</Code></Error>");
            } else {
                answer(exchange, 204, "");
            }
        });
        ProcessBuilder builder = ChildJvm.of(
                List.of(),
                Retrier.class,
                "https://127.0.0.1:" + server.getAddress().getPort() + "&ca-file=" + directory.resolve("ca.pem"));
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        builder.environment()
                .putAll(Map.of(
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "AWS_MAX_ATTEMPTS",
                        "1",
                        "AWS_CONFIG_FILE",
                        directory.resolve("none").toString(),
                        "AWS_SHARED_CREDENTIALS_FILE",
                        credentials.toString()));
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        assertThat(requests).containsExactly("expired", "renewed", "renewed");
    }

    /** The ten attempts after other failures take less than two seconds. */
    @Test
    @Tag("slow")
    void shouldOutlastA503WithAnUnknownCode() throws Exception {
        Stopwatch sinceFirst = Stopwatch.createUnstarted();
        S3Bucket bucket = bucket(Duration.ofSeconds(30), exchange -> {
            boolean busy = (sinceFirst.isRunning() ? sinceFirst : sinceFirst.start())
                            .elapsed()
                            .toSeconds()
                    < 3;
            answer(exchange, busy ? 503 : 204, busy ? "<Error><Code>SlowDownRead</Code></Error>" : "");
        });
        assertThatNoException().isThrownBy(() -> bucket.delete("key"));
    }

    /** Runs in a JVM that has its credentials from a file, and whose SDK repeats no request. */
    static final class Retrier {
        public static void main(String[] endpoint) throws Exception {
            Bucket bucket = new S3Provider().bucket(BucketUrl.parse("s3://bucket?endpoint=" + endpoint[0]));
            bucket.delete("key");
        }
    }

    @Test
    void shouldGiveUpOnAServerThatStopsReading() throws Exception {
        S3Bucket bucket = bucket(Duration.ofSeconds(2), multipart(exchange -> {}));
        // Its parts are larger than the buffers of both sockets.
        Upload large = new Upload(bucket, "key", 200L << 30);

        assertThatThrownBy(() -> large.write(new byte[Upload.partBytes(200L << 30) + 1]))
                .hasMessageStartingWith("cannot upload s3://bucket/key");
        assertThat(requests).anyMatch(request -> request.startsWith("PUT"));
    }

    @Test
    void shouldAbortAnUploadAndTellWhatTheServerSaid() throws Exception {
        S3Bucket bucket = bucket(PATIENT, multipart(exchange -> {
            exchange.getRequestBody().readAllBytes();
            answer(exchange, 403, "<Error><Code>AccessDenied</Code><Message>Not yours.</Message></Error>");
        }));

        assertThatThrownBy(() -> bucket.put("key", 6 << 20, out -> out.write(new byte[6 << 20])))
                .hasMessage("cannot upload s3://bucket/key: 403 AccessDenied: Not yours.");
        assertThat(requests).last().isEqualTo("DELETE uploadId=u");
    }

    @Test
    void shouldStayWithinTheNumberOfPartsThatS3Allows() {
        for (long bytes : List.of(1L, 5L << 30, 50_000L << 20, (50_000L << 20) + 1, 1L << 40)) {
            assertThat((long) Upload.partBytes(bytes) * 10_000).isGreaterThanOrEqualTo(bytes);
        }
        assertThat(Upload.partBytes(48L << 30)).isEqualTo(5 << 20);
    }

    @Test
    void shouldContinueADownloadAfterABrokenConnection() throws Exception {
        byte[] content = new byte[500_000];
        new Random(1).nextBytes(content);
        AtomicBoolean dead = new AtomicBoolean();
        S3Bucket bucket = bucket(PATIENT, exchange -> {
            String range = exchange.getRequestHeaders().getFirst("Range");
            int from = range == null ? 0 : Integer.parseInt(range.replaceAll("\\D", ""));
            exchange.sendResponseHeaders(range == null ? 200 : 206, content.length - from);
            exchange.getResponseBody().write(content, from, dead.get() ? 0 : Math.min(100_000, content.length - from));
            exchange.getResponseBody().flush();
            exchange.getResponseBody().close();
        });

        try (InputStream in = bucket.get("key")) {
            assertThat(in.readAllBytes()).isEqualTo(content);
        }
        dead.set(true);
        try (InputStream in = bucket.get("key")) {
            assertThatThrownBy(in::readAllBytes).hasMessageContaining("failed after 0 of 500000 bytes");
        }
    }

    @Test
    void shouldApplyTheConstraintsOfTheGivenAuthority() throws Exception {
        GeneralSubtree[] loopback = {new GeneralSubtree(new GeneralName(GeneralName.iPAddress, "127.0.0.0/8"))};
        server.stop(0);
        start(new Authority(
                "limited",
                Instant.now().plus(Duration.ofDays(1)),
                List.of(
                        Extension.create(Extension.basicConstraints, true, new BasicConstraints(true)),
                        Extension.create(Extension.nameConstraints, true, new NameConstraints(null, loopback)))));

        assertThatThrownBy(() ->
                        bucket(PATIENT, exchange -> answer(exchange, 204, "")).delete("key"))
                .hasMessageContaining("is excluded by constraint");
    }

    @Test
    void shouldTrustOnlyTheGivenAuthorityAndName() throws Exception {
        bucket(PATIENT, exchange -> answer(exchange, 204, "")).delete("key");

        assertThatThrownBy(() -> bucket("127.0.0.1", "", PATIENT).delete("key"))
                .hasMessageContaining("certificate signed by unknown authority");
        assertThatThrownBy(() -> bucket("localhost", "&ca-file=" + directory.resolve("ca.pem"), PATIENT)
                        .delete("key"))
                .hasMessageContaining("localhost");
    }
}
