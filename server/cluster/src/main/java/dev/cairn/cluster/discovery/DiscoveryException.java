package dev.cairn.cluster.discovery;

import dev.cairn.member.stop.StartException;

/** The cluster was not found through the discovery service. Its token may have been used before. */
public final class DiscoveryException extends StartException {
    public DiscoveryException(String reason, Throwable cause) {
        super("failed to join discovery cluster (" + reason + ")", cause);
    }
}
