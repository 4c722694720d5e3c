/**
 * How the initial members of a cluster find each other: through SRV records
 * ({@link dev.cairn.cluster.discovery.SrvDiscovery}), or through keys in another etcd cluster. For the keys,
 * {@code Discovery} is the algorithm, and {@link dev.cairn.cluster.discovery.V3Registry} and
 * {@link dev.cairn.cluster.discovery.V2Registry} adapt it to the two APIs. The result is the text of an initial
 * cluster. Everything here is confined to the thread that starts the member and blocks, possibly until the other
 * initial members have started.
 */
@NullMarked
package dev.cairn.cluster.discovery;

import org.jspecify.annotations.NullMarked;
