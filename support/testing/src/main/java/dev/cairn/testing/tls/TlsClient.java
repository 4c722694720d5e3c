package dev.cairn.testing.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509KeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A client of servers on 127.0.0.1 that sends any host name, presents any certificate, accepts any server, and resumes
 * its sessions. Confined to one thread.
 */
public final class TlsClient {
    /** How a request ended. */
    public enum Outcome {
        FULL_HANDSHAKE,
        RESUMED,
        REFUSED
    }

    private static final int LIMIT_MILLIS = 60_000;

    private final SSLContext context;
    private final String version;
    private final String host;
    private Authority.Issued presented;
    private @Nullable X509Certificate received;

    /** @param version {@code TLSv1.2} or {@code TLSv1.3} */
    public TlsClient(Authority.Issued presented, String version, String host) {
        this.presented = presented;
        this.version = version;
        this.host = host;
        try {
            context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {new Keys()}, new TrustManager[] {new Trust()}, null);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Presents another certificate from now on, and keeps the sessions. */
    public void present(Authority.Issued next) {
        presented = next;
    }

    /** The server's certificate in the last handshake; null if that resumed a session. */
    public @Nullable X509Certificate received() {
        return received;
    }

    /** Requests {@code /version} on a new connection. */
    public Outcome request(int port) {
        try {
            return request(new Socket("127.0.0.1", port));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Requests {@code /version} on a connection without a handshake so far, and closes it. */
    public Outcome request(Socket plain) {
        try (SSLSocket socket = secure(plain)) {
            socket.getOutputStream()
                    .write("GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                            .getBytes(StandardCharsets.US_ASCII));
            if (!new String(socket.getInputStream().readNBytes(5), StandardCharsets.US_ASCII).equals("HTTP/")) {
                return Outcome.REFUSED;
            }
            return received == null ? Outcome.RESUMED : Outcome.FULL_HANDSHAKE;
        } catch (SocketTimeoutException e) {
            throw new AssertionError("neither served nor refused", e);
        } catch (IOException e) {
            return Outcome.REFUSED;
        }
    }

    /** Adds TLS to a connection. The handshake begins with the first use. */
    public SSLSocket secure(Socket plain) throws IOException {
        received = null;
        plain.setSoTimeout(LIMIT_MILLIS);
        plain.setTcpNoDelay(true);
        SSLSocket socket =
                (SSLSocket) context.getSocketFactory().createSocket(plain, "127.0.0.1", plain.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setProtocols(new String[] {version});
        // The JDK's own subclass rejects names such as etcd_1.
        parameters.setServerNames(List.of(new SNIServerName(0, host.getBytes(StandardCharsets.UTF_8)) {}));
        socket.setSSLParameters(parameters);
        return socket;
    }

    private final class Keys implements X509KeyManager {
        @Override
        public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return List.of(types)
                            .contains(presented.certificate().getPublicKey().getAlgorithm())
                    ? "own"
                    : null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {presented.certificate()};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return presented.keys().getPrivate();
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            throw new UnsupportedOperationException();
        }
    }

    private final class Trust implements X509TrustManager {
        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {
            received = chain[0];
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {
            throw new UnsupportedOperationException();
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
