package dev.cairn.serving;

import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/** Hears what a port gives up for lack of memory, as often as the log does. Called on event loops; must not block. */
public interface OverloadListener {
    OverloadListener NONE = (loss, client) -> {};

    /** What a client has lost. */
    enum Loss {
        REQUEST,
        RESPONSES,
        CONNECTION
    }

    void onLoss(Loss loss, @Nullable SocketAddress client);

    /** Unlike {@link #onLoss}, this is called for every loss. */
    default void onEachLoss() {}
}
