/**
 * Authentication and authorization: from the credentials of a call (a token, a certificate) to the decision by the
 * table in {@link dev.cairn.auth.Operation}.
 *
 * <p>Read {@link dev.cairn.member.access.Access} first, then {@link dev.cairn.member.access.TokenProvider}. Any thread
 * may call it. The outcome comes on the calling thread, or, while the entry of a token or the keys of a lease are
 * not known here yet, on the event loop of the call. Nothing here blocks. The package does not depend on the services.
 *
 * <p>{@link dev.cairn.member.access.LoginProposer} and {@link dev.cairn.member.access.GrantProposer} shape what an
 * administrator's request puts into the log.
 */
@NullMarked
package dev.cairn.member.access;

import org.jspecify.annotations.NullMarked;
