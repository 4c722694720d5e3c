package dev.cairn.etcdutl;

import com.google.protobuf.ByteString;
import dev.cairn.config.EtcdUrl;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoText;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.transport.http.EarlyDiagnosis;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Asks a member that serves no clients yet for its {@link EarlyDiagnosis}. It uses a socket, because the JDK's HTTP
 * clients choose the names in ALPN themselves. Immutable.
 *
 * @param tls null for a URL without TLS
 * @param limit applies to the connection, and to each read
 */
record EarlyDiagnosisRequest(EtcdUrl url, @Nullable DialTls tls, Duration limit) {
    private static final int RESPONSE_BYTES_MAX = 4 << 20;
    private static final Pattern SUCCESS = Pattern.compile("(?s)HTTP/1\\.[01] 200 .*?\r\n\r\n");

    /**
     * The member has reset a TLS connection. With TLS 1.3, a client whose certificate is refused may notice that before
     * it reads the alert.
     */
    static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        RefusedException(SocketException cause) {
            super("the other side has closed the connection", cause);
        }
    }

    /** Blocks. etcd and frozen members let the limit pass. */
    Diagnosis send() throws IOException, UnknownNameException {
        if (url.unixSocket()) {
            throw new IOException("a member that serves no clients yet cannot be asked at a Unix socket");
        }
        Socket connection = new SystemNames().connect(url.host(), url.port(), limit);
        try (connection;
                Socket socket = secured(connection)) {
            socket.setSoTimeout((int) limit.toMillis());
            String request = EarlyDiagnosis.REQUEST_START + "0\r\nHost: " + GoText.joinHostPort(url.host(), url.port())
                    + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            ByteString response = ByteString.copyFrom(socket.getInputStream().readNBytes(RESPONSE_BYTES_MAX));
            Matcher head = SUCCESS.matcher(response.toString(StandardCharsets.ISO_8859_1));
            if (!head.lookingAt()) {
                throw new IOException("the response has no diagnosis");
            }
            return Diagnosis.parseFrom(response.substring(head.end()));
        } catch (SocketException e) {
            throw tls == null ? e : new RefusedException(e);
        }
    }

    private Socket secured(Socket connection) throws IOException {
        if (tls == null) {
            return connection;
        }
        SSLSocket socket =
                (SSLSocket) tls.context().getSocketFactory().createSocket(connection, url.host(), url.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setApplicationProtocols(new String[] {EarlyDiagnosis.PROTOCOL, "http/1.1"});
        socket.setSSLParameters(parameters);
        return socket;
    }
}
