/**
 * The benchmark: runs our server and a real etcd on the same machine, in pairs of runs whose order alternates, so that
 * variations in the speed of the machine affect both.
 *
 * <p>{@link dev.cairn.bench.Bench} is the main command. It runs each {@link dev.cairn.bench.work.Workload} with both
 * servers, stores the measurements as {@link dev.cairn.bench.Results}, and generates a {@link dev.cairn.bench.Table}
 * and {@link dev.cairn.bench.Plot}s from them. No other module depends on this one.
 */
@NullMarked
package dev.cairn.bench;

import org.jspecify.annotations.NullMarked;
