package dev.cairn.clientcore.engine;

/**
 * The response to a grant.
 *
 * @param sentNanos when the request was sent; the cluster counts the TTL from some time after that
 */
public record GrantedLease(long id, long ttlSeconds, long sentNanos) {}
