package dev.cairn.supervisor.join;

import dev.cairn.supervisor.files.RepairJournal;
import dev.cairn.supervisor.join.PresenceRound.Outcome;
import dev.cairn.supervisor.join.PresenceRound.Verdict;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An empty member's consent to the bootstrap of its planned cluster, which needs that of every listed member. The
 * member consents when it has seen all of them empty at once, and its backups do not have the cluster.
 *
 * <p>The consent binds: the list is on record before any peer learns of it ({@link BootstrapPlan#after}). So is the
 * list of a member that has seen a peer with data. A list that some member has never answered to can be corrected:
 * its members are still asked, but their silence is no obstacle. Confined to the thread of the {@code Supervisor}.
 */
public final class BootstrapConsent {
    /** A listing of years of backups takes many requests. */
    private static final Duration LISTING_PAUSE = Duration.ofSeconds(10);

    private final BootstrapPlan plan;
    private final RepairJournal journal;
    private final Supplier<CompletableFuture<Optional<Refusal>>> backups;

    private boolean given;
    private @Nullable CompletableFuture<Optional<Refusal>> listing;
    private Refusal objection = Obstacle.LISTING_BACKUPS.with();
    private long listingNanos;

    /** @param backups see {@link Supervisor.Host#consultBackups} */
    public BootstrapConsent(
            BootstrapPlan plan,
            RepairJournal journal,
            Supplier<CompletableFuture<Optional<Refusal>>> backups,
            long nowNanos)
            throws IOException {
        this.plan = plan;
        this.journal = journal;
        this.backups = backups;
        listingNanos = nowNanos;
        recordList(false);
    }

    /** What the member tells its peers. */
    public Presence presence() {
        return Presence.empty(plan, given);
    }

    /** Consents if this round allows it. Returns its outcome, or a reason to wait in place of a bootstrap. */
    public Outcome review(Outcome outcome, long nowNanos) throws IOException {
        Obstacle obstacle = outcome.refusal().obstacle();
        if (outcome.peerRuns() || obstacle == Obstacle.PEER_HAS_DATA) {
            recordList(true);
        } else if (!given && (outcome.verdict() == Verdict.BOOTSTRAP || obstacle == Obstacle.PEER_IS_UNDECIDED)) {
            if (!hasNoBackups(nowNanos)) {
                return new Outcome(Verdict.WAIT, RepairRecord.NONE.identity(), List.of(), objection, false);
            }
            recordList(true);
            given = true;
            return outcome;
        }
        // The result of a listing is out of date when the peers are all empty again.
        listing = null;
        return outcome;
    }

    private boolean hasNoBackups(long nowNanos) {
        if (listing == null && nowNanos - listingNanos >= 0) {
            listing = backups.get();
        }
        if (listing == null || !listing.isDone()) {
            return false;
        }
        Optional<Refusal> found = listing.join();
        listing = null;
        listingNanos = nowNanos + LISTING_PAUSE.toNanos();
        objection = found.orElse(objection);
        return found.isEmpty();
    }

    private void recordList(boolean binds) throws IOException {
        RepairRecord before = journal.record();
        RepairRecord after = new RepairRecord(
                before.step(), before.reason(), before.identity(), plan.union(before.members(), binds));
        if (!after.equals(before)) {
            journal.save(after);
        }
    }
}
