package dev.cairn.member.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.auth.AuthError;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.Operation;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.crypto.Digests;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.request.AttachedKeys;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.MemberStatus;
import dev.cairn.member.request.ReadGate;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.IdentityResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates and authorizes calls. Thread-safe; never blocks. With authentication off, every caller is
 * {@link AuthInfo#NONE} and may do everything, at the cost of one volatile read.
 *
 * <p>The outcome usually comes at once on the calling thread. In three cases it comes later, on the executor of the
 * credentials:
 *
 * <ul>
 *   <li>A token may stem from an entry that this member has yet to apply. The call waits until the member has caught
 *       up, and fails with INVALID_AUTH_TOKEN if that entry is still missing.
 *   <li>A change that only root may make waits until the member has caught up, so that a member that lags does not
 *       propose it by former passwords and roles.
 *   <li>A check that depends on the keys attached to a lease waits until they are known after a start.
 * </ul>
 *
 * <p>A token of any kind is refused once its user has been deleted or has got another password. A stream that goes on
 * after its check needs a {@link Grant}.
 */
public final class Access {
    private static final Logger LOG = LoggerFactory.getLogger(Access.class);

    /** The number of digits of a token's digest that are logged, as in etcd. */
    private static final int FINGERPRINT_LETTERS = 12;

    private final AuthStore store;
    private final TokenProvider tokens;
    private final RequestAuthorizer authorizer;
    private final MemberStatus status;
    private final ReadGate reads;
    private final AttachedKeys attachedKeys;
    private final boolean namedByCertificate;

    /** @param namedByCertificate whether the common name of a client certificate identifies the user */
    public Access(
            AuthStore store,
            TokenProvider tokens,
            RequestAuthorizer authorizer,
            MemberStatus status,
            ReadGate reads,
            AttachedKeys attachedKeys,
            boolean namedByCertificate) {
        this.store = store;
        this.tokens = tokens;
        this.authorizer = authorizer;
        this.status = status;
        this.reads = reads;
        this.attachedKeys = attachedKeys;
        this.namedByCertificate = namedByCertificate;
    }

    /** Whether authentication is enabled. */
    public boolean isOn() {
        return store.snapshot().isEnabled();
    }

    /** The auth revision, which increases with each change of users and permissions. */
    public long revision() {
        return store.snapshot().revision();
    }

    /**
     * Determines the caller's identity: NONE when it presents none. Fails with INVALID_AUTH_TOKEN or TOO_MANY_REQUESTS.
     */
    public void identify(CallerIdentity caller, Completion<AuthInfo> then) {
        AuthSnapshot now = store.snapshot();
        if (!now.isEnabled()) {
            then.complete(AuthInfo.NONE);
            return;
        }
        String token = caller.token();
        if (token == null) {
            then.complete(ofCertificate(caller, now));
            return;
        }
        // Read before the token is looked up, because tokens are assigned before the applied index is published.
        long appliedIndex = status.appliedIndex();
        AuthInfo who = identityOf(caller, now, caller.isLasting());
        if (who != null && !now.isBehind(who)) {
            then.complete(who);
        } else if (who != null) {
            awaitToken(caller, token, () -> !store.snapshot().isBehind(who), then);
        } else if (tokens.indexOf(token) > appliedIndex) {
            awaitToken(caller, token, () -> tokens.indexOf(token) <= status.appliedIndex(), then);
        } else {
            refuse(token, then);
        }
    }

    /**
     * Returns the caller's identity: NONE when it presents none, and null when its token is invalid or revoked.
     *
     * @param lasting whether a token that has been accepted for this call counts even if it has expired since
     */
    @Nullable
    AuthInfo identityOf(CallerIdentity caller, AuthSnapshot now, boolean lasting) {
        String token = caller.token();
        if (token == null) {
            return ofCertificate(caller, now);
        }
        AuthInfo earlier = lasting ? caller.login : null;
        if (earlier != null) {
            // The revision of a login is ahead if it was made on a member that is ahead.
            return now.hasRevoked(earlier)
                    ? null
                    : new AuthInfo(earlier.username(), Math.max(earlier.revision(), now.revision()));
        }
        AuthInfo who = tokens.identityOf(token, now.revision(), System.nanoTime());
        if (who == null || !tokens.provesPassword()) {
            return who;
        }
        if (now.hasRevoked(who)) {
            return null;
        }
        caller.login = who;
        return who;
    }

    /**
     * Follows the access of a stream until the grant is closed.
     *
     * @param owner ends what the review refuses; called on the executor of the credentials
     */
    public Grant follow(CallerIdentity caller, Consumer<Grant.Review> owner) {
        Grant grant = new Grant(this, store, authorizer, caller, owner);
        grant.open();
        return grant;
    }

    /** The user that the credentials prove at this moment; empty for none. */
    public String nameOf(CallerIdentity caller) {
        AuthSnapshot now = store.snapshot();
        if (!now.isEnabled()) {
            return "";
        }
        AuthInfo who = identityOf(caller, now, caller.isLasting());
        return who == null ? "" : who.username();
    }

    /** The caller's name and permissions, as this member has them. Unlike etcd's calls, this needs no quorum. */
    public IdentityResponse describe(CallerIdentity caller) {
        AuthSnapshot now = store.snapshot();
        IdentityResponse.Builder identity = IdentityResponse.newBuilder().setUser(nameOf(caller));
        try {
            for (String role : now.isEnabled() ? now.rolesOf(identity.getUser()) : List.of(AuthSnapshot.ROOT)) {
                if (role.equals(AuthSnapshot.ROOT)) {
                    return identity.setRoot(true).clearPermissions().build();
                }
                identity.addAllPermissions(now.permissionsOf(role));
            }
        } catch (AuthException e) {
            // A certificate may name a user that does not exist.
            identity.clearPermissions();
        }
        return identity.build();
    }

    /**
     * Completes with the caller's identity if it may perform the operation. Otherwise fails with the reason, or as
     * {@link #identify} does.
     */
    public void check(Operation operation, Message request, CallerIdentity caller, Completion<AuthInfo> then) {
        Function<AuthInfo, @Nullable AuthError> authorization =
                who -> authorizer.onServe(store.snapshot(), who, operation, request);
        if (isOn() && operation.changesCluster()) {
            catchUpAndAuthorize(caller, authorization, then);
        } else {
            authorize(caller, authorization, then);
        }
    }

    /** Like {@link #check}, for role root, by all changes of users that any member has acknowledged. */
    public void checkRoot(CallerIdentity caller, Completion<AuthInfo> then) {
        catchUpAndAuthorize(caller, who -> store.snapshot().refusalUnlessRoot(who), then);
    }

    private void catchUpAndAuthorize(
            CallerIdentity caller, Function<AuthInfo, @Nullable AuthError> authorization, Completion<AuthInfo> then) {
        Consumer<@Nullable EtcdError> decide = error -> {
            if (error == null) {
                authorize(caller, authorization, then);
            } else if (error == EtcdError.LEADER_CHANGED && !then.isAbandoned()) {
                catchUpAndAuthorize(caller, authorization, then);
            } else {
                then.fail(error);
            }
        };
        catchUp(caller, decide, then);
    }

    /** @param decide runs on the caller's executor after a linearizable read, with its error; null for none */
    private void catchUp(CallerIdentity caller, Consumer<@Nullable EtcdError> decide, Completion<AuthInfo> then) {
        Consumer<@Nullable EtcdError> handOver = error -> {
            try {
                caller.executor().execute(() -> decide.accept(error));
            } catch (RejectedExecutionException e) {
                then.fail(EtcdError.STOPPED);
            }
        };
        reads.await(Completion.of(index -> handOver.accept(null), handOver::accept));
    }

    /** Whether a caller that has been identified may read all keys of the range. */
    public boolean mayRead(AuthInfo who, RangeRequest keys) {
        return authorizer.onServe(store.snapshot(), who, Operation.RANGE, keys) == null;
    }

    /** Whether a caller that has been identified may learn that these keys are attached to a lease. */
    public boolean mayListAttached(AuthInfo who, List<ByteString> keys) {
        return authorizer.onAttachedKeys(store.snapshot(), who, keys) == null;
    }

    /** Like {@link #check}, for a read-only transaction. */
    public void checkReadOnly(TxnRequest request, CallerIdentity caller, Completion<AuthInfo> then) {
        authorize(caller, who -> authorizer.onReadOnlyTxn(store.snapshot(), who, request), then);
    }

    /**
     * Whether users or permissions have changed since the identity was established. Data read since then must not be
     * sent to the caller.
     */
    public boolean isStale(AuthInfo who) {
        return who.revision() != 0 && who.revision() != store.snapshot().revision();
    }

    private void authorize(
            CallerIdentity caller, Function<AuthInfo, @Nullable AuthError> authorization, Completion<AuthInfo> then) {
        if (!isOn()) {
            then.complete(AuthInfo.NONE);
            return;
        }
        identify(caller, then.after(who -> {
            AuthError refusal = authorization.apply(who);
            if (refusal == null) {
                then.complete(who);
            } else if (refusal == AuthError.LEASE_KEYS_UNKNOWN) {
                attachedKeys.await(caller.executor(), then.after(known -> authorize(caller, authorization, then)));
            } else {
                then.fail(EtcdErrors.of(refusal));
            }
        }));
    }

    private AuthInfo ofCertificate(CallerIdentity caller, AuthSnapshot now) {
        String name = namedByCertificate ? PeerCertificate.commonName(caller.session()) : null;
        return name == null ? AuthInfo.NONE : new AuthInfo(name, now.revision());
    }

    /**
     * A token is issued after its entry is committed, so a linearizable read decides whether it is valid. Waiting for
     * the entry itself would hold the tokens of the cluster before a restore until the timeout. A client with a shorter
     * deadline would then never learn that it must log in again.
     *
     * @param reached whether this member has applied the entry from which the token stems
     */
    private void awaitToken(CallerIdentity caller, String token, BooleanSupplier reached, Completion<AuthInfo> then) {
        Consumer<@Nullable EtcdError> decide = error -> {
            if (then.isAbandoned()) {
                then.fail(EtcdError.REQUEST_CANCELED);
            } else if (error == EtcdError.LEADER_CHANGED || reached.getAsBoolean()) {
                identify(caller, then);
            } else if (error == EtcdError.TOO_MANY_REQUESTS) {
                then.fail(error);
            } else {
                refuse(token, then);
            }
        };
        catchUp(caller, decide, then);
    }

    private static void refuse(String token, Completion<AuthInfo> then) {
        LOG.atWarn()
                .setMessage("invalid auth token")
                .addKeyValue("token-fingerprint", () -> fingerprint(token))
                .log();
        then.fail(EtcdError.INVALID_AUTH_TOKEN);
    }

    /** A short digest of the token, which may be logged. */
    private static String fingerprint(String token) {
        byte[] digest = Digests.sha256().digest(token.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(digest).substring(0, FINGERPRINT_LETTERS);
    }
}
