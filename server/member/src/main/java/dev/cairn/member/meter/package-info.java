/**
 * Connects the parts of a member with its metrics. The parts report to interfaces of their own and know no metric.
 *
 * <p>Read first: {@link dev.cairn.member.meter.StorageMeter} (log and store),
 * {@link dev.cairn.member.meter.MemberMeter} (everything else), {@link dev.cairn.member.meter.QueueMetrics}.
 *
 * <p>Thread rule: thread-safe; nothing blocks.
 */
@NullMarked
package dev.cairn.member.meter;

import org.jspecify.annotations.NullMarked;
