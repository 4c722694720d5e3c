package dev.cairn.clientcore.port;

import java.util.Optional;

/** Chooses the member for each attempt. The defaults are those of members in this JVM. Thread-safe. */
public interface EndpointChooser {
    /** Returns the member to use. The result is empty while no member can be reached. Does not block. */
    Optional<Endpoint> current();

    /** Returns the reason why there is no {@link #current} member. */
    default String obstacle() {
        return CallStream.NOT_SERVING;
    }

    /** Returns whether the members are reached over the network. They then serve many clients, and may be etcd. */
    default boolean isRemote() {
        return false;
    }

    /** Returns the pause before a call is repeated, if remote members have refused it this often before. */
    default long backoffNanos(int failures) {
        return 0;
    }

    /** Frees the connections and threads of a remote transport. Idempotent. */
    default void close() {}
}
