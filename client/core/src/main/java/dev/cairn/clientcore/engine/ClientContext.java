package dev.cairn.clientcore.engine;

import java.time.Duration;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * On whose behalf an operation runs: the connection, the user and the settings of one client. A derived client has a
 * copy with one change. Immutable.
 *
 * @param executor runs the application's callbacks; null for the threads of the connection
 */
public record ClientContext(
        Connection connection,
        Login login,
        Duration timeout,
        long sessionTtlSeconds,
        Scope scope,
        @Nullable Executor executor) {

    public ClientContext withTimeout(Duration limit) {
        return new ClientContext(connection, login, limit, sessionTtlSeconds, scope, executor);
    }

    public ClientContext withLogin(Login other) {
        return new ClientContext(connection, other, timeout, sessionTtlSeconds, scope, executor);
    }

    public ClientContext withSessionTtl(long seconds) {
        return new ClientContext(connection, login, timeout, seconds, scope, executor);
    }

    public ClientContext withScope(Scope other) {
        return new ClientContext(connection, login, timeout, sessionTtlSeconds, other, executor);
    }

    public ClientContext withExecutor(Executor other) {
        return new ClientContext(connection, login, timeout, sessionTtlSeconds, scope, other);
    }

    /** Starts an activity that ends with this client at the latest. Any thread may call this. */
    public void open(Activity activity) {
        connection.thread.execute(() -> connection.start(activity, scope));
    }

    /** Lets a running activity end with this client at the latest. Only the client thread calls this. */
    public <A extends Activity> A own(A activity) {
        connection.assign(activity, scope);
        return activity;
    }

    /** Returns the task with which the callback pool runs this code of the application. */
    public Runnable onExecutor(Runnable callback) {
        return executor == null ? callback : CallbackPool.passingTo(executor, callback);
    }
}
