package dev.cairn.bench.process;

import java.io.IOException;
import java.util.Optional;

/** The environment in which the servers run. */
public enum Setting {
    /** One member, without TLS. */
    PLAIN,
    /** Three members, without TLS. */
    THREE_MEMBERS,
    /**
     * Three members with certificates for both sides on all ports, as Kubernetes sets them up. They log errors only:
     * etcd would otherwise spend CPU on a warning for each slow request.
     */
    KUBERNETES,
    /** Like {@link #KUBERNETES}, with one member. */
    KUBERNETES_ONE_MEMBER,
    /** Like {@link #KUBERNETES}, with a {@link CpuLimit} of {@value #MILLICORES} millicores for each member. */
    KUBERNETES_LIMITED_CPU,
    /** Like {@link #KUBERNETES}, with the delays of a network disk and of members in different zones. */
    DEPLOYED;

    /** How much longer a sync takes in {@link #DEPLOYED}. */
    public static final int SYNC_MILLIS = 3;

    /** How much longer a round trip between two members takes in {@link #DEPLOYED}. */
    public static final int TRIP_MILLIS = 1;

    static final int MILLICORES = 250;

    /** The number of servers. */
    public int members() {
        return this == PLAIN || this == KUBERNETES_ONE_MEMBER ? 1 : 3;
    }

    boolean isKubernetes() {
        return this != PLAIN && this != THREE_MEMBERS;
    }

    String scheme() {
        return isKubernetes() ? "https" : "http";
    }

    /** The reason why this machine does not support the setting; empty if it does. */
    public Optional<String> missing() throws IOException {
        return this == KUBERNETES_LIMITED_CPU && !CpuLimit.isAvailable(CpuLimit.CGROUPS)
                ? Optional.of("limiting the CPU needs root and the CPU controller of cgroups")
                : Optional.empty();
    }
}
