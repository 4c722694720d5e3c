package dev.cairn.cluster.discovery;

import java.time.Duration;
import java.util.Optional;

/**
 * The keys of one cluster in a discovery service, as {@link Discovery} uses them. Each request is one attempt, and
 * blocks. A registry writes the log lines itself, because they differ between the versions of etcd.
 *
 * <p>A request throws {@link DiscoveryFailure} only if another attempt would not help.
 */
interface DiscoveryKeys {
    /** The value of the size key; empty if the service has not responded. */
    Optional<String> size() throws DiscoveryFailure, InterruptedException;

    /** Adds all registered members, and returns whether the service has responded. */
    boolean list(RegisteredMembers initialMembers) throws DiscoveryFailure, InterruptedException;

    /** Writes the key of this member, and returns whether the service has responded. */
    boolean register(String urls) throws DiscoveryFailure, InterruptedException;

    /** Adds members as they register. Returns false if the watch has ended before the initial members were complete. */
    boolean watch(RegisteredMembers initialMembers) throws DiscoveryFailure, InterruptedException;

    /** Logs that a step will be repeated after the pause. */
    void logRetry(Step step, Duration pause);

    /** The steps that are repeated until the service responds. */
    enum Step {
        READ,
        REGISTER,
        WATCH
    }
}
