package dev.cairn.admin.failures;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import io.grpc.Status;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a failed call says about its client. The kind decides how long failures must last to raise a finding. */
enum FailureKind {
    /** An answer that a healthy client expects, however often it gets it. */
    EXPECTED,
    /** The request is wrong or forbidden, and a retry cannot help. */
    PERMANENT,
    /** A healthy client may get a burst of these, but not again and again, not even on new connections. */
    AVOIDABLE,
    /** Any connection may get a burst of these, as when its lease expires. Its client then recovers. */
    TRANSIENT,
    /** Any token may get a burst of these, on all connections that use it. Its client then logs in again. */
    STALE_TOKEN,
    /** As {@link #TRANSIENT}, but the member is at fault. */
    OUTAGE;

    private static final Map<String, EtcdError> BY_MESSAGE = Stream.of(EtcdError.values())
            .collect(Collectors.toMap(EtcdError::message, error -> error, (first, second) -> first));

    /** @param method the full name */
    static FailureKind of(String method, Status status) {
        EtcdError error = BY_MESSAGE.get(Objects.requireNonNullElse(status.getDescription(), ""));
        if (error == null) {
            return ofCode(status.getCode());
        }
        return switch (error) {
            // Clients retry a learner's refusal elsewhere. The rule for the whole member reports many of those.
            case AUTH_NOT_ENABLED, ELECTION_NO_LEADER, KEY_NOT_FOUND, LEASE_EXISTS, NOT_SUPPORTED_FOR_LEARNER ->
                EXPECTED;
            // Several API servers of Kubernetes compact, and sessions revoke leases that have expired.
            case COMPACTED -> method.equals(KVGrpc.getCompactMethod().getFullMethodName()) ? EXPECTED : TRANSIENT;
            case LEASE_NOT_FOUND ->
                method.equals(LeaseGrpc.getLeaseRevokeMethod().getFullMethodName()) ? EXPECTED : TRANSIENT;
            case INVALID_AUTH_TOKEN, AUTH_OLD_REVISION -> STALE_TOKEN;
            case FUTURE_REVISION, SESSION_EXPIRED, ELECTION_NOT_LEADER -> TRANSIENT;
            // Running clients log in only after this has told them that authentication is on.
            case USER_EMPTY -> AVOIDABLE;
            case NO_PASSWORD_USER, PASSWORD_TOO_LONG -> PERMANENT;
            case NO_SPACE -> OUTAGE;
            // Locks and elections pass errors on with the code UNKNOWN, so the status has not the error's own code.
            default -> ofCode(error.status().getCode());
        };
    }

    private static FailureKind ofCode(Status.Code code) {
        return switch (code) {
            case OK, CANCELLED -> EXPECTED;
            case UNKNOWN, DEADLINE_EXCEEDED, INTERNAL, UNAVAILABLE, DATA_LOSS, ABORTED -> OUTAGE;
            default -> PERMANENT;
        };
    }
}
