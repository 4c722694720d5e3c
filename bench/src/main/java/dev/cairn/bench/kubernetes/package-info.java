/**
 * Generates what the API server of Kubernetes stores: pods, leases, events and config maps, in its protobuf encoding.
 * Start with {@link dev.cairn.bench.kubernetes.ClusterObjects}. The objects are synthetic. They follow the structure of
 * real ones, and their names, IDs, digests and addresses are random, so that they do not compress unduly well.
 */
@NullMarked
package dev.cairn.bench.kubernetes;

import org.jspecify.annotations.NullMarked;
