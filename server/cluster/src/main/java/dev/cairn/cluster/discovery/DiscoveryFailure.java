package dev.cairn.cluster.discovery;

import org.jspecify.annotations.Nullable;

/** Discovery has failed, or one attempt of it. */
final class DiscoveryFailure extends Exception {
    private static final long serialVersionUID = 1L;

    DiscoveryFailure(String message) {
        this(message, null);
    }

    DiscoveryFailure(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
