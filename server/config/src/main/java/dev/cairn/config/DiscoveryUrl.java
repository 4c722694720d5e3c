package dev.cairn.config;

/**
 * Immutable. The v2 discovery directory through which the initial members find each other.
 *
 * @param url of the token's directory; also the salt of the new cluster's IDs
 * @param proxy the HTTP proxy for requests to the service; empty for none
 * @param wantsProxy whether a member that finds the cluster full should become a proxy, which is not supported
 */
public record DiscoveryUrl(String url, String proxy, boolean wantsProxy) {}
