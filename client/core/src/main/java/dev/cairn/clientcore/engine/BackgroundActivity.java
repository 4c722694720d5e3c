package dev.cairn.clientcore.engine;

import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An activity that runs until it is closed or fails, with no caller waiting. {@link #ended()} may be called on any
 * thread.
 */
public abstract class BackgroundActivity implements Activity {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int RETRY_DOUBLINGS_MAX = 3;

    /** A failure after this time without one is logged again, and begins with the shortest pause. */
    private static final long RECOVERED_NANOS = TimeUnit.SECONDS.toNanos(30);

    protected final Connection connection;
    private final OneTimeEvent<Void> ended;
    private int failures;
    private long failedNanos;

    protected BackgroundActivity(Connection connection) {
        this.connection = connection;
        this.ended = new OneTimeEvent<>(connection);
    }

    public final CompletableFuture<Void> ended() {
        return ended.newFuture();
    }

    /** Tells the application whether the activity has ended in order, or by a failure of the member or the client. */
    protected final void announceEnd() {
        if (connection.hasFailed()) {
            ended.fail(new EtcdException(Reason.CLOSED, connection.closedText()));
        } else {
            ended.complete(null);
        }
    }

    /**
     * Returns whether the failure is the program's own, which no operator will mend: its data is too large, or it calls
     * a member in its own JVM without the user that the member demands.
     */
    protected static boolean isFinal(ClientContext caller, EtcdException failure) {
        boolean hasIdentity =
                caller.login().hasUser() || caller.connection().endpoints.isRemote();
        return failure.reason() == Reason.TOO_LARGE || (failure.reason() == Reason.DENIED && !hasIdentity);
    }

    /**
     * Sets the timer for the next attempt, and logs the first failure of a series. The time is a multiple of the pause,
     * so that all activities of a client try together and share one login.
     */
    protected final void retryLater(ClientThread.Timer timer, String message, EtcdException cause) {
        long now = connection.thread.now();
        if (failures == 0 || now - failedNanos > RECOVERED_NANOS) {
            failures = 0;
            connection.warn(message + ", and the client keeps trying", cause);
        }
        failedNanos = now;
        long pauseNanos = RETRY_NANOS << failures;
        failures = Math.min(RETRY_DOUBLINGS_MAX, failures + 1);
        timer.setAt((now / pauseNanos + 1) * pauseNanos);
    }

    /** Ends the activity with a failure. The cause is also logged, because few applications look at the future. */
    protected final void abortWith(String message, Throwable cause) {
        ended.fail(cause);
        abort();
        connection.warn(message, cause);
    }
}
