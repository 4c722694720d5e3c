package dev.cairn.clientcore;

import java.util.concurrent.CompletableFuture;

/** An activity that runs until it is closed or fails, with no caller waiting. {@link #ended()} is for any thread. */
abstract class BackgroundActivity implements Activity {
    final Connection connection;
    private final Notice<Void> ended;

    BackgroundActivity(Connection connection) {
        this.connection = connection;
        this.ended = new Notice<>(connection);
    }

    public final CompletableFuture<Void> ended() {
        return ended.newFuture();
    }

    final void announceEnd() {
        connection.announceEnd(ended);
    }

    /** Also logs the cause, because few applications look at the future. */
    final void abortWith(String message, Throwable cause) {
        ended.fail(cause);
        abort();
        connection.warn(message, cause);
    }
}
