/**
 * Access to private members of the JDK, for two behaviours that its API offers only for a whole JVM: lookups of names
 * without a cache, and TLS clients that send any host name. Read first: {@link dev.cairn.jdk.JdkInternals}.
 */
@NullMarked
package dev.cairn.jdk;

import org.jspecify.annotations.NullMarked;
