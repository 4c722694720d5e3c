package dev.cairn.config;

import java.time.Duration;
import java.util.List;

/**
 * Immutable. The v3 discovery service through which the initial members find each other, and how to connect to it.
 *
 * @param token of the cluster to find
 * @param endpoints with or without a scheme; never empty
 * @param certFile empty if none is given, like all file names and texts here
 */
public record DiscoverySettings(
        String token,
        List<String> endpoints,
        Duration dialTimeout,
        Duration requestTimeout,
        Duration keepAliveTime,
        Duration keepAliveTimeout,
        boolean insecureTransport,
        boolean insecureSkipVerify,
        String certFile,
        String keyFile,
        String caFile,
        String user,
        String password) {
    public DiscoverySettings {
        endpoints = List.copyOf(endpoints);
    }

    /** Without the password. */
    @Override
    public String toString() {
        return "discovery of " + token + " at " + endpoints;
    }
}
