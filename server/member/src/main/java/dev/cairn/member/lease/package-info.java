/**
 * What the leader does for leases: {@link dev.cairn.member.lease.LeaseRole} starts and stops the lessor with the
 * leadership, {@link dev.cairn.member.lease.LeaseExpiry} proposes the revocation of expired leases.
 * {@link dev.cairn.member.lease.KeepAliveStreams} serves renewals on any member, and
 * {@link dev.cairn.member.lease.HeldRenewals} stops the clock while they are held up. Leases themselves are in
 * {@link dev.cairn.lease}.
 */
@NullMarked
package dev.cairn.member.lease;

import org.jspecify.annotations.NullMarked;
