package dev.cairn.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.crypto.AllowedNames;
import dev.cairn.crypto.CertificateVerifier;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsException;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsIdentity;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.testing.tls.Authority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which server certificates a dialling member accepts, with connections to a server that presents the
 * certificate.
 */
@Timeout(60)
class DialTlsTest {
    @TempDir
    Path directory;

    private final Authority authority = new Authority("authority");

    @BeforeEach
    void writeAuthority() throws IOException {
        authority.write(directory.resolve("ca.pem"));
    }

    private DialTls dialling(AllowedNames allowed) throws TlsException {
        return DialTls.builder()
                .authorities(TlsPath.of("ca", directory.resolve("ca.pem")))
                .allowedNames(allowed)
                .build();
    }

    @Test
    void shouldExpectTheHostThatIsDialled() throws Exception {
        assertThat(failure(dialling(AllowedNames.ANY), "127.0.0.1")).isNull();
        assertThat(failure(dialling(AllowedNames.ANY), "d.test")).isNotNull();
    }

    @Test
    void shouldExpectTheConfiguredName() throws Exception {
        DialTls tls = dialling(AllowedNames.ANY);
        tls.expectName("d.test");
        assertThat(failure(tls, "d.test")).isNull();
        assertThat(failure(tls, "127.0.0.1")).contains("certificate is not valid for d.test");
    }

    @Test
    void shouldNotTakeTheCommonNameForAHost() throws Exception {
        TlsFile bundle = TlsFile.read(TlsPath.of("ca", directory.resolve("ca.pem")));
        CertificateVerifier trust =
                CertificateVerifier.ofServers(Certificates.authorities(bundle), AllowedNames.ANY, () -> null);
        SSLEngine engine = SSLContext.getDefault().createSSLEngine("server", 1);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        X509Certificate[] bare = {authority.server("EC").certificate()};
        assertThatThrownBy(() -> trust.checkServerTrusted(bare, "ECDHE_ECDSA", engine))
                .hasMessage("x509: certificate relies on legacy Common Name field, use SANs instead");
        trust.checkServerTrusted(
                new X509Certificate[] {authority.server("EC", "server").certificate()}, "ECDHE_ECDSA", engine);
    }

    @Test
    void shouldExpectAnAllowedName() throws Exception {
        String refused = "client certificate authentication failed";
        assertThat(failure(dialling(new AllowedNames(List.of(), List.of("other", "server"))), "127.0.0.1"))
                .isNull();
        assertThat(failure(dialling(new AllowedNames(List.of(), List.of("other"))), "127.0.0.1"))
                .contains(refused);
        assertThat(failure(dialling(new AllowedNames(List.of("x.test", "d.test"), List.of())), "127.0.0.1", "d.test"))
                .isNull();
        assertThat(failure(dialling(new AllowedNames(List.of("x.test"), List.of())), "127.0.0.1", "d.test"))
                .contains(refused);
    }

    @Test
    void shouldKeepTheContextUntilFilesChange() throws Exception {
        DialTls tls = dialling(AllowedNames.ANY);
        SSLContext first = tls.context();
        // The file has just been written, so its time stamp cannot show yet whether it will change again.
        assertThat(tls.context()).isSameAs(first);
        writeAuthority();
        assertThat(tls.context()).isSameAs(first);
        java.nio.file.Files.writeString(directory.resolve("ca.pem"), "torn");
        assertThat(tls.context()).isSameAs(first);
        new Authority("other").write(directory.resolve("ca.pem"));
        SSLContext second = tls.context();
        assertThat(second).isNotSameAs(first);
        assertThat(tls.context()).isSameAs(second);
    }

    @Test
    void shouldDialByTheVersionsAndSuitesOfTheOptions() throws Exception {
        Authority.write(authority.server("EC", "127.0.0.1"), directory.resolve("c"), directory.resolve("k"));
        var outcome = dev.cairn.config.CommandLine.read(
                List.of(
                        "--listen-peer-urls=https://127.0.0.1:0",
                        "--peer-cert-file=" + directory.resolve("c"),
                        "--peer-key-file=" + directory.resolve("k"),
                        "--tls-max-version=TLS1.2",
                        "--cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"),
                java.util.Map.of());
        PeerTls tls = PeerTls.of(((dev.cairn.config.Outcome.Start) outcome).config());
        var engine = tls.nettyContext()
                .newEngine(io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator.DEFAULT, "127.0.0.1", 1);
        SSLParameters parameters = engine.getSSLParameters();
        assertThat(parameters.getProtocols()).containsExactly("TLSv1.2");
        assertThat(parameters.getCipherSuites()).containsExactly("TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384");
        assertThat(parameters.getEndpointIdentificationAlgorithm()).isEqualTo("HTTPS");
        assertThat(engine.getUseClientMode()).isTrue();
    }

    /**
     * Returns why the handshake with a server at 127.0.0.1 fails if its certificate is for these hosts; null if it
     * succeeds.
     */
    private @Nullable String failure(DialTls tls, String... hosts) throws Exception {
        Path certificate = directory.resolve("server.pem");
        Path key = directory.resolve("server.key");
        Authority.write(authority.server("EC", hosts), certificate, key);
        SSLContext server = SSLContext.getInstance("TLS");
        server.init(
                new javax.net.ssl.KeyManager[] {
                    TlsIdentity.of(TlsFile.read(TlsPath.of("cert", certificate)), TlsFile.read(TlsPath.of("key", key)))
                },
                null,
                null);
        try (SSLServerSocket listener = (SSLServerSocket)
                server.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<Void> served = CompletableFuture.runAsync(() -> {
                try (SSLSocket accepted = (SSLSocket) listener.accept()) {
                    accepted.startHandshake();
                } catch (IOException e) {
                    // The client reports the reason.
                }
            });
            try (SSLSocket socket =
                    (SSLSocket) tls.context().getSocketFactory().createSocket("127.0.0.1", listener.getLocalPort())) {
                SSLParameters parameters = socket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                socket.setSSLParameters(parameters);
                socket.startHandshake();
                return null;
            } catch (SSLException e) {
                return String.valueOf(e.getMessage());
            } finally {
                served.join();
            }
        }
    }
}
