package dev.cairn.it.cluster;

import java.util.stream.Stream;

/**
 * Shortens the start of an etcd that is the only member of its cluster: by default it waits for up to a second before
 * it elects itself. Not for several members, which would lose their leader on a busy machine.
 */
public final class QuickElection {
    private QuickElection() {}

    /** The flags for a short election timeout, followed by the given ones. */
    public static String[] and(String... flags) {
        return Stream.concat(Stream.of("--heartbeat-interval=20", "--election-timeout=200"), Stream.of(flags))
                .toArray(String[]::new);
    }
}
