package dev.cairn.admin.diagnosis;

import dev.cairn.proto.cairnpb.Resource;
import dev.cairn.telemetry.logging.HumanBytes;
import java.util.Arrays;
import java.util.Optional;

/** The resources whose use a member reports. Each has a limit, except for the counts of watchers and leases. */
public enum Bound {
    HEAP("heap", true),
    CONNECTION_MEMORY("memory for connections, streams and watchers", true),
    LEASE_MEMORY("memory for leases", true),
    USER_MEMORY("memory for users and roles", true),
    DISK("disk space", true),
    DESCRIPTORS("file descriptors", false),
    STREAMS("streams on one connection (--max-concurrent-streams)", false),
    WATCHERS("watchers", false),
    LEASES("leases", false);

    final String title;
    private final boolean bytes;

    Bound(String title, boolean bytes) {
        this.title = title;
        this.bytes = bytes;
    }

    String text(long amount) {
        return bytes ? HumanBytes.text(amount) : Long.toString(amount);
    }

    /** Empty if this build does not know the resource, because a later release has reported it. */
    static Optional<Bound> of(Resource resource) {
        return Arrays.stream(values())
                .filter(bound -> bound.name().equals(resource.getName()))
                .findAny();
    }
}
