package dev.cairn.clientcore;

/**
 * The response to a grant.
 *
 * @param sentNanos when the request was sent; the cluster counts the TTL from some time after that
 */
record GrantedLease(long id, long ttlSeconds, long sentNanos) {}
