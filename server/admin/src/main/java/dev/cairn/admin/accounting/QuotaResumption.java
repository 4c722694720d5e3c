package dev.cairn.admin.accounting;

import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Proposer;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.accounting.PrefixQuotas;
import dev.cairn.mvcc.accounting.QuotaRules;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Activates the quotas of a restored snapshot, which are suspended at first. Once all members run Cairn, the leader
 * proposes them like new quotas. So they take effect at the same entry on every member, and never apply to an entry
 * that an etcd member has applied without them.
 *
 * <p>In the same way, this class adds margins to quotas that were set without one, and exempts Kubernetes'
 * compaction key from limits on history.
 *
 * <p>{@link #doWork} is confined to the housekeeping thread. At most one round of proposals is in flight.
 */
public final class QuotaResumption {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaResumption.class);

    /** How long a starting member keeps its clients waiting for the quotas. */
    static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final PrefixQuotas quotas;
    private final Cluster cluster;
    private final BooleanSupplier leading;
    private final LongPredicate enforces;
    private final ReadGate reads;
    private final Proposer proposer;
    private final CompletableFuture<Void> waited = new CompletableFuture<>();

    /** The number of unfinished operations in the current round: its read and its proposals. */
    private final AtomicInteger inFlight = new AtomicInteger();

    private volatile boolean awaited;
    private boolean waiting;
    private long sinceNanos;

    /** @param enforces whether a member is connected, and enforces quotas */
    public QuotaResumption(
            PrefixQuotas quotas,
            Cluster cluster,
            BooleanSupplier leading,
            LongPredicate enforces,
            ReadGate reads,
            Proposer proposer) {
        this.quotas = quotas;
        this.cluster = cluster;
        this.leading = leading;
        this.enforces = enforces;
        this.reads = reads;
        this.proposer = proposer;
    }

    /** Completes when no quota is suspended, or after five seconds. Any thread, once the member is published. */
    public CompletableFuture<Void> await() {
        if (quotas.suspended().isEmpty()) {
            waited.complete(null);
        }
        awaited = true;
        return waited;
    }

    public int doWork(long nowNanos) {
        if (!awaited) {
            return 0;
        }
        if (quotas.suspended().isEmpty()) {
            waited.complete(null);
            upgradeRules();
            return 0;
        }
        if (!waiting) {
            waiting = true;
            sinceNanos = nowNanos;
        }
        if (nowNanos - sinceNanos >= WAIT_NANOS && waited.complete(null)) {
            LOG.atWarn()
                    .setMessage("prefix quotas of a snapshot are suspended until all members respond and support them")
                    .addKeyValue("quotas", quotas.suspended().size())
                    .addKeyValue("waiting-for", missing())
                    .log();
        }
        if (leading.getAsBoolean() && beginRound()) {
            // Catch up first: an earlier leader may have activated a quota, and an operator may have changed it since.
            reads.await(Completion.of(index -> propose(), error -> inFlight.decrementAndGet()));
        }
        // Not reported as work: after a refused proposal, the thread must not try again at once.
        return 0;
    }

    private void upgradeRules() {
        if (!leading.getAsBoolean()) {
            return;
        }
        if (quotas.list().stream().anyMatch(usage -> QuotaRules.lacksMargin(usage.getQuota())) && beginRound()) {
            LOG.info("giving margins to prefix quotas that lack them");
            propose(QuotaEntry.addingMargins());
        } else if (quotas.lacksExemptions() && beginRound()) {
            LOG.info("exempting Kubernetes' compaction key from limits on history");
            propose(QuotaEntry.addingExemptions());
        }
    }

    private boolean beginRound() {
        return missing().isEmpty() && inFlight.compareAndSet(0, 1);
    }

    private List<String> missing() {
        return cluster.view().members().stream()
                .map(Member::id)
                .filter(id -> id != cluster.localId() && !enforces.test(id))
                .map(Long::toHexString)
                .toList();
    }

    private void propose() {
        List<PrefixQuota> suspended = quotas.suspended();
        LOG.atInfo()
                .setMessage("putting the prefix quotas of a snapshot in force")
                .addKeyValue("quotas", suspended.size())
                .log();
        for (PrefixQuota quota : suspended) {
            inFlight.incrementAndGet();
            propose(QuotaEntry.of(quota));
        }
        inFlight.decrementAndGet();
    }

    private void propose(InternalRaftRequest.Builder entry) {
        proposer.propose(
                entry, Completion.of(applied -> inFlight.decrementAndGet(), error -> inFlight.decrementAndGet()));
    }
}
