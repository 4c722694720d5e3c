package dev.cairn.simulation;

import dev.cairn.testing.history.Operation;
import dev.cairn.testing.history.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * What was promised for each lease, and when it has ended.
 *
 * <ul>
 *   <li>Unless a client revokes it, a lease lives for its TTL from the moment at which an acknowledged grant or renewal
 *       was sent.
 *   <li>A new leader does not know the renewals, so it lets each lease live for its TTL, and for the time in which its
 *       predecessor may still renew.
 *   <li>A leader does not let it expire within its TTL after a renewal was sent in time, answered or not: to the leader
 *       in any state, or to a member that has been in touch with it.
 *   <li>Its keys end with a lease, and a lease that is not renewed ends in time.
 *   <li>No two clients rely on the lock at once.
 * </ul>
 */
final class LeaseLedger {
    private static final long SECOND = 1_000_000_000L;
    private static final long NEVER = Long.MAX_VALUE;

    /** How long after its last contact with a quorum a leader may renew. */
    private static final long GRACE_NANOS = Options.ELECTION_NANOS / 2;

    /** Beyond the TTL: the extension by a new leader, a revocation that is lost, and the scan for the next one. */
    private static final long LATE_NANOS = Options.ELECTION_NANOS + Options.REQUEST_TIMEOUT_NANOS + SECOND;

    private static final int RECENT = 6;

    private record Sent(long at, long term, SimProcess member, boolean toLeader) {}

    private static final class Lease {
        final long id;
        final long ttlNanos;
        long promisedUntil;
        long endedAt = NEVER;

        /** The renewals that were sent in time, within the last TTL. */
        final Queue<Sent> sent = new ArrayDeque<>();

        /** The term of the entry that has granted it; 0 before. */
        long term;

        boolean revoked;
        boolean locks;

        Lease(long id, long ttlNanos) {
            this.id = id;
            this.ttlNanos = ttlNanos;
        }
    }

    private final SimScheduler scheduler;
    private final Options options;
    private final Clusters clusters;
    private final KeyJournal journal;
    private final TreeMap<Long, Lease> leases = new TreeMap<>();
    private final List<Lease> granted = new ArrayList<>();
    private int renewals;
    private int locks;

    LeaseLedger(SimScheduler scheduler, Options options, Clusters clusters, KeyJournal journal) {
        this.scheduler = scheduler;
        this.options = options;
        this.clusters = clusters;
        this.journal = journal;
    }

    int renewals() {
        return renewals;
    }

    int locks() {
        return locks;
    }

    private Lease lease(long id) {
        Lease lease = leases.get(id);
        if (lease == null) {
            throw new AssertionError("leases: nobody has asked for lease " + id);
        }
        return lease;
    }

    // What clients do and learn.

    /** Returns the ID for a grant. */
    long create(long ttlSeconds) {
        long id = leases.size() + 1;
        leases.put(id, new Lease(id, ttlSeconds * SECOND));
        return id;
    }

    /** One of the last leases whose grant was acknowledged; 0 if there is none. */
    long any(SplittableRandom random) {
        return granted.isEmpty()
                ? 0
                : granted.get(granted.size() - 1 - random.nextInt(Math.min(RECENT, granted.size()))).id;
    }

    void granted(long id, long sentAt) {
        granted.add(lease(id));
        promise(lease(id), sentAt);
    }

    /** @param confirmedAt when a quorum last followed the member that has renewed */
    void renewed(long id, long sentAt, long confirmedAt) {
        Lease lease = lease(id);
        renewals++;
        promise(lease, sentAt);
        long since = sentAt - options.longest(GRACE_NANOS);
        if (lease.endedAt < since) {
            throw new AssertionError(
                    "leases: " + id + " is renewed " + millis(sentAt - lease.endedAt) + " after its end");
        }
        if (confirmedAt < since) {
            throw new AssertionError("unconfirmed renewal: " + id + " is renewed " + millis(sentAt - confirmedAt)
                    + " after the last contact with a quorum");
        }
    }

    /** A renewal is sent in time. Returns what takes that back, for one that its holder has to send again. */
    Runnable sent(long id, SimProcess member, SimProcess leader) {
        Lease lease = lease(id);
        Sent sent = new Sent(scheduler.now(), leader.status.term(), member, member == leader);
        lease.sent.removeIf(earlier -> !isWithinTtl(lease, earlier));
        lease.sent.add(sent);
        return () -> lease.sent.remove(sent);
    }

    private boolean isWithinTtl(Lease lease, Sent sent) {
        return scheduler.now() < sent.at() + options.shortest(lease.ttlNanos);
    }

    void notFound(long id) {
        if (lease(id).endedAt == NEVER) {
            throw new AssertionError("leases: a renewal does not find " + id + ", which lives");
        }
    }

    void revoking(long id) {
        lease(id).revoked = true;
    }

    /** A client has learnt that it has taken the lock with this lease. */
    void locked(long id) {
        locks++;
        lease(id).locks = true;
        checkLock();
    }

    private void promise(Lease lease, long sentAt) {
        lease.promisedUntil = Math.max(lease.promisedUntil, sentAt + options.shortest(lease.ttlNanos));
        checkPromise(lease);
        if (lease.locks) {
            checkLock();
        }
    }

    private void checkPromise(Lease lease) {
        if (!lease.revoked && lease.endedAt < lease.promisedUntil) {
            throw new AssertionError(
                    "lease ends early: " + lease.id + " ends " + millis(lease.promisedUntil - lease.endedAt)
                            + " before the TTL of an acknowledged grant or renewal");
        }
    }

    private void checkLock() {
        List<Long> holders = granted.stream()
                .filter(lease -> lease.locks && !lease.revoked && lease.promisedUntil > scheduler.now())
                .map(lease -> lease.id)
                .toList();
        if (holders.size() > 1) {
            throw new AssertionError("locks: the leases " + holders + " hold the lock at once");
        }
    }

    // What members apply.

    /** A member has the lease after an entry of this term. */
    void exists(long id, long term) {
        Lease lease = lease(id);
        lease.term = lease.term == 0 ? term : lease.term;
    }

    /** A member no longer has the lease after an entry of this term. */
    void ends(long id, long term) {
        Lease lease = lease(id);
        if (lease.endedAt != NEVER) {
            return;
        }
        lease.endedAt = scheduler.now();
        scheduler.note("lease " + id + " ends in term " + term);
        checkPromise(lease);
        for (Sent sent : lease.sent) {
            boolean reachesLeader = sent.toLeader() || sent.member().isInTouch(term, sent.at());
            if (!lease.revoked && term == sent.term() && reachesLeader && isWithinTtl(lease, sent)) {
                throw new AssertionError("lease ends early: " + id + " expires although a renewal was sent to "
                        + sent.member().member() + " " + millis(lease.endedAt - sent.at()) + " before");
            }
        }
        if (journal.hasKeysOn(id)) {
            throw new AssertionError("leases: keys outlive lease " + id);
        }
        long led = lease.endedAt - clusters.serving().electedAt(term);
        long owed = GRACE_NANOS + (options.checkpoints() ? 0 : lease.ttlNanos);
        if (!lease.revoked && term > lease.term && led < options.shortest(owed)) {
            throw new AssertionError(
                    "lease ends early: " + id + " ends only " + millis(led) + " after the election of term " + term);
        }
    }

    /** @param quietSince since when there are no faults, no requests and no uncommitted entries of requests */
    void checkEnded(long quietSince) {
        long since = Math.max(quietSince, clusters.serving().lastElectionAt());
        for (Lease lease : granted) {
            if (lease.endedAt == NEVER && scheduler.now() > since + options.longest(lease.ttlNanos + LATE_NANOS)) {
                throw new AssertionError("leases: " + lease.id + " does not end, although nobody renews it");
            }
        }
    }

    /** The ends of the leases, for the history. A client's revocation may have caused one instead. */
    List<Operation> expiries() {
        return granted.stream()
                .filter(lease -> lease.endedAt != NEVER)
                .map(lease -> Operation.unknown(-1, new Request.Revoke(lease.id), lease.endedAt))
                .toList();
    }

    private static String millis(long nanos) {
        return nanos / 1_000_000 + " ms";
    }
}
