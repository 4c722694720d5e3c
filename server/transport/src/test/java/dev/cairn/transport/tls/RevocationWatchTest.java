package dev.cairn.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.crypto.Authorities;
import dev.cairn.crypto.ParsedCertificate;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.testing.tls.Authority;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: only the removal of its CA from the bundle closes a connection. Method: the connection is in memory, and the
 * test moves the clock of its event loop.
 */
@Timeout(60)
class RevocationWatchTest {
    private final Authority authority = new Authority("ca");
    private final Authority other = new Authority("other");
    private final EmbeddedChannel accepted = new EmbeddedChannel();
    private final EmbeddedChannel client = new EmbeddedChannel();

    @TempDir
    Path directory;

    private TlsPath path(String name) {
        return Objects.requireNonNull(TlsPath.of(name, directory.resolve(name).toString()));
    }

    private void connect(Authority.Issued presented) throws Exception {
        Authority.write(authority.issue("member"), directory.resolve("cert"), directory.resolve("key"));
        Files.writeString(directory.resolve("ca"), other.pem() + authority.pem());
        ServerTls tls = new ServerTls(
                new TlsSettings(
                        path("cert"),
                        path("key"),
                        path("ca"),
                        null,
                        true,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of("TLSv1.3")),
                List.of());
        SSLEngine dialling = authority.context(presented).createSSLEngine();
        dialling.setUseClientMode(true);
        SslHandler server = new SslHandler(tls.engine(List.of()));
        accepted.freezeTime();
        accepted.pipeline().addLast(server);
        client.pipeline().addLast(new SslHandler(dialling));
        while (!server.handshakeFuture().isDone()) {
            pass(client, accepted);
            pass(accepted, client);
        }
        server.handshakeFuture().sync();
        tls.closeWhenRevoked(accepted, Runnable::run);
    }

    private static void pass(EmbeddedChannel from, EmbeddedChannel to) {
        for (Object bytes = from.readOutbound(); bytes != null; bytes = from.readOutbound()) {
            to.writeInbound(bytes);
        }
    }

    @AfterEach
    void close() {
        accepted.finishAndReleaseAll();
        client.finishAndReleaseAll();
    }

    private boolean isOpenAfter(int seconds) {
        for (int i = 0; i < seconds; i++) {
            accepted.advanceTimeBy(1, TimeUnit.SECONDS);
            accepted.runPendingTasks();
        }
        return accepted.isOpen();
    }

    private boolean isOpenWith(String bundle, int seconds) throws IOException {
        Files.writeString(directory.resolve("ca"), bundle);
        return isOpenAfter(seconds);
    }

    @Test
    void shouldCloseWhenAnotherKeyTakesTheNameOfTheAuthority() throws Exception {
        connect(authority.client("alice"));
        assertThat(isOpenWith(new Authority("ca").pem(), 5)).isFalse();
    }

    @Test
    void shouldCloseNothingWhileTheBundleIsWritten() throws Exception {
        connect(authority.client("alice"));
        Files.delete(directory.resolve("ca"));
        assertThat(isOpenAfter(10)).as("missing").isTrue();
        assertThat(isOpenWith("", 10)).as("empty").isTrue();
        assertThat(isOpenWith(other.pem(), 3)).as("between two certificates").isTrue();
        assertThat(isOpenWith(other.pem() + authority.pem().substring(0, 100), 10))
                .as("within a certificate")
                .isTrue();
        assertThat(isOpenWith(other.pem() + authority.pem() + new Authority("third").pem(), 10))
                .isTrue();
        assertThat(isOpenWith(other.pem(), 5)).isFalse();
    }

    @Test
    void shouldKeepTheConnectionsOfAReissuedAuthority() throws Exception {
        connect(authority.client("alice"));
        Authority.Issued reissued = authority.reissue(
                authority.root(),
                ASN1Sequence.getInstance(
                        authority.certificate().getSubjectX500Principal().getEncoded()));
        assertThat(reissued.certificate()).isNotEqualTo(authority.certificate());
        assertThat(isOpenWith(reissued.certificatePem(), 10)).isTrue();
    }

    @Test
    void shouldNotTakeExpiryForTheRemovalOfAnAuthority() throws Exception {
        Authority expired = new Authority(
                "expired",
                Instant.now().minusSeconds(60),
                List.of(Extension.create(Extension.basicConstraints, true, new BasicConstraints(true))));
        X509Certificate[] chain = {
            expired.expired(Authority.Use.CLIENT, "alice").certificate()
        };
        Authorities bundle = Authorities.of(List.of(ParsedCertificate.of(expired.certificate())));
        assertThat(bundle.trustsAtAnyTime(chain, false)).isTrue();
    }
}
