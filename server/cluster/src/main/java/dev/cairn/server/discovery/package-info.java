/**
 * How the founding members of a cluster find each other: through SRV records
 * ({@link dev.cairn.server.discovery.SrvDiscovery}), or through keys in another etcd cluster
 * ({@link dev.cairn.server.discovery.Registry}, which uses {@link dev.cairn.server.discovery.DiscoveryService}). The
 * result is the text of an initial cluster. Everything here is confined to the thread that starts the member and
 * blocks, possibly until the other founding members have started.
 */
@NullMarked
package dev.cairn.server.discovery;

import org.jspecify.annotations.NullMarked;
