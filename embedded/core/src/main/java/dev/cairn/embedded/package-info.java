/**
 * etcd inside a Java application or test. Start with {@link dev.cairn.embedded.EmbeddedEtcd}.
 *
 * <p>The public types of this package are Cairn's Java API: programs written against them keep working with later
 * releases. All other packages in the jar are internal.
 */
@NullMarked
package dev.cairn.embedded;

import org.jspecify.annotations.NullMarked;
