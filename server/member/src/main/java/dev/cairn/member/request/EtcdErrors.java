package dev.cairn.member.request;

import dev.cairn.auth.AuthError;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.EtcdError;

/** Translates the refusals of the stores into the errors that clients receive. Stateless. */
public final class EtcdErrors {
    private EtcdErrors() {}

    /**
     * The error for a request that authentication or authorization refused, or for an invalid change of users and
     * roles.
     */
    public static EtcdError of(AuthError refusal) {
        return switch (refusal) {
            case ROOT_USER_NOT_FOUND -> EtcdError.ROOT_USER_MISSING;
            case ROOT_ROLE_NOT_GRANTED -> EtcdError.ROOT_ROLE_MISSING;
            case USER_EXISTS -> EtcdError.USER_EXISTS;
            case USER_EMPTY -> EtcdError.USER_EMPTY;
            case USER_NOT_FOUND -> EtcdError.USER_NOT_FOUND;
            case ROLE_EXISTS -> EtcdError.ROLE_EXISTS;
            case ROLE_NOT_FOUND -> EtcdError.ROLE_NOT_FOUND;
            case ROLE_EMPTY -> EtcdError.ROLE_EMPTY;
            case AUTHENTICATION_FAILED -> EtcdError.AUTH_FAILED;
            case NO_PASSWORD_USER -> EtcdError.NO_PASSWORD_USER;
            case PASSWORD_TOO_LONG -> EtcdError.PASSWORD_TOO_LONG;
            case PERMISSION_NOT_GIVEN -> EtcdError.PERMISSION_NOT_GIVEN;
            case PERMISSION_DENIED -> EtcdError.PERMISSION_DENIED;
            case ROLE_NOT_GRANTED -> EtcdError.ROLE_NOT_GRANTED;
            case PERMISSION_NOT_GRANTED -> EtcdError.PERMISSION_NOT_GRANTED;
            case NOT_ENABLED -> EtcdError.AUTH_NOT_ENABLED;
            case INVALID_TOKEN -> EtcdError.INVALID_AUTH_TOKEN;
            case INVALID_MANAGEMENT -> EtcdError.INVALID_AUTH_MANAGEMENT;
            case OLD_REVISION -> EtcdError.AUTH_OLD_REVISION;
            case TOKEN_VERIFY_ONLY -> EtcdError.VERIFY_ONLY;
            // Callers that can block wait until the keys are known; others get TOO_MANY_REQUESTS.
            case LEASE_KEYS_UNKNOWN -> EtcdError.TOO_MANY_REQUESTS;
        };
    }

    /** The error for a request that the store refused. */
    public static EtcdError of(KvException refusal) {
        return switch (refusal.reason()) {
            case COMPACTED -> EtcdError.COMPACTED;
            case FUTURE_REVISION -> EtcdError.FUTURE_REVISION;
            case KEY_NOT_FOUND -> EtcdError.KEY_NOT_FOUND;
            case LEASE_NOT_FOUND -> EtcdError.LEASE_NOT_FOUND;
            case RESPONSE_TOO_LARGE -> EtcdError.RESPONSE_TOO_LARGE;
            case RANGES_DROPPED -> EtcdError.RANGES_DROPPED;
            case QUOTA_EXCEEDED -> throw new IllegalArgumentException("not an error of etcd", refusal);
        };
    }
}
