/**
 * Applies committed log entries to the stores.
 *
 * <p>{@link dev.cairn.member.apply.ApplyLoop} takes committed entries in log order.
 * {@link dev.cairn.member.apply.Applier} carries each of them out on the key store, leases, members and alarms, and
 * completes the request if it was proposed here. Confined to the apply loop. Independent of gRPC.
 */
@NullMarked
package dev.cairn.member.apply;

import org.jspecify.annotations.NullMarked;
