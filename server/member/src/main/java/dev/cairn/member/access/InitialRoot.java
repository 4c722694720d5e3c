package dev.cairn.member.access;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.password.PasswordHasher;
import dev.cairn.auth.password.PasswordRequests;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates root and enables authentication for {@code --initial-root-password-file}, before the member serves clients.
 * Thread-safe; never blocks.
 *
 * <p>The steps are ordinary entries: add the role {@value #UNFINISHED}, add the user, grant it the role root, enable,
 * add the role root, and delete the first role. Each follows from the applied users, and fails without effect if it is
 * done. So all members may take them at once, and any member continues after a crash. No step changes a password.
 *
 * <p>The first role marks that the steps are under way. Without it, a root user with its role is an operator's, or is
 * finished. If authentication is off then, an operator has decided that, and it stays off.
 */
public final class InitialRoot {
    private static final Logger LOG = LoggerFactory.getLogger(InitialRoot.class);
    private static final String ROOT = AuthSnapshot.ROOT;
    private static final String UNFINISHED = "cairn-initial-root";

    /** The interval at which {@link #check} is to be called. */
    public static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final String password;
    private final PasswordHasher hasher;
    private final Supplier<AuthSnapshot> users;
    private final Proposer proposer;
    private final Executor hashing;
    private final AtomicBoolean busy = new AtomicBoolean();
    private final CompletableFuture<Void> done = new CompletableFuture<>();

    /** Whether this member has taken a step. */
    private volatile boolean began;

    /** @param proposer has the permissions of root */
    public InitialRoot(
            String password, PasswordHasher hasher, Supplier<AuthSnapshot> users, Proposer proposer, Executor hashing) {
        this.password = password;
        this.hasher = hasher;
        this.users = users;
        this.proposer = proposer;
        this.hashing = hashing;
    }

    /** Completes when the member may serve clients. */
    public CompletableFuture<Void> done() {
        return done;
    }

    /** Takes the next step unless one is under way. The applied users are up to date once the member is published. */
    public void check(boolean published) {
        if (published && !done.isDone() && busy.compareAndSet(false, true)) {
            try {
                hashing.execute(this::step);
            } catch (RejectedExecutionException e) {
                busy.set(false);
            }
        }
    }

    private void step() {
        AuthSnapshot now = users.get();
        InternalRaftRequest.Builder request;
        try {
            request = next(now);
        } catch (AuthException e) {
            throw new IllegalStateException("the password or the user was checked before", e);
        }
        if (request == null) {
            report(now);
            done.complete(null);
            return;
        }
        began = true;
        // A step fails if another member was faster, or if the quorum is gone. The next check looks again.
        proposer.propose(request, Completion.of(response -> busy.set(false), error -> busy.set(false)));
    }

    private InternalRaftRequest.@Nullable Builder next(AuthSnapshot now) throws AuthException {
        InternalRaftRequest.Builder request = InternalRaftRequest.newBuilder();
        boolean hasUser = now.userNames().contains(ROOT);
        boolean isGranted = hasUser && now.rolesOf(ROOT).contains(ROOT);
        if (!now.roleNames().contains(UNFINISHED)) {
            return isGranted
                    ? null
                    : request.setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(UNFINISHED));
        }
        if (!hasUser) {
            var user = AuthUserAddRequest.newBuilder().setName(ROOT).setPassword(password);
            return request.setAuthUserAdd(PasswordRequests.hashed(user.build(), hasher));
        }
        if (!isGranted) {
            return request.setAuthUserGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT));
        }
        if (!now.isEnabled()) {
            return request.setAuthEnable(AuthEnableRequest.getDefaultInstance());
        }
        return now.roleNames().contains(ROOT)
                ? request.setAuthRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(UNFINISHED))
                : request.setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT));
    }

    private void report(AuthSnapshot now) {
        if (!now.isEnabled()) {
            LOG.warn("authentication stays disabled despite --initial-root-password-file, because root was set up"
                    + " before; run \"etcdctl auth enable\"");
        } else if (!isPasswordOfRoot(now)) {
            LOG.warn("root has another password than --initial-root-password-file, and keeps it; members cannot join"
                    + " with this file");
        } else if (began) {
            LOG.info("enabled authentication for --initial-root-password-file");
        }
    }

    private boolean isPasswordOfRoot(AuthSnapshot now) {
        try {
            ByteString hash = now.passwordOf(ROOT);
            return hash != null && PasswordHasher.matches(hash, password);
        } catch (AuthException e) {
            // Root has no password.
            return false;
        }
    }
}
