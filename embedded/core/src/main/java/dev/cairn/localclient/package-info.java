/**
 * Implements {@link dev.cairn.client} on the services of a member in this JVM. Read {@code Connection}, {@code Call}
 * and {@link dev.cairn.localclient.LocalClient} first.
 *
 * <p>Three kinds of threads meet here. The member's only complete a future or queue a task. {@code etcd-client} runs
 * the state of watches, leases and locks, and never blocks. {@code etcd-callback} runs the application's code.
 */
@NullMarked
package dev.cairn.localclient;

import org.jspecify.annotations.NullMarked;
