/**
 * How the founding members of a cluster find each other: through SRV records
 * ({@link dev.cairn.cluster.discovery.SrvDiscovery}), or through keys in another etcd cluster
 * ({@link dev.cairn.cluster.discovery.Registry}, which uses {@link dev.cairn.cluster.discovery.DiscoveryService}). The
 * result is the text of an initial cluster. Everything here is confined to the thread that starts the member and
 * blocks, possibly until the other founding members have started.
 */
@NullMarked
package dev.cairn.cluster.discovery;

import org.jspecify.annotations.NullMarked;
