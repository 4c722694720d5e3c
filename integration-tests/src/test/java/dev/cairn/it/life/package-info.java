/**
 * The Java client and the checker of {@code integration-tests/node/life.bash}, which takes the Helm chart through one
 * life under a real kubelet. {@link dev.cairn.it.life.LifeClient} specifies the work of the clients, {@link
 * dev.cairn.it.life.Observation} what they record, and {@link dev.cairn.it.life.Checker} what must hold.
 *
 * <p>The programs run on the node, where the class path has only these classes, {@code cairn-client} and SLF4J.
 */
@NullMarked
package dev.cairn.it.life;

import org.jspecify.annotations.NullMarked;
