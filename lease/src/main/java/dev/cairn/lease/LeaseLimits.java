package dev.cairn.lease;

/**
 * The counts and sizes at which the handling of leases changes to another path. A server uses {@link #DEFAULT}; the
 * simulation draws each component from its seed. Immutable.
 *
 * @param directKeys this many keys of a lease are held as they are, so that the permission check of a session's renewal
 *     reads no record. Further ones are held by their revision
 * @param keyValueBytesMax a key with a longer record is also held as it is, because a read verifies the whole record
 * @param boundBytesMax the length of the bounds of a lease's keys. They may outlive the keys, and are not counted
 * @param blockRevisions the revisions that one bitmap of a {@link RevisionSet} covers
 * @param checkpointIntervalSeconds the time between two checkpoints of a lease, where checkpoints are enabled
 * @param checkpointsPerScan the most checkpoints that one scan offers
 * @param checkpointsInFlightMax the most checkpoints that are proposed and not applied
 * @param revocationsPerRound the most revocations of expired leases that are proposed together
 * @param spreadFromLeases with at least this many leases, a promotion spreads their expiries
 * @param leasesPerLock the leases that a scan examines before it releases the lock
 * @param keyWaitersMax the most calls that wait until the keys are attached; more are refused
 * @param expiredRenewalsMax the most renewals that wait for the revocation of their lease; more are refused
 * @param streamRenewalsMax the most renewals of one stream that are read and not answered
 * @param aheadRenewalsMax the most renewals of all streams together that are read behind an unanswered one
 */
public record LeaseLimits(
        int directKeys,
        int keyValueBytesMax,
        int boundBytesMax,
        int blockRevisions,
        int checkpointIntervalSeconds,
        int checkpointsPerScan,
        int checkpointsInFlightMax,
        int revocationsPerRound,
        int spreadFromLeases,
        int leasesPerLock,
        int keyWaitersMax,
        int expiredRenewalsMax,
        int streamRenewalsMax,
        int aheadRenewalsMax) {
    public static final LeaseLimits DEFAULT = new LeaseLimits(
            /* directKeys= */ 8,
            /* keyValueBytesMax= */ 4096,
            /* boundBytesMax= */ 128,
            /* blockRevisions= */ 256,
            /* checkpointIntervalSeconds= */ 300,
            /* checkpointsPerScan= */ 1000,
            /* checkpointsInFlightMax= */ 1000,
            /* revocationsPerRound= */ 256,
            /* spreadFromLeases= */ 1000,
            /* leasesPerLock= */ 256,
            /* keyWaitersMax= */ 10_000,
            /* expiredRenewalsMax= */ 10_000,
            /* streamRenewalsMax= */ 1024,
            /* aheadRenewalsMax= */ 8192);
}
