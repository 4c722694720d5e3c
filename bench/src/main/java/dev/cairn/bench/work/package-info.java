/**
 * The workloads that both servers run. {@link dev.cairn.bench.work.Workloads} lists them. A
 * {@link dev.cairn.bench.work.Workload} yields a {@link dev.cairn.bench.work.Sample} of named figures; the evaluation
 * is in the parent package.
 *
 * <p>{@link dev.cairn.bench.work.KubernetesLoad} is the headline workload. Its requests come from the Go program in
 * {@code bench/kubeload}.
 */
@NullMarked
package dev.cairn.bench.work;

import org.jspecify.annotations.NullMarked;
