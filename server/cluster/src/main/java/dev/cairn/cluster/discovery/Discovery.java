package dev.cairn.cluster.discovery;

import dev.cairn.cluster.discovery.DiscoveryKeys.Step;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * etcd's discovery protocol, which is the same for v2 and v3. The operator puts the size of the cluster into a
 * {@link DiscoveryKeys}. Each initial member registers, and waits until that many have done so. Later members are
 * refused.
 *
 * <p>If the service does not respond, the step is repeated without limit, after a pause that doubles up to 256 s,
 * because the service may be started after the members.
 *
 * <p>Confined to the thread that starts the member; blocks.
 */
final class Discovery {
    private static final int DOUBLINGS_MAX = 8;
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final DiscoveryKeys registry;
    private final long memberId;

    /** The attempts that have failed since the last step that succeeded. */
    private int failures;

    Discovery(DiscoveryKeys registry, long memberId) {
        this.registry = registry;
        this.memberId = memberId;
    }

    /**
     * Registers this member, and returns all that have registered so far.
     *
     * @param urls the member as {@code name=url} pairs
     * @throws DiscoveryFailure when the registry has no valid size, or its cluster is full
     */
    RegisteredMembers register(String urls) throws DiscoveryFailure, InterruptedException {
        // This read keeps the member from registering with a full cluster.
        read();
        while (!registry.register(urls)) {
            pause(Step.REGISTER);
        }
        failures = 0;
        return read();
    }

    /** Waits until enough members have registered, and returns them. */
    RegisteredMembers awaitOthers(RegisteredMembers known) throws DiscoveryFailure, InterruptedException {
        RegisteredMembers initialMembers = known;
        while (!initialMembers.isComplete() && !registry.watch(initialMembers)) {
            pause(Step.WATCH);
            // The current state includes the events that the watch has missed.
            initialMembers = read();
        }
        return initialMembers;
    }

    private RegisteredMembers read() throws DiscoveryFailure, InterruptedException {
        while (true) {
            Optional<String> size = registry.size();
            if (size.isPresent()) {
                RegisteredMembers initialMembers = new RegisteredMembers(parseSize(size.get()));
                if (registry.list(initialMembers)) {
                    failures = 0;
                    initialMembers.requireRoomFor(memberId);
                    return initialMembers;
                }
            }
            pause(Step.READ);
        }
    }

    private static long parseSize(String text) throws DiscoveryFailure {
        long size;
        try {
            size = Long.parseLong(text);
        } catch (NumberFormatException e) {
            size = 0;
        }
        if (size <= 0) {
            throw new DiscoveryFailure("discovery: size key is bad");
        }
        return size;
    }

    private void pause(Step step) throws InterruptedException {
        failures = Math.min(DOUBLINGS_MAX, failures + 1);
        Duration pause = PAUSE.multipliedBy(1L << failures);
        registry.logRetry(step, pause);
        TimeUnit.NANOSECONDS.sleep(pause.toNanos());
    }
}
