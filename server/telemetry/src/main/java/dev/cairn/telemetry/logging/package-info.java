/**
 * The log, in etcd's JSON format, so that tools for etcd's log work unchanged.
 *
 * <p>Read first: {@link dev.cairn.telemetry.logging.Logs} (configuration), {@code LineEncoder} (the format of a line).
 * All other packages log through slf4j with key-value pairs; only this one depends on logback.
 *
 * <p>Threading: any thread may log; a lock keeps lines whole.
 */
@NullMarked
package dev.cairn.telemetry.logging;

import org.jspecify.annotations.NullMarked;
