package dev.cairn.server;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.LeaseKeys;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordVerifier;
import dev.cairn.lease.Lessor;
import dev.cairn.mvcc.MvccStore;
import dev.cairn.server.access.Access;
import dev.cairn.server.access.AppliedIndexWaits;
import dev.cairn.server.access.RootTokens;
import dev.cairn.server.access.TokenProvider;
import dev.cairn.server.api.AttachedKeys;
import dev.cairn.server.api.MemberStatus;
import dev.cairn.server.api.Proposer;
import dev.cairn.server.api.ReadGate;
import dev.cairn.server.apply.AuthApplier;
import dev.cairn.server.config.ServerConfig;
import dev.cairn.server.rpc.AuthService;
import dev.cairn.server.rpc.CallerProposer;
import dev.cairn.server.rpc.PasswordLogin;
import dev.cairn.server.rpc.ResponseHeaders;
import dev.cairn.threads.ThreadOwner;
import dev.cairn.v2.admin.AdminPages;
import dev.cairn.v2.admin.Requesters;
import dev.cairn.v2.http.KeyAccess;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Creates and connects the parts of a member that handle users and permissions. Built by the thread that starts the
 * member, after the store is opened and before the loops run. The parts it returns document their own threading rules.
 */
final class Authentication {
    /** The number of users who can log in repeatedly without their password being hashed again. */
    private static final int REMEMBERED_PASSWORDS_MAX = 1000;

    private final AuthStore users;
    private final TokenProvider tokens;
    private final SecureRandom random;
    private final PasswordHasher hasher;
    private final RequestAuthorizer authorizer;
    private final RequestAuthorizer applyAuthorizer;
    private final AttachedKeys attachedKeys;
    private final AppliedIndexWaits waits;
    private final PasswordVerifier verifier;
    private final Requesters requesters;
    private final Access access;
    private final MemberStatus status;
    private final MvccStore store;
    private final Proposer proposer;

    /** Hashing takes tens of milliseconds by design. Half of the cores stay free for all other work. */
    private final ExecutorService passwords;

    /** Adds the queue of password hashing to the metrics. */
    void show(QueueMetrics queueMetrics) {
        queueMetrics.follow("etcd-password", passwords);
    }

    /**
     * @param users from {@link #restore}
     * @param proposer proposes without a user
     * @param timeoutMillis how long a call may wait for its token to become known here
     */
    Authentication(
            ServerConfig config,
            AuthStore users,
            TokenProvider tokens,
            SecureRandom random,
            MvccStore store,
            Lessor lessor,
            MemberStatus status,
            Proposer proposer,
            long timeoutMillis,
            ThreadOwner threads) {
        passwords = threads.newPool(
                "etcd-password", Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
        this.users = users;
        this.tokens = tokens;
        this.random = random;
        this.store = store;
        this.proposer = proposer;
        hasher = new PasswordHasher(random, config.bcryptCost());
        authorizer = new RequestAuthorizer(keysOn(lessor, () -> {}));
        // The apply loop cannot wait until keys are attached to their leases, so it attaches them first: every member
        // must decide alike on this entry and on those after it.
        applyAuthorizer = new RequestAuthorizer(keysOn(lessor, store::attachAll));
        attachedKeys = AttachedKeys.of(lessor);
        verifier = new PasswordVerifier(passwords, hasher, random, REMEMBERED_PASSWORDS_MAX);
        this.status = status;
        waits = new AppliedIndexWaits(status, timeoutMillis);
        access = new Access(users, tokens, authorizer, status, waits, attachedKeys, config.clientCertAuth());
        requesters = new Requesters(users, access, verifier);
    }

    /** The users, roles and permissions in the store. */
    static AuthStore restore(ServerConfig config, TokenProvider tokens, SecureRandom random, MvccStore store) {
        PasswordHasher hasher = new PasswordHasher(random, config.bcryptCost());
        AuthStore users = new AuthStore(store, hasher::hash, tokens.users());
        users.restore();
        return users;
    }

    /** @param before attaches the keys, if the caller is allowed to do that */
    private static LeaseKeys keysOn(Lessor lessor, Runnable before) {
        return new LeaseKeys() {
            @Override
            public @Nullable List<ByteString> attachedKeys(long lease) {
                before.run();
                return lessor.attachedKeys(lease);
            }

            @Override
            public long[] leases() {
                return lessor.unsortedLeases();
            }
        };
    }

    Access access() {
        return access;
    }

    /** The parts that the v2 API needs for users. */
    AdminPages.Users forV2() {
        return new AdminPages.Users(users, requesters, hasher, passwords);
    }

    /** For calls that this process makes as root after its own permission check. */
    Access rootAccess() {
        return new Access(users, new RootTokens(), authorizer, status, waits, attachedKeys, false);
    }

    /** Proposes requests that were made with {@link #rootAccess} as root. */
    Proposer rootCallerProposer(Access asRoot) {
        return new CallerProposer(proposer, asRoot);
    }

    /** The permission check for keys of the v2 API. */
    KeyAccess keyAccess() {
        return (request, asked) -> requesters.permits(request, asked.recursive());
    }

    /** Proposes requests as the user who makes the call. */
    Proposer callerProposer() {
        return new CallerProposer(proposer, access);
    }

    AuthApplier applier() {
        return new AuthApplier(users, applyAuthorizer, tokens, store::currentRevision);
    }

    /** @param traced wraps a proposer so that its proposals are traced */
    AuthService service(ReadGate reads, ResponseHeaders headers, UnaryOperator<Proposer> traced) {
        PasswordLogin logins = new PasswordLogin(users, tokens, verifier, passwords, reads, traced.apply(proposer));
        return new AuthService(traced.apply(callerProposer()), logins, hasher, passwords, headers);
    }

    long revision() {
        return users.snapshot().revision();
    }

    /** Called on the apply loop after an entry has been applied. */
    void applied(long index) {
        waits.applied(index);
    }

    /** Fails calls that have waited too long, and removes expired tokens. A periodic duty. */
    int doWork(long nowNanos) {
        return waits.doWork(nowNanos) + tokens.doWork(nowNanos);
    }

    /** Accepts no more passwords. */
    void close() {
        passwords.shutdown();
    }
}
