/**
 * Implements {@link dev.cairn.client}. {@code BlockingClient} and {@code AsyncClient} take their operations from
 * {@code ClientOperations}, which gives them time limits.
 *
 * <p>Each package below uses only those before it: {@code port}, {@code engine}, {@code kv}, {@code watch},
 * {@code lease}, {@code lock} and {@code admin}. Read {@link dev.cairn.clientcore.engine} first.
 */
@NullMarked
package dev.cairn.clientcore;

import org.jspecify.annotations.NullMarked;
