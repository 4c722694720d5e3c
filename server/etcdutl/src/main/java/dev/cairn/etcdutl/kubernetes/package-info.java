/**
 * What {@code etcdutl} does through the API of Kubernetes. Read {@link dev.cairn.etcdutl.kubernetes.StuckPods} first.
 * Everything runs on the main thread.
 */
@NullMarked
package dev.cairn.etcdutl.kubernetes;

import org.jspecify.annotations.NullMarked;
