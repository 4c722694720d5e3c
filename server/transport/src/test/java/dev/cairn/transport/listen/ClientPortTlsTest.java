package dev.cairn.transport.listen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.config.ServerConfig;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.testing.Ports;
import dev.cairn.testing.tls.Authority;
import dev.cairn.testing.tls.TlsClient;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.EarlyDiagnosis;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import io.grpc.CallOptions;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests TLS for all protocols of the client port, with JDK sockets, gRPC channels and test certificates. */
@Timeout(120)
class ClientPortTlsTest {
    private static final String REQUEST = "GET /hello HTTP/1.1\r\nHost: other\r\nConnection: close\r\n\r\n";

    private final Authority authority = new Authority("ca");
    private final List<ClientPort> ports = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final EventLoops loops = EventLoops.open();
    /** Not the common pool, which on a small machine runs one task after the other. */
    private final ExecutorService loads = Executors.newCachedThreadPool();

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        loads.shutdownNow();
        channels.forEach(ManagedChannel::shutdownNow);
        ports.forEach(port -> port.stop(Duration.ZERO));
        loops.close();
    }

    private Path file(String name) {
        return directory.resolve(name);
    }

    private ClientPort serve(String... more) throws IOException {
        ClientPort port = bind(more);
        port.serve();
        return port;
    }

    private ClientPort bind(String... more) throws IOException {
        if (!Files.exists(file("cert"))) {
            Authority.write(authority.server("EC", "localhost", "127.0.0.1"), file("cert"), file("key"));
        }
        authority.write(file("ca"));
        List<String> arguments = new ArrayList<>(List.of(
                "--listen-client-urls=https://127.0.0.1:0",
                "--advertise-client-urls=https://127.0.0.1:0",
                "--cert-file=" + file("cert"),
                "--key-file=" + file("key")));
        // The host check is enabled, so a successful response shows that it does not apply to TLS.
        arguments.add("--host-whitelist=only.example.com");
        arguments.addAll(List.of(more));
        Outcome outcome = CommandLine.read(arguments, Map.of());
        assertThat(outcome).as("%s", outcome).isInstanceOf(Outcome.Start.class);
        ServerConfig config = ((Outcome.Start) outcome).config();
        Router router = Router.withCors(List.of("*"));
        router.get(EarlyDiagnosis.PATH, request -> CompletableFuture.completedFuture(HttpResponse.text(200, "found")));
        router.get("/hello", request -> CompletableFuture.completedFuture(HttpResponse.text(200, "hello")));
        ServerStreamTracer.Factory untraced = new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
                return new ServerStreamTracer() {};
            }
        };
        ClientPort port = ClientPort.bind(
                config,
                MemoryPlan.ofHeap(1 << 30),
                loops,
                () -> new ClientPort.Content(List.of(service()), List.of(), untraced, router, router));
        ports.add(port);
        return port;
    }

    private static int number(ClientPort port, int index) {
        return ((InetSocketAddress) port.addresses().get(index)).getPort();
    }

    /** Returns the common name of the caller. */
    private static ServerServiceDefinition service() {
        return ServerServiceDefinition.builder("test.Service")
                .addMethod(WHO, (call, headers) -> {
                    call.request(1);
                    return new Answering(call);
                })
                .build();
    }

    private static final class Answering extends ServerCall.Listener<String> {
        private final ServerCall<String, String> call;

        Answering(ServerCall<String, String> call) {
            this.call = call;
        }

        @Override
        public void onHalfClose() {
            String name = PeerCertificate.commonName(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
            call.sendHeaders(new Metadata());
            call.sendMessage(String.valueOf(name));
            call.close(Status.OK, new Metadata());
        }
    }

    private static final MethodDescriptor.Marshaller<String> TEXT = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String value) {
            return new ByteArrayInputStream(value.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public String parse(InputStream stream) {
            try {
                return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };
    private static final MethodDescriptor<String, String> WHO = MethodDescriptor.<String, String>newBuilder()
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("test.Service/Who")
            .setRequestMarshaller(TEXT)
            .setResponseMarshaller(TEXT)
            .build();

    private ManagedChannel channel(int port, Authority trusted, Authority.@Nullable Issued own) throws IOException {
        trusted.write(file("trusted"));
        TlsChannelCredentials.Builder credentials =
                TlsChannelCredentials.newBuilder().trustManager(file("trusted").toFile());
        if (own != null) {
            Authority.write(own, file("own-cert"), file("own-key"));
            credentials.keyManager(file("own-cert").toFile(), file("own-key").toFile());
        }
        ManagedChannel channel =
                Grpc.newChannelBuilder("127.0.0.1:" + port, credentials.build()).build();
        channels.add(channel);
        return channel;
    }

    private static String who(ManagedChannel channel) {
        return ClientCalls.blockingUnaryCall(
                channel, WHO, CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS), "?");
    }

    private SSLContext context(Authority trusted, Authority.@Nullable Issued own) {
        try {
            return trusted.context(own);
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private interface Setting {
        void on(SSLParameters parameters);
    }

    /** Sends a request over TLS and returns the complete response. */
    private static String exchange(SSLContext context, int port, Setting setting) throws IOException {
        return exchange(context, port, setting, REQUEST);
    }

    private static String exchange(SSLContext context, int port, Setting setting, String request) throws IOException {
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(20_000);
            SSLParameters parameters = socket.getSSLParameters();
            setting.on(parameters);
            socket.setSSLParameters(parameters);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    private static String exchange(SSLContext context, int port) throws IOException {
        return exchange(context, port, parameters -> {});
    }

    /** The end of the input overtakes the threads that finish the handshake and check the certificate. */
    @Test
    void shouldAnswerAClientThatClosesItsSendingSide() throws Exception {
        int port = number(serve("--client-cert-auth", "--trusted-ca-file=" + file("ca")), 0);
        for (int i = 0; i < 10; i++) {
            try (Socket plain = new Socket("127.0.0.1", port)) {
                SSLSocket socket = new TlsClient(authority.client("probe"), "TLSv1.3", "localhost").secure(plain);
                socket.getOutputStream().write("GET /hello HTTP/1.1\nHost: x\n\n".getBytes(StandardCharsets.US_ASCII));
                socket.shutdownOutput();

                assertThat(socket.getInputStream())
                        .asString(StandardCharsets.US_ASCII)
                        .endsWith("hello");
            }
        }
    }

    @Test
    void shouldSpeakBothProtocolsOverTlsAndNeitherInClear() throws IOException {
        int port = number(serve(), 0);
        assertThat(who(channel(port, authority, null))).isEqualTo("null");
        SSLContext context = context(authority, null);
        assertThat(exchange(context, port)).endsWith("hello");
        assertThat(exchange(context, port, p -> p.setApplicationProtocols(new String[] {"h2", "http/1.1"})))
                .endsWith("hello");
        assertThat(exchange(context, port, p -> p.setApplicationProtocols(new String[] {"http/1.1"})))
                .endsWith("hello");
        assertThatThrownBy(() -> exchange(context, port, p -> p.setApplicationProtocols(new String[] {"unheard-of"})))
                .isInstanceOf(IOException.class);
        try (Socket socket = new Socket("127.0.0.1", port)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.ISO_8859_1));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
                    .doesNotContain("hello");
        }
        assertThatThrownBy(() -> exchange(context(new Authority("ca"), null), port))
                .isInstanceOf(IOException.class);
    }

    /** The JDK's own class would reject such names in the client. */
    private static final class AnyName extends SNIServerName {
        AnyName(String name) {
            super(0, name.getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void shouldAcceptHostNamesThatJavaRejects() throws IOException {
        int port = number(serve("--client-cert-auth", "--trusted-ca-file=" + file("ca")), 0);
        SSLContext asAlice = context(authority, authority.client("alice"));
        for (String host : List.of("a.example", "etcd_1", "etcd-.test", "знак", "etcd_1")) {
            assertThat(exchange(asAlice, port, p -> p.setServerNames(List.of(new AnyName(host)))))
                    .as(host)
                    .endsWith("hello");
        }
        assertThatThrownBy(() ->
                        exchange(context(authority, null), port, p -> p.setServerNames(List.of(new AnyName("etcd_1")))))
                .isInstanceOf(IOException.class);
    }

    @Test
    void shouldServeOneAddressWithAndWithoutTls() throws IOException {
        int free = Ports.next();
        String place = "://127.0.0.1:" + free;
        ClientPort port = serve("--listen-client-urls=http" + place + ",https" + place + ",http" + place);
        assertThat(port.addresses()).hasSize(2).containsOnly(port.addresses().get(0));
        assertThat(who(channel(free, authority, null))).isEqualTo("null");
        assertThat(exchange(context(authority, null), free)).endsWith("hello");
        try (Socket socket = new Socket("127.0.0.1", free)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream()
                    .write(REQUEST.replace("other", "only.example.com").getBytes(StandardCharsets.ISO_8859_1));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
                    .endsWith("hello");
        }
    }

    @Test
    void shouldTakeLongRequestLinesOverTls() throws IOException {
        int port = number(serve(), 0);
        try (SSLSocket socket =
                (SSLSocket) context(authority, null).getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream()
                    .write(REQUEST.replace("/hello", "/hello?" + "a".repeat(20_000))
                            .getBytes(StandardCharsets.ISO_8859_1));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
                    .endsWith("hello");
        }
    }

    @Test
    void shouldServeListenersWithAndWithoutTlsSideBySide() throws IOException {
        ClientPort port = serve(
                "--listen-client-urls=http://localhost:0,https://127.0.0.1:0",
                "--listen-client-http-urls=https://localhost:0",
                "--listen-metrics-urls=https://127.0.0.1:0");
        SSLContext context = context(authority, null);
        assertThat(who(channel(number(port, 1), authority, null))).isEqualTo("null");
        assertThatThrownBy(() -> who(channel(number(port, 0), authority, null))).hasMessageStartingWith("UNAVAILABLE");
        assertThat(exchange(context, number(port, 2))).endsWith("hello");
        assertThat(exchange(context, number(port, 3))).endsWith("hello");
    }

    @Test
    void shouldAcceptOnlyTheVersionsAndSuitesThatAreAllowed() throws IOException {
        int only12 =
                number(serve("--tls-max-version=TLS1.2", "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"), 0);
        SSLContext context = context(authority, null);
        assertThat(exchange(context, only12)).endsWith("hello");
        assertThatThrownBy(() -> exchange(context, only12, p -> p.setProtocols(new String[] {"TLSv1.3"})))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> exchange(context, only12, p -> {
                    p.setProtocols(new String[] {"TLSv1.2"});
                    p.setCipherSuites(new String[] {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"});
                }))
                .isInstanceOf(IOException.class);
        int only13 = number(serve("--tls-min-version=TLS1.3"), 0);
        assertThat(exchange(context, only13)).endsWith("hello");
        assertThatThrownBy(() -> exchange(context, only13, p -> p.setProtocols(new String[] {"TLSv1.2"})))
                .isInstanceOf(IOException.class);
    }

    @Test
    void shouldAcceptOnlyClientsWithCertificatesOfTheAuthority() throws IOException {
        int port = number(serve("--client-cert-auth", "--trusted-ca-file=" + file("ca")), 0);
        Authority.Issued alice = authority.client("alice");
        assertThat(who(channel(port, authority, alice))).isEqualTo("alice");
        assertThat(exchange(context(authority, alice), port)).endsWith("hello");
        for (Authority.@Nullable Issued wrong : java.util.Arrays.asList(
                null,
                new Authority("ca").client("alice"),
                authority.expired(Authority.Use.CLIENT, "alice"),
                authority.server("EC", "localhost"))) {
            assertThatThrownBy(() -> exchange(context(authority, wrong), port))
                    .as("%s", wrong)
                    .isInstanceOf(IOException.class);
        }
    }

    @Test
    void shouldAcceptOnlyAllowedHostNames() throws IOException {
        int port = number(
                serve("--trusted-ca-file=" + file("ca"), "--client-cert-allowed-hostname=a.example.com,b.example.com"),
                0);
        assertThat(exchange(context(authority, authority.client("c", "b.example.com")), port))
                .endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, authority.client("a.example.com", "x.org")), port))
                .isInstanceOf(IOException.class);
    }

    @Test
    void shouldRefuseRevokedCertificatesOnSeparateListenersForGrpcAndHttp() throws IOException {
        Authority.Issued alice = authority.client("alice");
        Authority.Issued bob = authority.client("bob");
        authority.writeRevocations(file("crl"), bob);
        ClientPort port = serve(
                "--listen-client-http-urls=https://127.0.0.1:" + Ports.next(),
                "--client-cert-auth",
                "--trusted-ca-file=" + file("ca"),
                "--client-crl-file=" + file("crl"));
        int grpc = number(port, 0);
        int http = number(port, 1);

        assertThat(who(channel(grpc, authority, alice))).contains("alice");
        assertThatThrownBy(() -> who(channel(grpc, authority, bob))).hasMessageStartingWith("UNAVAILABLE");
        assertThat(exchange(context(authority, alice), http)).endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, bob), http)).isInstanceOf(IOException.class);
    }

    @Test
    void shouldApplyTheCommonNamesOfAConfigurationFile() throws IOException {
        Files.writeString(file("yaml"), """
                listen-client-urls: https://127.0.0.1:0
                host-whitelist: only.example.com
                client-transport-security: {cert-file: %s, key-file: %s, trusted-ca-file: %s, allowed-cn: [alice]}
                """.formatted(file("cert"), file("key"), file("ca")));
        int port = number(serve("--config-file=" + file("yaml")), 0);

        assertThat(exchange(context(authority, authority.client("alice")), port))
                .endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, authority.client("bob")), port))
                .isInstanceOf(IOException.class);
    }

    @Test
    void shouldApplyAllRevocationListsOfAFile() throws IOException {
        Authority.Issued alice = authority.client("alice");
        Authority.Issued bob = authority.client("bob");
        authority.writeRevocations(file("crl"), alice);
        authority.writeRevocations(file("second"), bob);
        Files.write(file("crl"), Files.readAllBytes(file("second")), StandardOpenOption.APPEND);
        int port = number(serve("--trusted-ca-file=" + file("ca"), "--client-crl-file=" + file("crl")), 0);

        assertThat(exchange(context(authority, authority.client("carol")), port))
                .endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, alice), port)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> exchange(context(authority, bob), port)).isInstanceOf(IOException.class);
    }

    @Test
    void shouldReloadRevocationsAndAuthorities() throws IOException {
        Authority.Issued alice = authority.client("alice");
        Authority.Issued bob = authority.client("bob");
        authority.writeRevocations(file("crl"), bob);
        int port = number(
                serve("--client-cert-auth", "--trusted-ca-file=" + file("ca"), "--client-crl-file=" + file("crl")), 0);
        SSLContext asAlice = context(authority, alice);
        assertThat(exchange(asAlice, port)).endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, bob), port)).isInstanceOf(IOException.class);
        authority.writeRevocations(file("crl"), alice);
        assertThat(exchange(context(authority, bob), port)).endsWith("hello");
        // The same context would resume its session if that were possible.
        assertThatThrownBy(() -> exchange(asAlice, port)).isInstanceOf(IOException.class);

        Authority other = new Authority("other");
        other.write(file("ca"));
        assertThat(exchange(context(authority, other.client("carol")), port)).endsWith("hello");
        assertThatThrownBy(() -> exchange(context(authority, bob), port)).isInstanceOf(IOException.class);
        // A file that cannot be used does not replace the last good one.
        Files.writeString(file("ca"), "torn");
        assertThat(exchange(context(authority, other.client("carol")), port)).endsWith("hello");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cert", "key", "ca"})
    void shouldReloadRevocationsWhileAnotherFileIsUnusable(String unusable) throws IOException {
        Authority.Issued alice = authority.client("alice");
        authority.writeRevocations(file("crl"));
        int port = number(serve("--trusted-ca-file=" + file("ca"), "--client-crl-file=" + file("crl")), 0);
        SSLContext asAlice = context(authority, alice);
        assertThat(exchange(asAlice, port)).endsWith("hello");
        switch (unusable) {
            case "cert" -> authority.server("EC", "127.0.0.1").writeCertificate(file("cert"));
            case "key" -> Files.delete(file("key"));
            default -> Files.writeString(file("ca"), "torn");
        }

        authority.writeRevocations(file("crl"), alice);
        assertThatThrownBy(() -> exchange(asAlice, port)).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> exchange(context(authority, alice), port)).isInstanceOf(IOException.class);
        assertThat(exchange(context(authority, authority.client("bob")), port)).endsWith("hello");

        // An unusable list does not replace the last good one.
        Files.writeString(file("crl"), "torn");
        assertThatThrownBy(() -> exchange(context(authority, alice), port)).isInstanceOf(IOException.class);
        authority.writeRevocations(file("crl"));
        assertThat(exchange(asAlice, port)).endsWith("hello");
    }

    @Test
    void shouldReloadCertificatesUnderLoadWithoutFailures() throws Exception {
        int port = number(serve(), 0);
        AtomicBoolean done = new AtomicBoolean();
        AtomicInteger calls = new AtomicInteger();
        ManagedChannel lasting = channel(port, authority, null);
        CompletableFuture<Void> steady = CompletableFuture.runAsync(
                () -> {
                    while (!done.get()) {
                        who(lasting);
                        calls.incrementAndGet();
                    }
                },
                loads);
        SSLContext context = context(authority, null);
        // The certificate that the latest connection received. Each connection must get its response.
        AtomicReference<Certificate> shown = new AtomicReference<>();
        AtomicInteger connections = new AtomicInteger();
        CompletableFuture<Void> connecting = CompletableFuture.runAsync(
                () -> {
                    while (!done.get()) {
                        shown.set(certificateOfAnsweredConnection(context, port));
                        connections.incrementAndGet();
                    }
                },
                loads);
        Authority.Issued elliptic = authority.server("EC", "localhost", "127.0.0.1");
        Authority.Issued rsa = authority.server("RSA", "localhost", "127.0.0.1");
        for (int round = 0; round < ROUNDS; round++) {
            Authority.Issued next = round % 2 == 0 ? rsa : elliptic;
            // After only the certificate was replaced, the pair does not match. New connections must still work.
            next.writeCertificate(file("cert"));
            int torn = connections.get();
            await(() -> connections.get() >= torn + 2, steady, connecting);
            assertThat(shown.get()).as("a torn pair").isNotEqualTo(next.certificate());
            next.writeKey(file("key"));
            await(() -> next.certificate().equals(shown.get()), steady, connecting);
        }
        assertThat(calls.get()).as("calls on the lasting connection").isGreaterThan(ROUNDS);
        done.set(true);
        steady.get(20, TimeUnit.SECONDS);
        connecting.get(20, TimeUnit.SECONDS);
    }

    private static final int ROUNDS = 20;

    private static Certificate certificateOfAnsweredConnection(SSLContext context, int port) {
        try (SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(20_000);
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.ISO_8859_1));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
                    .endsWith("hello");
            return socket.getSession().getPeerCertificates()[0];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits for the condition. If one of the loads has failed, fails with its exception. */
    private static void await(BooleanSupplier condition, CompletableFuture<?>... loads) throws Exception {
        long deadline = System.nanoTime() + Duration.ofSeconds(20).toNanos();
        while (!condition.getAsBoolean()) {
            for (CompletableFuture<?> load : loads) {
                if (load.isDone()) {
                    load.get();
                }
            }
            assertThat(System.nanoTime()).as("in time").isLessThan(deadline);
            Thread.sleep(1);
        }
    }

    @Test
    void shouldServeOnlyTheDiagnosisEarlyAndOnlyToClientsWithACertificate() throws Exception {
        ClientPort port = bind("--client-cert-auth", "--trusted-ca-file=" + file("ca"));
        port.serveMetrics();
        int number = number(port, 0);
        SSLContext known = context(authority, authority.client("ada"));
        Setting doctor =
                parameters -> parameters.setApplicationProtocols(new String[] {EarlyDiagnosis.PROTOCOL, "http/1.1"});
        String request = EarlyDiagnosis.REQUEST_START + "1\r\nHost: a\r\n\r\n";
        ManagedChannel channel = channel(number, authority, authority.client("bob"));
        Future<String> call = loads.submit(() -> who(channel));

        assertThat(exchange(known, number, doctor, request + REQUEST)).endsWith("found");
        assertThat(exchange(known, number, doctor, REQUEST)).startsWith("HTTP/1.1 404");
        assertThatThrownBy(() -> exchange(context(authority, null), number, doctor, request))
                .isInstanceOf(IOException.class);
        try (SSLSocket probe = (SSLSocket) known.getSocketFactory().createSocket("127.0.0.1", number)) {
            probe.setSoTimeout(200);
            assertThatThrownBy(probe::startHandshake).isInstanceOf(SocketTimeoutException.class);
        }
        assertThat(call).isNotDone();

        port.serve();
        assertThat(call.get()).isEqualTo("bob");
    }
}
