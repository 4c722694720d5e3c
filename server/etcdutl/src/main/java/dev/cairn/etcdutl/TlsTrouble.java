package dev.cairn.etcdutl;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsFailure;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.transport.dial.EndpointResolver;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.net.ConnectException;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** Tells wrong TLS options from an outage, and words a {@link TlsFailure} in terms of this tool's flags. */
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

    /** May connect to the endpoint again. */
    static TlsTrouble of(EtcdUrl url, boolean hasCertificate, Status failure) {
        if (isUnreachable(failure)) {
            return NONE;
        }
        if (failure.getCause() instanceof EarlyDiagnosisRequest.RefusedException) {
            return REFUSED;
        }
        if (!url.tls()) {
            return speaksTls(url) ? EXPECTED : NONE;
        }
        return switch (TlsFailure.of(failure.getCause()).map(TlsFailure::kind).orElse(TlsFailure.Kind.OTHER)) {
            case EXPIRED -> EXPIRED;
            case WRONG_NAME, UNTRUSTED -> UNTRUSTED;
            case NOT_TLS -> UNEXPECTED;
            case CLIENT_REFUSED, ALERT -> REFUSED;
            // With TLS 1.3, the client may notice the end of the connection before the alert that explains it.
            case OTHER -> {
                if (!hasCertificate && speaksTls(url)) {
                    yield REFUSED;
                }
                // A member without TLS closes the connection, and sends nothing.
                yield speaksPlainHttp2(url) ? UNEXPECTED : NONE;
            }
        };
    }

    private static boolean speaksTls(EtcdUrl url) {
        return probe(
                url,
                builder -> builder.sslContext(DialTls.ofSystem().forRpc()),
                failure -> TlsFailure.of(failure).filter(TlsFailure::provesTls).isPresent());
    }

    private static boolean speaksPlainHttp2(EtcdUrl url) {
        return probe(url, NettyChannelBuilder::usePlaintext, failure -> false);
    }

    /** Makes a call without credentials. Returns whether it got a connection, or else failed with this proof. */
    private static boolean probe(
            EtcdUrl url, UnaryOperator<NettyChannelBuilder> security, Predicate<StatusRuntimeException> proof) {
        if (url.unixSocket()) {
            return false;
        }
        ManagedChannel channel;
        try {
            channel = security.apply(EndpointResolver.of(url.text()).channel()).build();
        } catch (ConfigException e) {
            return false;
        }
        try {
            var ignored = AdminGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(LIMIT)
                    .diagnose(NoArguments.getDefaultInstance());
            return true;
        } catch (StatusRuntimeException e) {
            return channel.getState(false) == ConnectivityState.READY || proof.test(e);
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean isUnreachable(Status failure) {
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return true;
            }
        }
        return false;
    }
}
