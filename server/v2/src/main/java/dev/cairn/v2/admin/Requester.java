package dev.cairn.v2.admin;

import dev.cairn.auth.AuthInfo;

/**
 * Immutable. The sender of a request to the v2 API.
 *
 * @param identity for a user, the name and the auth revision at which the password was verified; for a guest, an empty
 *     name and the revision at which the request was identified
 */
public record Requester(Kind kind, AuthInfo identity) {
    /** How the sender was identified. */
    public enum Kind {
        /** Authentication is off. */
        AUTH_DISABLED,
        /** Sent no credentials, and has the permissions of the role guest. */
        GUEST,
        USER,
        /** Sent invalid credentials, and has no permissions. */
        INVALID_CREDENTIALS
    }
}
