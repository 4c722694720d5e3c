/**
 * Access to private members of the JDK, for behaviours that otherwise need a setting of the whole JVM: lookups of names
 * without a cache, TLS clients that send any host name, and buffers that are reused for LMDB's records. Read first:
 * {@link dev.cairn.jdk.JdkInternals}.
 */
@NullMarked
package dev.cairn.jdk;

import org.jspecify.annotations.NullMarked;
