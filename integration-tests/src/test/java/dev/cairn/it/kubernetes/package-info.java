/**
 * A real kube-apiserver on a cluster of our servers. {@link dev.cairn.it.kubernetes.ControlPlane} starts both in a
 * {@link dev.cairn.it.kubernetes.LoopbackNamespace}, and {@link dev.cairn.it.kubernetes.ApiClient} sends requests to
 * it. Kubernetes' own storage tests are run by the script {@code integration-tests/kubernetes/storage}.
 */
@NullMarked
package dev.cairn.it.kubernetes;

import org.jspecify.annotations.NullMarked;
