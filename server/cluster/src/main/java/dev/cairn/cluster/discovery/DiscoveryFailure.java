package dev.cairn.cluster.discovery;

import org.jspecify.annotations.Nullable;

/** Discovery has failed, or one attempt of it. */
public final class DiscoveryFailure extends Exception {
    DiscoveryFailure(String message) {
        this(message, null);
    }

    DiscoveryFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
