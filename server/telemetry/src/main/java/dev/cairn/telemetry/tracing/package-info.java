/**
 * Sends spans of calls to an OpenTelemetry collector, with etcd's flags and names: one span per call, like the
 * instrumentation of Go's gRPC library, and inside it one for the member's work.
 *
 * <p>Read first: {@link dev.cairn.telemetry.tracing.Tracing} (on or off), {@link dev.cairn.telemetry.tracing.CallTrace}
 * (the spans of one call), {@link dev.cairn.telemetry.tracing.Operations} (which calls have an inner span, and its
 * attributes).
 *
 * <p>Thread rule: calls put their spans into a bounded queue and never wait; one thread of the library sends them.
 * Spans that do not fit into the queue are dropped. While tracing is off, no class of the library is loaded. For the
 * choice of the library see docs/internals/decisions/0017-own-metrics.md#traces.
 */
@NullMarked
package dev.cairn.telemetry.tracing;

import org.jspecify.annotations.NullMarked;
