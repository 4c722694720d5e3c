package dev.cairn.etcdutl;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.transport.net.EndpointResolver;
import dev.cairn.transport.tls.UpstreamTls;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import java.io.IOException;
import java.net.ConnectException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Locale;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;

/** Tells wrong TLS options from an outage, by the way in which a call has failed. */
enum TlsTrouble {
    NONE(""),
    EXPIRED("it has expired or is not valid yet, by the clock of this machine"),
    UNTRUSTED("TLS does not accept its certificate; pass its authority with --cacert, and use a name that it lists"),
    REFUSED("it refuses the TLS client; pass a valid certificate that it trusts with --cert and --key"),
    EXPECTED("it expects TLS; pass --cacert, and --cert and --key if it asks for a client certificate"),
    UNEXPECTED("it does not use TLS; use http:// and no TLS options");

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final String mend;

    TlsTrouble(String mend) {
        this.mend = mend;
    }

    String mend() {
        return mend;
    }

    /** May connect to the endpoint once more. */
    static TlsTrouble of(EtcdUrl url, boolean hasCertificate, Status failure) {
        if (has(failure, ConnectException.class)) {
            return NONE;
        }
        if (!url.tls()) {
            return speaksTls(url) ? EXPECTED : NONE;
        }
        if (hasCause(failure, TlsTrouble::isAboutValidity)) {
            return EXPIRED;
        }
        if (has(failure, CertificateException.class)) {
            return UNTRUSTED;
        }
        if (has(failure, NotSslRecordException.class)) {
            return UNEXPECTED;
        }
        if (isAlert(failure)) {
            return REFUSED;
        }
        // With TLS 1.3, the client may notice the end of the connection before the alert that explains it.
        return !hasCertificate && speaksTls(url) ? REFUSED : NONE;
    }

    private static boolean speaksTls(EtcdUrl url) {
        ManagedChannel channel;
        try {
            channel = EndpointResolver.channelTo(url.text())
                    .sslContext(UpstreamTls.of(
                                    new UpstreamTls.File("cert", ""),
                                    new UpstreamTls.File("key", ""),
                                    new UpstreamTls.File("cacert", ""),
                                    true)
                            .forRpc())
                    .build();
        } catch (IOException | ConfigException e) {
            return false;
        }
        try {
            var ignored = AdminGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(LIMIT)
                    .diagnose(NoArguments.getDefaultInstance());
            return true;
        } catch (StatusRuntimeException e) {
            // Only a server of TLS shows a certificate that this client can refuse.
            return has(e.getStatus(), CertificateException.class) || isAlert(e.getStatus());
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean isAboutValidity(Throwable cause) {
        if (cause instanceof CertPathValidatorException path) {
            return path.getReason() == BasicReason.EXPIRED || path.getReason() == BasicReason.NOT_YET_VALID;
        }
        return cause instanceof CertificateExpiredException || cause instanceof CertificateNotYetValidException;
    }

    private static boolean isAlert(Status failure) {
        return hasCause(
                failure,
                cause -> cause instanceof SSLException
                        && String.valueOf(cause.getMessage())
                                .toLowerCase(Locale.ROOT)
                                .contains("alert"));
    }

    private static boolean has(Status failure, Class<? extends Throwable> type) {
        return hasCause(failure, type::isInstance);
    }

    private static boolean hasCause(Status failure, Predicate<Throwable> wanted) {
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            if (wanted.test(cause)) {
                return true;
            }
        }
        return false;
    }
}
