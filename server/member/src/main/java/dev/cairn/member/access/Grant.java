package dev.cairn.member.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.cairn.auth.AuthError;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.Operation;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.EtcdError;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The access of a stream that has been permitted and goes on. After each change of users or roles its owner gets a
 * {@link Review}, and ends whatever that refuses. A review goes by the user and not by the token, so a token that has
 * merely expired ends nothing.
 *
 * <p>Confined to the executor of the credentials, except for {@link #reviewLater} and {@link #close}. At most one task
 * of a grant waits there.
 */
public final class Grant {
    /** What the caller may do at one auth revision. Immutable. */
    public final class Review {
        private final AuthSnapshot users;

        /** Null if the token proves nobody. */
        private final @Nullable AuthInfo who;

        private Review(AuthSnapshot users) {
            this.users = users;
            AuthInfo known = users.isEnabled() ? access.identityOf(caller, users, true) : AuthInfo.NONE;
            // Unlike a new call, a stream is not refused because an unrelated user or role has changed.
            who = known == null || known.equals(AuthInfo.NONE)
                    ? known
                    : new AuthInfo(known.username(), users.revision());
        }

        /** Whether the caller needs a login, and has none that is still valid. */
        public boolean lacksLogin() {
            return users.isEnabled() && (who == null || who.equals(AuthInfo.NONE));
        }

        /** Whether the caller may go on watching these keys. */
        public boolean mayWatch(KeyRange range) {
            return refusal(known -> authorizer.onReview(users, known, range, false)) == null;
        }

        /** Why the caller may no longer write this key; null if it may. */
        public @Nullable EtcdError refusalToWrite(ByteString key) {
            return refusal(known -> authorizer.onReview(users, known, KeyRange.single(key), true));
        }

        /** Why the call of this request must end; null if it may go on. */
        public @Nullable EtcdError refusal(Operation operation, Message request) {
            return refusal(known -> authorizer.onServe(users, known, operation, request));
        }

        private @Nullable EtcdError refusal(Function<AuthInfo, @Nullable AuthError> rule) {
            if (who == null) {
                return EtcdError.INVALID_AUTH_TOKEN;
            }
            AuthError refusal = caller.meetsCondition() ? rule.apply(who) : AuthError.PERMISSION_DENIED;
            return refusal == null ? null : EtcdErrors.of(refusal);
        }
    }

    private final Access access;
    private final AuthStore store;
    private final RequestAuthorizer authorizer;
    private final CallerIdentity caller;
    private final Consumer<Review> owner;
    private final Runnable listener = this::reviewLater;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    private volatile boolean closed;

    /** The users and roles that the owner has acted on last. */
    private AuthSnapshot reviewed;

    Grant(Access access, AuthStore store, RequestAuthorizer authorizer, CallerIdentity caller, Consumer<Review> owner) {
        this.access = access;
        this.store = store;
        this.authorizer = authorizer;
        this.caller = caller;
        this.owner = owner;
        reviewed = store.snapshot();
    }

    void open() {
        store.addListener(listener);
        // Read again, because no listener has heard of a change before this point.
        reviewed = store.snapshot();
    }

    /** Whether a change has been applied that the owner has not reviewed yet. Costs one volatile read. */
    public boolean isReviewDue() {
        return store.snapshot() != reviewed;
    }

    /** What the caller may do now. */
    public Review review() {
        return new Review(store.snapshot());
    }

    /** Gives the owner a review on the executor. Any thread. */
    public void reviewLater() {
        if (scheduled.compareAndSet(false, true)) {
            try {
                caller.executor().execute(this::deliver);
            } catch (RejectedExecutionException e) {
                // The executor is stopping or full. The next change tries again.
                scheduled.set(false);
            }
        }
    }

    private void deliver() {
        scheduled.set(false);
        if (!closed) {
            Review review = review();
            owner.accept(review);
            reviewed = review.users;
        }
    }

    /** Must be called when the stream ends. Any thread; may be repeated. */
    public void close() {
        closed = true;
        store.removeListener(listener);
    }
}
