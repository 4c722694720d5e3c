package dev.cairn.remote;

import dev.cairn.crypto.tls.TlsFailure;
import dev.cairn.proto.EtcdError;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.util.Objects;
import java.util.Optional;

/** Says which step towards a member has failed, and what a person can do about it. Stateless. */
final class Advice {
    /** The search through the causes of an exception is limited, because they may form a cycle. */
    private static final int CAUSES_MAX = 16;

    private Advice() {}

    static String forName(MemberUrl url) {
        return "the name " + url.host() + " does not resolve; check its spelling and the name service";
    }

    /** Returns the advice for a connection that has ended before the member's first answer. */
    static String forConnection(MemberUrl url, Status status) {
        Optional<TlsFailure> tls = TlsFailure.of(status.getCause());
        if (tls.isPresent()) {
            return forTls(url, tls.get());
        }
        String text = String.valueOf(status.getDescription());
        Throwable cause = status.getCause();
        for (int i = 0; cause != null && i < CAUSES_MAX; i++, cause = cause.getCause()) {
            if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
                return "cannot connect (" + cause.getMessage()
                        + "); check that the member runs, its --listen-client-urls, and the firewall";
            }
            text = Objects.requireNonNullElse(cause.getMessage(), text);
        }
        if (text.startsWith("etcdserver: ")) {
            return forCall(text);
        }
        return "the connection has ended without an answer of etcd (" + text + "); check that this is a client port, "
                + (url.secure()
                        ? "that it uses TLS, and whether it demands a client certificate"
                        : "and begin the endpoint with https:// if it uses TLS");
    }

    private static String forTls(MemberUrl url, TlsFailure failure) {
        String failed = "TLS has failed (" + failure.message() + "); ";
        return switch (failure.kind()) {
            case NOT_TLS -> "TLS has failed, because the port does not use it; begin the endpoint with http://";
            case WRONG_NAME ->
                failed + "give endpoints() or tlsServerName() a name that the member's certificate has, or add "
                        + url.host() + " to it";
            case EXPIRED -> failed + "check the dates of the member's certificate, and the clock of this machine";
            case UNTRUSTED ->
                failed + "give trustedCertificates() the authority of the member's certificate, and check its dates";
            case CLIENT_REFUSED ->
                failed + "give certificate() a valid one from an authority in the member's --trusted-ca-file";
            case ALERT, OTHER -> failed + "check that the port uses TLS, and see the member's log";
        };
    }

    /** Adds advice to the error text with which a member has answered. */
    static String forCall(String text) {
        if (is(text, EtcdError.NO_LEADER)) {
            return text + "; the member has no quorum: check that a majority of the members run and reach each other";
        }
        if (is(text, EtcdError.AUTH_FAILED) || is(text, EtcdError.NO_PASSWORD_USER)) {
            return text + "; the login has failed: check the name and the password given to user();"
                    + " for a password that changes, use credentials(Supplier)";
        }
        if (is(text, EtcdError.USER_EMPTY)) {
            return text + "; the cluster demands a login: set user(), credentials(Supplier),"
                    + " or a client certificate with a user's name";
        }
        if (is(text, EtcdError.PERMISSION_DENIED)) {
            return text + "; log in as a user whose roles cover these keys, including any key prefix,"
                    + " or who has the role root for a call of admin()";
        }
        if (is(text, EtcdError.NO_SPACE)) {
            return text + "; delete keys, compact and defragment, and then run \"etcdctl alarm disarm\"";
        }
        if (is(text, EtcdError.REQUEST_TOO_LARGE) || text.contains("larger than max")) {
            return text + "; write less at a time, or raise the members' --max-request-bytes";
        }
        if (text.startsWith("gRPC message exceeds maximum size")) {
            return text + "; the member has run the request, but the response is too large for this client:"
                    + " read less at a time, as scan() does, or raise the JVM's maximum heap";
        }
        if (is(text, EtcdError.NOT_LEADER)) {
            return text + "; connect a client to the leader's endpoint alone";
        }
        if (is(text, EtcdError.NOT_SUPPORTED_FOR_LEARNER)) {
            return text + "; use the endpoints of voting members";
        }
        return text;
    }

    private static boolean is(String text, EtcdError error) {
        return text.equals(error.message());
    }
}
