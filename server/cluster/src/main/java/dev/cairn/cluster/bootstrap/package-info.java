/**
 * Creates the initial state of the loops from a data directory, which may be empty: log, Raft storage and store,
 * checked against each other.
 *
 * <p>{@link dev.cairn.cluster.bootstrap.Bootstrap} decides between bootstrapping a cluster, joining one and restarting
 * a member. It runs once, on the thread that starts the server, and does not change a directory that it refuses.
 */
@NullMarked
package dev.cairn.cluster.bootstrap;

import org.jspecify.annotations.NullMarked;
