package dev.cairn.it.tls;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.crypto.ProcessTls;
import dev.cairn.crypto.tls.ApplicationTls;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.NettyTls;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.dns.Names;
import dev.cairn.dns.SharedLookups;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.transport.tls.CertificateAddress;
import dev.cairn.transport.tls.PeerTls;
import dev.cairn.transport.tls.ServerTls;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * Gives Cairn the files that {@code oracle/certificates} generates, shakes hands with that program, and prints each
 * verdict that differs from etcd's. It is a program, because Cairn changes the TLS of its whole process. Its arguments
 * are the generator, the seed, the number of cases and a directory.
 */
final class CertificateComparison {
    private static final int PATIENCE_MILLIS = 60_000;
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** What the generator's resolver knows. */
    private static final Names NAMES = new Names() {
        @Override
        public List<InetAddress> addresses(String host) throws UnknownNameException {
            if (!host.equalsIgnoreCase("localhost")) {
                throw new UnknownNameException(host, "no such host");
            }
            return List.of(LOOPBACK);
        }

        @Override
        public List<String> hosts(InetAddress address) {
            return List.of("localhost");
        }

        @Override
        public List<Service> services(String name) {
            return List.of();
        }
    };

    private final Path directory;
    private final PrintStream commands;
    private final Map<String, Integer> accepted = new TreeMap<>();
    private JsonObject expected = new JsonObject();

    private CertificateComparison(Path directory, PrintStream commands) {
        this.directory = directory;
        this.commands = commands;
    }

    public static void main(String[] arguments) throws Exception {
        ProcessTls.claimProcess();
        Process generator = new ProcessBuilder(arguments[0], arguments[1], arguments[3])
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (PrintStream commands = new PrintStream(generator.getOutputStream(), true, StandardCharsets.UTF_8);
                BufferedReader cases = generator.inputReader(StandardCharsets.UTF_8)) {
            CertificateComparison comparison = new CertificateComparison(Path.of(arguments[3]), commands);
            for (int left = Integer.parseInt(arguments[2]); left > 0; left--) {
                commands.println("next");
                comparison.compare(JsonParser.parseString(cases.readLine()).getAsJsonObject());
            }
            comparison.accepted.forEach((role, count) -> System.out.println("accepted " + role + " " + count));
        } finally {
            generator.destroy();
        }
    }

    private void compare(JsonObject verdicts) {
        expected = verdicts;
        List<String> flags = new ArrayList<>(List.of(
                file("cert-file", "valid.crt"), file("key-file", "valid.key"), file("trusted-ca-file", "ca.crt")));
        if (expected.get("revocations").getAsBoolean()) {
            flags.add(file("crl-file", "list.crl"));
        }
        Map.of("allowedName", "cn", "allowedHost", "hostname").forEach((field, flag) -> {
            if (!expected.get(field).getAsString().isEmpty()) {
                flags.add("--peer-cert-allowed-" + flag + "="
                        + expected.get(field).getAsString());
            }
        });
        check("asClient", () -> accept(open(flags), false));
        check("asPeer", () -> accept(open(flags), true));
        check("asServer", () -> dial(open(flags).nettyContext()));
        // Only peers have options for allowed names.
        if (flags.stream().noneMatch(flag -> flag.startsWith("--peer-cert-allowed"))) {
            compareOtherDialers();
        }
        // Cairn reads more forms of its own files than etcd does, which lets nobody in.
        if (expected.get("servesWithIt").getAsBoolean()) {
            check(
                    "servesWithIt",
                    () -> accept(open(List.of(file("cert-file", "own.crt"), file("key-file", "own.key"))), false));
        }
    }

    /** Tools, the gRPC proxy and discovery use gRPC. Buckets, the gateway and v2 discovery use the JDK's sockets. */
    private void compareOtherDialers() {
        Path bundle = directory.resolve("ca.crt");
        DialTls.Builder tls = DialTls.builder().authorities(TlsPath.of("cacert", bundle));
        check("asServer", "asServerOverGrpc", () -> dial(tls.build().forRpc()));
        check("asServer", "asServerOverSocket", () -> dial(tls.build().context()));
        check("asServer", "asServerOfJavaClient", () -> {
            // etcd refuses a bundle for one entry that it cannot parse. The client skips that, which lets nobody in.
            tls.build();
            dial(NettyTls.forRpc(new ApplicationTls(bundle, null).get()));
        });
    }

    @FunctionalInterface
    private interface Attempt {
        void run() throws IOException;
    }

    private void check(String role, Attempt attempt) {
        check(role, role, attempt);
    }

    private void check(String verdict, String role, Attempt attempt) {
        String refusal = null;
        try {
            attempt.run();
            accepted.merge(role, 1, Integer::sum);
        } catch (IOException e) {
            refusal = e.toString();
        }
        if (expected.get(verdict).getAsBoolean() != (refusal == null)) {
            System.out.println("DIFFERENT " + role + ": " + (refusal == null ? "only Cairn accepts" : refusal) + " "
                    + expected.get("features"));
        }
    }

    private String file(String flag, String name) {
        return "--peer-" + flag + "=" + directory.resolve(name);
    }

    private static PeerTls open(List<String> flags) throws IOException {
        List<String> all = new ArrayList<>(flags);
        all.add("--listen-peer-urls=https://127.0.0.1:0");
        return PeerTls.of(((Outcome.Start) CommandLine.read(all, Map.of())).config());
    }

    private void accept(PeerTls tls, boolean checksAddress) throws IOException {
        ServerTls listener = Objects.requireNonNull(tls.listeners());
        SSLEngine engine = listener.engine(List.of("h2"));
        try (ServerSocket port = new ServerSocket(0, 1, LOOPBACK)) {
            port.setSoTimeout(PATIENCE_MILLIS);
            commands.println("dial " + port.getLocalPort());
            try (Socket socket = port.accept()) {
                shakeHands(engine, socket);
            }
        }
        String refusal = listener.refusal(engine.getSession());
        if (refusal == null && checksAddress) {
            refusal = new CertificateAddress(new SharedLookups(NAMES, Runnable::run))
                    .refusal(Objects.requireNonNull(PeerCertificate.of(engine.getSession())), LOOPBACK)
                    .join()
                    .orElse(null);
        }
        if (refusal != null) {
            throw new IOException(refusal);
        }
    }

    private void dial(SSLContext tls) throws IOException {
        int port = expected.get("port").getAsInt();
        String host = expected.get("host").getAsString();
        try (Socket plain = new Socket(LOOPBACK, port);
                SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, host, port, true)) {
            socket.setSoTimeout(PATIENCE_MILLIS);
            socket.setTcpNoDelay(true);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            socket.startHandshake();
        }
    }

    private void dial(SslContext tls) throws IOException {
        int port = expected.get("port").getAsInt();
        try (Socket socket = new Socket(LOOPBACK, port)) {
            shakeHands(
                    tls.newEngine(ByteBufAllocator.DEFAULT, expected.get("host").getAsString(), port), socket);
        }
    }

    private static void shakeHands(SSLEngine engine, Socket socket) throws IOException {
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.setTcpNoDelay(true);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
        engine.beginHandshake();
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> engine.getDelegatedTask().run();
                case NEED_WRAP -> {
                    engine.wrap(ByteBuffer.allocate(0), buffer.clear());
                    socket.getOutputStream().write(buffer.array(), 0, buffer.position());
                }
                case NEED_UNWRAP -> {
                    // A record has a header of five bytes, which ends with its length.
                    byte[] header = new byte[5];
                    in.readFully(header);
                    byte[] body = in.readNBytes(ByteBuffer.wrap(header).getChar(3));
                    engine.unwrap(
                            ByteBuffer.allocate(header.length + body.length)
                                    .put(header)
                                    .put(body)
                                    .flip(),
                            buffer.clear());
                }
                default -> {
                    if (!engine.getSession().isValid()) {
                        throw new IOException("the handshake has ended without a session");
                    }
                    return;
                }
            }
        }
    }
}
