package dev.cairn.proto;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/**
 * All errors that a client can receive, with etcd's status code and etcd's exact message: clients use both to decide
 * whether to retry. Immutable; the exceptions carry no stack trace.
 */
public enum EtcdError {
    EMPTY_KEY(Status.Code.INVALID_ARGUMENT, "etcdserver: key is not provided"),
    KEY_NOT_FOUND(Status.Code.INVALID_ARGUMENT, "etcdserver: key not found"),
    VALUE_PROVIDED(Status.Code.INVALID_ARGUMENT, "etcdserver: value is provided"),
    LEASE_PROVIDED(Status.Code.INVALID_ARGUMENT, "etcdserver: lease is provided"),
    TOO_MANY_OPERATIONS(Status.Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
    DUPLICATE_KEY(Status.Code.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
    INVALID_CLIENT_API_VERSION(Status.Code.INVALID_ARGUMENT, "etcdserver: invalid client api version"),
    INVALID_SORT_OPTION(Status.Code.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
    COMPACTED(Status.Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
    FUTURE_REVISION(Status.Code.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
    NO_SPACE(Status.Code.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
    TOO_MANY_LEASES(
            Status.Code.RESOURCE_EXHAUSTED,
            "etcdserver: not enough memory for more leases or leased keys: they may use a third of the heap; "
                    + "revoke leases, or increase the heap size (-Xmx)"),
    TOO_MANY_USERS(
            Status.Code.RESOURCE_EXHAUSTED,
            "etcdserver: not enough memory for more users, roles or permissions: they may use an eighth of the heap; "
                    + "delete some, or increase the heap size (-Xmx)"),
    RESPONSE_TOO_LARGE(
            Status.Code.RESOURCE_EXHAUSTED,
            "etcdserver: not enough memory for the response: pending responses may use a quarter of the heap; "
                    + "request fewer keys at a time, or increase the heap size (-Xmx)"),
    RANGES_DROPPED(
            Status.Code.RESOURCE_EXHAUSTED,
            "the transaction was applied, but its ranges have waited too long to be read; read them separately"),
    CORRUPT(Status.Code.DATA_LOSS, "etcdserver: corrupt cluster"),

    LEASE_NOT_FOUND(Status.Code.NOT_FOUND, "etcdserver: requested lease not found"),
    LEASE_EXISTS(Status.Code.FAILED_PRECONDITION, "etcdserver: lease already exists"),
    LEASE_TTL_TOO_LARGE(Status.Code.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
    NOT_PRIMARY_LESSOR(Status.Code.UNKNOWN, "not a primary lessor"),

    MEMBER_EXISTS(Status.Code.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
    PEER_URL_EXISTS(Status.Code.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
    MEMBER_NOT_ENOUGH_STARTED(
            Status.Code.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
    MEMBER_BAD_URLS(Status.Code.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
    MEMBER_NOT_FOUND(Status.Code.NOT_FOUND, "etcdserver: member not found"),
    MEMBER_NOT_LEARNER(Status.Code.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
    LEARNER_NOT_READY(
            Status.Code.FAILED_PRECONDITION,
            "etcdserver: can only promote a learner member which is in sync with leader"),
    TOO_MANY_LEARNERS(Status.Code.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
    UNHEALTHY(Status.Code.UNAVAILABLE, "etcdserver: unhealthy cluster"),
    NOT_SUPPORTED_FOR_LEARNER(Status.Code.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),

    DOWNGRADE_BAD_VERSION_FORMAT(Status.Code.INVALID_ARGUMENT, "etcdserver: wrong downgrade target version format"),
    DOWNGRADE_INVALID_TARGET(Status.Code.INVALID_ARGUMENT, "etcdserver: invalid downgrade target version"),
    DOWNGRADE_NO_CLUSTER_VERSION(
            Status.Code.FAILED_PRECONDITION, "etcdserver: cluster version not found during downgrade"),
    DOWNGRADE_IN_PROGRESS(Status.Code.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),

    REQUEST_TOO_LARGE(Status.Code.INVALID_ARGUMENT, "etcdserver: request is too large"),
    REQUEST_CANCELED(Status.Code.CANCELLED, "etcdserver: request canceled"),
    TOO_MANY_REQUESTS(Status.Code.UNKNOWN, "etcdserver: too many requests"),
    NO_LEADER(Status.Code.UNAVAILABLE, "etcdserver: no leader"),
    NOT_LEADER(Status.Code.FAILED_PRECONDITION, "etcdserver: not leader"),
    LEADER_CHANGED(Status.Code.UNAVAILABLE, "etcdserver: leader changed"),
    BAD_LEADER_TRANSFEREE(Status.Code.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
    STOPPED(Status.Code.UNAVAILABLE, "etcdserver: server stopped"),
    TIMEOUT(Status.Code.UNAVAILABLE, "etcdserver: request timed out"),
    TIMEOUT_LEADER_FAILURE(
            Status.Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
    TIMEOUT_CONNECTION_LOST(Status.Code.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
    TIMEOUT_WAITING_FOR_APPLY(
            Status.Code.UNAVAILABLE, "etcdserver: request timed out, waiting for the applied index took too long"),
    TIMEOUT_LEADER_TRANSFER(Status.Code.UNKNOWN, "etcdserver: request timed out, leader transfer took too long"),
    PROPOSAL_DROPPED(Status.Code.UNKNOWN, "raft proposal dropped"),
    /** The server's own time limit: there was no leader to take the request. */
    DEADLINE_EXCEEDED(Status.Code.DEADLINE_EXCEEDED, "context deadline exceeded"),
    NOT_CAPABLE(Status.Code.FAILED_PRECONDITION, "etcdserver: not capable"),
    UNKNOWN_METHOD(Status.Code.UNKNOWN, "etcdserver: unknown method"),

    AUTH_NOT_ENABLED(Status.Code.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
    AUTH_FAILED(Status.Code.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
    INVALID_AUTH_TOKEN(Status.Code.UNAUTHENTICATED, "etcdserver: invalid auth token"),
    AUTH_OLD_REVISION(Status.Code.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
    INVALID_AUTH_MANAGEMENT(Status.Code.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
    PERMISSION_DENIED(Status.Code.PERMISSION_DENIED, "etcdserver: permission denied"),
    PERMISSION_NOT_GIVEN(Status.Code.INVALID_ARGUMENT, "etcdserver: permission not given"),
    PERMISSION_NOT_GRANTED(Status.Code.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
    ROOT_USER_MISSING(Status.Code.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
    ROOT_ROLE_MISSING(Status.Code.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
    USER_EMPTY(Status.Code.INVALID_ARGUMENT, "etcdserver: user name is empty"),
    USER_EXISTS(Status.Code.FAILED_PRECONDITION, "etcdserver: user name already exists"),
    USER_NOT_FOUND(Status.Code.FAILED_PRECONDITION, "etcdserver: user name not found"),
    ROLE_EMPTY(Status.Code.INVALID_ARGUMENT, "etcdserver: role name is empty"),
    ROLE_EXISTS(Status.Code.FAILED_PRECONDITION, "etcdserver: role name already exists"),
    ROLE_NOT_FOUND(Status.Code.FAILED_PRECONDITION, "etcdserver: role name not found"),
    ROLE_NOT_GRANTED(Status.Code.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
    NO_PASSWORD_USER(Status.Code.UNKNOWN, "auth: authentication failed, password was given for no password user"),
    PASSWORD_TOO_LONG(Status.Code.UNKNOWN, "bcrypt: password length exceeds 72 bytes"),
    VERIFY_ONLY(Status.Code.UNKNOWN, "auth: token signing attempted with verify-only key"),

    SESSION_EXPIRED(Status.Code.UNKNOWN, "mutex: session is expired"),
    ELECTION_NO_LEADER(Status.Code.UNKNOWN, "election: no leader"),
    ELECTION_NOT_LEADER(Status.Code.UNKNOWN, "election: not leader"),
    ELECTION_LEADER_MISSING(Status.Code.UNKNOWN, "\"leader\" field must be provided"),

    RANGE_STREAM_SORT(Status.Code.UNIMPLEMENTED, "RangeStream does not support custom sort orders"),
    RANGE_STREAM_FILTERS(Status.Code.UNIMPLEMENTED, "RangeStream does not support revision filters");

    /** Cairn refuses a call with this text while it cannot record it. Nothing has been done. */
    public static final String AUDIT_BLOCKED_TEXT = "etcdserver: the audit cannot be written";

    /**
     * Ends a watch stream whose login is gone, with the code {@code Unavailable}. After that code clients log in again
     * and resume their watches, so only those without access stop.
     */
    public static final String LOGIN_ENDED_TEXT = "etcdserver: the watch stream needs a new login";

    /** Separates code and message where a status was converted to text. */
    private static final String TEXT_OF_STATUS = " desc = ";

    private final Status status;

    EtcdError(Status.Code code, String message) {
        this.status = code.toStatus().withDescription(message);
    }

    /** Returns the message in the reason for which a watch was cancelled, which may begin with the code. */
    public static String descriptionIn(String cancelReason) {
        int begin = cancelReason.indexOf(TEXT_OF_STATUS);
        return begin < 0 ? cancelReason : cancelReason.substring(begin + TEXT_OF_STATUS.length());
    }

    public Status status() {
        return status;
    }

    public String message() {
        String text = status.getDescription();
        return text == null ? "" : text;
    }

    /** The error as the exception that ends a gRPC call. */
    public StatusRuntimeException asException() {
        return new StatusRuntimeException(status) {
            @Override
            public Throwable fillInStackTrace() {
                return this;
            }
        };
    }
}
