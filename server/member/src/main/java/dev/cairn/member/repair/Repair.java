package dev.cairn.member.repair;

import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.repair.RepairRecord.Step;
import dev.cairn.member.thread.Duty;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The side of a repair that the damaged member runs instead of starting. It asks its peers in rounds, one after the
 * other, until one has replaced it. Only then does it set its files aside, so they stay in place as long as they may be
 * the best copy. Confined to one thread, except for {@link #waitingFor}.
 */
public final class Repair implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Repair.class);
    private static final long ROUND_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REMINDER_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Carries a request to a peer. */
    public interface Transport {
        /**
         * Must not block, and must call {@code reply} once, within a time limit, on any thread.
         *
         * @param reply receives null if the peer does not respond, or does not know repairs
         */
        void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceAnswer> reply);
    }

    private final String name;
    private final List<String> configuredUrls;
    private final boolean replica;
    private final List<String> configuredPeers;
    private final RepairStorage storage;
    private final Transport transport;
    private final RepairMetrics metrics;
    private RepairRecord record;

    /** The peers that this round has yet to hear from. The first one has the request in flight. */
    private final Deque<String> round = new ArrayDeque<>();

    private @Nullable CompletableFuture<Optional<ReplaceAnswer>> inFlight;
    /** The answer of this round that says most: a WAIT before a REMOVED, because that peer may know better. */
    private @Nullable ReplaceAnswer verdict;

    private boolean postponed;
    private long postponedNanos;
    private long loggedNanos;
    private volatile String waitingFor = "asking the peers";
    private @Nullable String refusal;

    /**
     * @param configuredUrls this member's peer URLs according to its flags
     * @param configuredPeers the peer URLs of the other members according to the flags
     */
    public Repair(
            String name,
            List<String> configuredUrls,
            boolean replica,
            List<String> configuredPeers,
            RepairStorage storage,
            Transport transport,
            RepairMetrics metrics)
            throws IOException {
        this.name = name;
        this.configuredUrls = configuredUrls;
        this.replica = replica;
        this.configuredPeers = configuredPeers;
        this.storage = storage;
        this.transport = transport;
        this.metrics = metrics;
        record = storage.load();
    }

    /** Like {@link #report(String, List)}, for a member that has not seen its cluster. */
    public boolean report(String reason) throws IOException {
        return report(reason, List.of());
    }

    /**
     * Records that the member must not start with its files again.
     *
     * @param seen the members that it knows now; used if the record has none
     * @return false, and records nothing, if the member has no peers: its files are the only copy
     */
    public boolean report(String reason, List<Member> seen) throws IOException {
        RepairRecord asking = new RepairRecord(
                Step.ASKING, reason, record.identity(), record.members().isEmpty() ? seen : record.members());
        // The flags may name members that have left, so they count only if the member has never recorded its cluster.
        boolean recorded = record.identity().memberId() != 0;
        if (asking.members().size() <= 1 && (recorded || configuredPeers.isEmpty())) {
            return false;
        }
        save(asking);
        metrics.active.set(true);
        metrics.begun.increment();
        LOG.atError()
                .setMessage("repair: begun; this member will be replaced")
                .addKeyValue("reason", reason)
                .log();
        return true;
    }

    /** Whether the member must not start yet, and {@link #doWork} has work. */
    public boolean isAsking() {
        return refusal == null && (record.step() == Step.ASKING || record.step() == Step.SETTING_ASIDE);
    }

    /** Why the cluster does not take the member back; null unless the repair has ended for that reason. */
    public @Nullable String refusal() {
        return refusal;
    }

    /** What the repair waits for. Any thread. */
    public String waitingFor() {
        return waitingFor;
    }

    @Override
    public int doWork(long nowNanos) throws IOException {
        if (!isAsking()) {
            return 0;
        }
        if (record.step() == Step.SETTING_ASIDE) {
            storage.setAside();
            save(record.at(Step.JOINING));
            metrics.setAside.increment();
            LOG.info("repair: set the old files aside");
        } else if (inFlight != null) {
            if (!inFlight.isDone()) {
                return 0;
            }
            ReplaceAnswer answer = inFlight.join().orElse(null);
            inFlight = null;
            onAnswer(answer, nowNanos);
        } else if (round.isEmpty() && postponed && nowNanos - postponedNanos < ROUND_PAUSE_NANOS) {
            return 0;
        } else {
            ask(nowNanos);
        }
        return 1;
    }

    private void ask(long nowNanos) {
        FailPoint.REPAIR_BEFORE_ASK.hit();
        List<String> own = ownUrls();
        if (round.isEmpty()) {
            // All members ask in the same order, so that two of them usually meet at one peer.
            TreeSet<String> peers = new TreeSet<>(configuredPeers);
            record.members().forEach(member -> peers.addAll(member.peerUrls()));
            own.forEach(peers::remove);
            round.addAll(peers);
            verdict = null;
        }
        if (round.isEmpty()) {
            endRound(nowNanos);
            return;
        }
        CompletableFuture<Optional<ReplaceAnswer>> reply = new CompletableFuture<>();
        inFlight = reply;
        transport.ask(
                round.getFirst(),
                new ReplaceRequest(record.identity(), name, own, replica),
                answer -> reply.complete(Optional.ofNullable(answer)));
    }

    /** Those that the cluster has, which differ from the flags after a {@code member update}. */
    private List<String> ownUrls() {
        return record.members().stream()
                .filter(member -> member.id() == record.identity().memberId())
                .findFirst()
                .map(Member::peerUrls)
                .orElse(configuredUrls);
    }

    private void onAnswer(@Nullable ReplaceAnswer answer, long nowNanos) throws IOException {
        if (answer != null && answer.kind() == ReplaceAnswer.Kind.JOIN) {
            replaced(answer);
            return;
        }
        if (answer != null && answer.kind() == ReplaceAnswer.Kind.IDENTIFIED) {
            RepairRecord identified =
                    new RepairRecord(Step.ASKING, record.reason(), answer.identity(), answer.members());
            if (!identified.equals(record)) {
                save(identified);
                return;
            }
        } else if (answer != null && (verdict == null || verdict.kind() == ReplaceAnswer.Kind.REMOVED)) {
            verdict = answer;
        }
        round.removeFirst();
        if (round.isEmpty()) {
            endRound(nowNanos);
        }
    }

    private void replaced(ReplaceAnswer answer) throws IOException {
        FailPoint.REPAIR_BEFORE_SAVE_ID.hit();
        long oldId = record.identity().memberId();
        round.clear();
        // Before the record changes: after that, the directory may hold files of this repair.
        storage.deleteSetAside();
        save(new RepairRecord(Step.SETTING_ASIDE, record.reason(), answer.identity(), answer.members()));
        metrics.replaced.increment();
        LOG.atInfo()
                .setMessage("repair: the cluster has replaced this member")
                .addKeyValue("old-member-id", MemberIdentity.hex(oldId))
                .addKeyValue(
                        "local-member-id", MemberIdentity.hex(answer.identity().memberId()))
                .log();
    }

    private void endRound(long nowNanos) {
        if (verdict != null && verdict.kind() == ReplaceAnswer.Kind.REMOVED) {
            refusal = verdict.reason();
            return;
        }
        String reason = verdict != null
                ? verdict.reason()
                : "no peer that can replace a member responds; etcd and earlier releases of Cairn cannot";
        metrics.postponed.increment();
        if (!reason.equals(waitingFor) || nowNanos - loggedNanos >= REMINDER_NANOS) {
            loggedNanos = nowNanos;
            LOG.atWarn()
                    .setMessage("repair: waiting")
                    .addKeyValue("reason", reason)
                    .addKeyValue("damage", record.reason())
                    .addKeyValue("see", "docs/recovery.md#when-a-repair-waits")
                    .log();
        }
        waitingFor = reason;
        postponed = true;
        postponedNanos = nowNanos;
    }

    private void save(RepairRecord next) throws IOException {
        storage.save(next);
        record = next;
    }
}
