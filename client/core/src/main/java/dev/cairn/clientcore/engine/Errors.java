package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.clientcore.port.CallStream;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.Status;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates the status of a call into what it means for a client. Stateless. */
public final class Errors {
    /** After these errors, the member has not acted on the request, and may accept it later. */
    private static final Set<String> PASSING_REFUSALS = Set.of(
            CallStream.NOT_SERVING,
            EtcdError.AUDIT_BLOCKED_TEXT,
            EtcdError.NO_LEADER.message(),
            EtcdError.TOO_MANY_REQUESTS.message(),
            EtcdError.NOT_SUPPORTED_FOR_LEARNER.message(),
            EtcdError.LEARNER_NOT_READY.message(),
            EtcdError.UNHEALTHY.message());

    private static final Set<String> OUTDATED_LOGIN = Set.of(
            EtcdError.INVALID_AUTH_TOKEN.message(),
            EtcdError.AUTH_OLD_REVISION.message(),
            EtcdError.USER_EMPTY.message());

    private static final Set<String> FAILED_LOGIN =
            Set.of(EtcdError.AUTH_FAILED.message(), EtcdError.NO_PASSWORD_USER.message());

    private static final Set<String> REFUSALS_WITHOUT_CODE =
            Set.of(EtcdError.MEMBER_NOT_ENOUGH_STARTED.message(), EtcdError.PASSWORD_TOO_LONG.message());

    /** A member refuses a request with this text when it has not read the request. */
    private static final String BEYOND_RECEIVE_LIMIT = "grpc: received message larger than max";

    /** etcd's gRPC proxy passes an error on with its text, but without its code. */
    private static final Map<String, Status.Code> CODES = Stream.of(EtcdError.values())
            .collect(Collectors.toUnmodifiableMap(
                    EtcdError::message, error -> error.status().getCode(), (first, second) -> first));

    private Errors() {}

    public static String textOf(Status status) {
        return Objects.requireNonNullElse(
                status.getDescription(), status.getCode().name());
    }

    /**
     * Returns the status for which a watch was refused or cancelled. The response has it only as text, in its reason.
     */
    public static Status ofWatch(WatchResponse cancelled) {
        if (cancelled.getCompactRevision() != 0) {
            return EtcdError.COMPACTED.status();
        }
        String text = EtcdError.descriptionIn(cancelled.getCancelReason());
        return text.equals(EtcdError.PERMISSION_DENIED.message())
                ? EtcdError.PERMISSION_DENIED.status()
                : Status.INVALID_ARGUMENT.withDescription(text);
    }

    /** Returns the failure of a watch or a scan whose revision belongs to a former cluster. */
    public static EtcdException clusterReplaced() {
        return new EtcdException(
                Reason.COMPACTED, "the cluster has been replaced, as by a restore; read the keys again");
    }

    static boolean needsLogin(Status status) {
        return OUTDATED_LOGIN.contains(textOf(status));
    }

    /** Returns the reason for a status. It is {@code UNAVAILABLE} only if the request has had no effect. */
    private static Reason reasonOf(Status status) {
        String text = textOf(status);
        if (PASSING_REFUSALS.contains(text)) {
            return Reason.UNAVAILABLE;
        }
        if (OUTDATED_LOGIN.contains(text) || FAILED_LOGIN.contains(text)) {
            return Reason.DENIED;
        }
        if (text.equals(EtcdError.COMPACTED.message())) {
            return Reason.COMPACTED;
        }
        if (text.equals(EtcdError.LEASE_NOT_FOUND.message())) {
            return Reason.LEASE_LOST;
        }
        if (text.equals(EtcdError.REQUEST_TOO_LARGE.message())
                || text.equals(EtcdError.TOO_MANY_OPERATIONS.message())
                || text.startsWith(BEYOND_RECEIVE_LIMIT)) {
            return Reason.TOO_LARGE;
        }
        return switch (CODES.getOrDefault(text, status.getCode())) {
            case PERMISSION_DENIED -> Reason.DENIED;
            case RESOURCE_EXHAUSTED -> isAboutResponse(status) ? Reason.TOO_LARGE : Reason.NO_SPACE;
            case INVALID_ARGUMENT, FAILED_PRECONDITION, NOT_FOUND, OUT_OF_RANGE, UNIMPLEMENTED, DATA_LOSS ->
                Reason.REFUSED;
            default -> REFUSALS_WITHOUT_CODE.contains(text) ? Reason.REFUSED : Reason.OUTCOME_UNKNOWN;
        };
    }

    /** A status with a cause comes from the network, an unreadable response, or a service that has thrown. */
    static Reason reasonOfWrite(Status status) {
        return isAboutResponse(status) || status.getCause() != null ? Reason.OUTCOME_UNKNOWN : reasonOf(status);
    }

    /** A read changes nothing, so an unknown outcome counts as {@code UNAVAILABLE}. */
    public static Reason reasonOfRead(Status status) {
        Reason reason = reasonOf(status);
        return reason == Reason.OUTCOME_UNKNOWN ? Reason.UNAVAILABLE : reason;
    }

    /** Returns whether the request was served, and only its response could not be delivered. */
    private static boolean isAboutResponse(Status status) {
        String text = textOf(status);
        return status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                && (text.equals(EtcdError.RESPONSE_TOO_LARGE.message())
                        || !(text.startsWith("etcdserver: ") || text.startsWith(BEYOND_RECEIVE_LIMIT)));
    }

    /** Returns the failure of a future with the stack of the current thread. */
    static EtcdException rethrown(Exception wrapper) {
        EtcdException original = (EtcdException) Objects.requireNonNull(wrapper.getCause());
        return new EtcdException(original.reason(), String.valueOf(original.getMessage()));
    }
}
