/**
 * Detects members whose data differs. It compares the hashes of their stores and raises the CORRUPT alarm for members
 * that differ.
 *
 * <p>{@link dev.cairn.member.corruption.CorruptionCheck} contains the three comparisons and decides which member is
 * corrupt. {@link dev.cairn.member.corruption.CorruptionDuty} schedules them. A comparison reads the whole store and
 * waits for the network, so it runs on a separate thread, which exists only while there is a comparison to make.
 * {@link dev.cairn.member.corruption.PeerHashes} is the interface for requests to peers.
 *
 * <p>{@link dev.cairn.member.stop.StopReason} tells damage from other failures.
 */
@NullMarked
package dev.cairn.member.corruption;

import org.jspecify.annotations.NullMarked;
