/**
 * etcd inside a Java application or test. Start with {@link dev.cairn.embedded.EtcdNode} for an application, and
 * with {@link dev.cairn.embedded.EmbeddedEtcd} for tests.
 *
 * <p>The public types of this package are Cairn's Java API: programs written against them keep working with later
 * releases. So are those of {@code dev.cairn.client}. All other packages in the jar are internal.
 */
@NullMarked
package dev.cairn.embedded;

import org.jspecify.annotations.NullMarked;
