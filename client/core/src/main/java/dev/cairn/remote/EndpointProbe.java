package dev.cairn.remote;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Greets the endpoints that the client does not use, while its member serves. {@link ClusterIdentity} so learns which
 * of them belong to the cluster, which nobody can ask after the cluster is gone. An endpoint is greeted once a minute
 * until it has shown the client's cluster. Confined to {@code etcd-io}.
 */
final class EndpointProbe {
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Network network;
    private final Probe.Factory probes;
    private final ClusterIdentity identity;
    private final List<Probe> open = new ArrayList<>();
    private long dueNanos;
    private boolean over;

    EndpointProbe(Network network, Probe.Factory probes, ClusterIdentity identity) {
        this.network = network;
        this.probes = probes;
        this.identity = identity;
        this.dueNanos = network.nanoTime();
    }

    void runIfDue() {
        if (network.nanoTime() - dueNanos < 0) {
            return;
        }
        dueNanos = network.nanoTime() + PAUSE_NANOS;
        for (MemberUrl url : identity.unproven()) {
            probes.resolve(url, route -> {
                if (!over) {
                    route.addresses().forEach(address -> open.add(probes.connect(url, route, address)));
                }
            });
        }
    }

    /** Returns whether the probe belongs to the survey, which needs no more of it than its greeting. */
    boolean owns(Probe probe) {
        return open.contains(probe);
    }

    /** Returns whether this probe, which has ended, belonged to the survey. */
    boolean forget(Probe probe) {
        return open.remove(probe);
    }

    void end() {
        over = true;
        open.forEach(probe -> probe.stop("the survey has ended"));
    }
}
