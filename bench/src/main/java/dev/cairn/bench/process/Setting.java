package dev.cairn.bench.process;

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
    KUBERNETES_ONE_MEMBER;

    /** The number of servers. */
    public int members() {
        return this == THREE_MEMBERS || this == KUBERNETES ? 3 : 1;
    }

    boolean isKubernetes() {
        return this == KUBERNETES || this == KUBERNETES_ONE_MEMBER;
    }

    String scheme() {
        return isKubernetes() ? "https" : "http";
    }

    /** The reason why this machine does not support the setting; empty if it does. */
    public Optional<String> missing() {
        return Optional.empty();
    }
}
