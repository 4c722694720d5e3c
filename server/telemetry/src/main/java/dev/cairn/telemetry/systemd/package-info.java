/**
 * Communication with systemd: the notification of readiness, and log lines for the journal.
 *
 * <p>Read first: {@link dev.cairn.telemetry.systemd.ServiceManager} (readiness),
 * {@link dev.cairn.telemetry.systemd.Journal} (log lines).
 *
 * <p>Threading: any thread may call. No call blocks, because a datagram is either accepted or rejected. The package
 * depends neither on the log's format nor on the rest of the server.
 */
@NullMarked
package dev.cairn.telemetry.systemd;

import org.jspecify.annotations.NullMarked;
