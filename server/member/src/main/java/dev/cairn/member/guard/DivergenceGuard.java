package dev.cairn.member.guard;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.auth.GrantRule;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.loop.RequestIds;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.proto.historypb.Comparison;
import dev.cairn.proto.historypb.HistoryReport;
import dev.cairn.raft.LostLogException;
import dev.cairn.raft.message.Message;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the reports of the peers with what this member has applied. It exchanges no messages with a peer that
 * differs. It must stop if the {@link Witnesses} prove it wrong, or if a leader that sends no reports has other
 * entries. Thread-safe; never blocks.
 */
public final class DivergenceGuard {
    private static final Logger LOG = LoggerFactory.getLogger(DivergenceGuard.class);

    /** See {@code ContentHash}. */
    private static final int FORMAT = 1;

    /** Bounds a report, which must fit into an HTTP header. Voters are compared even beyond this number. */
    private static final int PEERS_MAX = 64;

    /** A running peer reports at least once a second. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final AppliedStates own;
    private final Cluster cluster;
    private final long lastIndexAtStart;
    private final NanoClock clock;
    private final Runnable wake;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Long, PeerComparison> peers = new TreeMap<>();

    /** The forks that only other members have seen, by the member that has forked. */
    @GuardedBy("lock")
    private final Map<Long, Comparison> reportedForks = new TreeMap<>();

    // Written under the lock, and read for each message without it.
    private volatile Set<Long> differing = Set.of();
    private volatile @Nullable Exception verdict;

    /**
     * @param lastIndexAtStart the end of the log in the files
     * @param wake wakes the thread of the {@link ReportDuty}
     */
    public DivergenceGuard(AppliedStates own, Cluster cluster, long lastIndexAtStart, NanoClock clock, Runnable wake) {

        this.own = own;
        this.cluster = cluster;
        this.lastIndexAtStart = lastIndexAtStart;

        this.clock = clock;
        this.wake = wake;
    }

    /** The states that the apply loop records. */
    public AppliedStates own() {
        return own;
    }

    /** This member's current report. */
    public ByteString report() {
        Member self = cluster.view().member(cluster.localId());
        HistoryReport.Builder report = HistoryReport.newBuilder()
                .setFormat(FORMAT)
                .setMarksGrants(true)
                .setMember(cluster.localId())
                .setVoter(self != null && !self.learner())
                .setPosition(own.position())
                .setLineage(own.lineage())
                .setOutdated(verdict instanceof LostLogException);
        synchronized (lock) {
            peers.values().forEach(peer -> report.addComparisons(peer.summary()));
            report.addAllComparisons(reportedForks.values());
        }
        return report.build().toByteString();
    }

    /** Takes a peer's {@link #report}. Call it before delivering the messages that the peer has sent after it. */
    public void receive(ByteString encoded) {
        HistoryReport report;
        try {
            report = HistoryReport.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            LOG.debug("ignored a malformed history report", e);
            return;
        }
        long id = report.getMember();
        if (report.getFormat() != FORMAT
                || id == cluster.localId()
                || cluster.view().removed().contains(id)) {
            return;
        }
        synchronized (lock) {
            if (peers.size() < PEERS_MAX || peers.containsKey(id) || isKnownVoter(id)) {
                PeerComparison peer = peers.computeIfAbsent(id, key -> new PeerComparison(cluster.localId(), report));
                peer.take(report, own, clock.nanos());
                reportedForks.remove(id);
                if (peer.matches()) {
                    report.getComparisonsList().forEach(this::adoptFork);
                }
                decide();
            }
        }
    }

    /** A member that has stopped sends no more reports, but it may still have the only copy of writes. */
    @GuardedBy("lock")
    private void adoptFork(Comparison seen) {
        long id = seen.getMember();
        if (seen.getForkIndex() != 0
                && id != cluster.localId()
                && !peers.containsKey(id)
                && cluster.view().member(id) != null) {
            reportedForks.put(
                    id,
                    Comparison.newBuilder()
                            .setMember(id)
                            .setForkIndex(seen.getForkIndex())
                            .setPosition(seen.getPosition())
                            .build());
        }
    }

    /** Compares again, because this member may have reached the index of a report, and forgets former members. */
    void refresh() {
        Cluster.View view = cluster.view();
        synchronized (lock) {
            peers.values()
                    .removeIf(peer ->
                            view.removed().contains(peer.id()) || (view.member(peer.id()) == null && isSilent(peer)));
            reportedForks.keySet().removeIf(id -> view.member(id) == null);
            peers.values().forEach(peer -> peer.compare(own));
            decide();
        }
    }

    @GuardedBy("lock")
    private void decide() {
        List<PeerComparison> others =
                peers.values().stream().filter(PeerComparison::differs).toList();
        List<PeerComparison> found =
                others.stream().filter(peer -> !differing.contains(peer.id())).toList();
        differing = others.stream().map(PeerComparison::id).collect(Collectors.toUnmodifiableSet());
        found.forEach(this::log);
        Exception before = verdict;
        if (before == null) {
            Witnesses witnesses = witnesses();
            Exception diverged = witnesses.divergence();
            verdict = diverged != null ? diverged : witnesses.lostLog(lastIndexAtStart);
        }
        if (!found.isEmpty() || (before == null && verdict != null)) {
            wake.run();
        }
    }

    private void log(PeerComparison peer) {
        LOG.atError()
                .setMessage("ignoring a member whose data differs; see " + Runbook.DIFFERENT_DATA.link())
                .addKeyValue("remote-peer-id", MemberIdentity.hex(peer.id()))
                .addKeyValue("differs-at-index", peer.differenceIndex())
                .addKeyValue("differs-in", StatePart.describe(peer.differingParts()))
                .addKeyValue("different-entries", peer.isForked())
                .addKeyValue("remote-peer-has", Divergence.describe(peer.position()))
                .addKeyValue("local-member-has", Divergence.describe(own.position()))
                .log();
    }

    /** Includes voters that this member does not know, because its membership may be as old as its data. */
    @GuardedBy("lock")
    private Witnesses witnesses() {
        Cluster.View view = cluster.view();
        List<PeerComparison> voters = peers.values().stream()
                .filter(peer -> view.knows(peer.id()) ? isKnownVoter(peer.id()) : peer.claimsToVote())
                .toList();
        return new Witnesses(
                cluster.localId(), own.position(), voters, view.voters().size() / 2 + 1);
    }

    private boolean isKnownVoter(long id) {
        Member member = cluster.view().member(id);
        return member != null && !member.learner();
    }

    private boolean isSilent(PeerComparison peer) {
        return clock.nanos() - peer.heardNanos() > SILENCE_NANOS;
    }

    boolean mustStop() {
        return verdict != null;
    }

    /** Why the member {@link #mustStop}, with what the members hold now. */
    Exception failure() {
        synchronized (lock) {
            return Objects.requireNonNullElse(witnesses().divergence(), verdict);
        }
    }

    /** The peers with which no messages are exchanged. */
    Set<Long> differing() {
        return differing;
    }

    /** Whether a member that has caught up may begin to serve; see {@link Witnesses#confirm}. */
    boolean mayServe(boolean waitsForReports) {
        synchronized (lock) {
            return verdict == null && witnesses().confirm(isKnownVoter(cluster.localId()), waitsForReports);
        }
    }

    /** Whether any voter sends reports, which etcd does not. */
    public boolean hasReportingVoter() {
        synchronized (lock) {
            return !witnesses().voters().isEmpty();
        }
    }

    /** The peers that have sent a report, and those whose fork another member has seen. */
    public List<PeerState> peers() {
        synchronized (lock) {
            Stream<PeerState> reported = reportedForks.values().stream()
                    .map(fork -> new PeerState(
                            fork.getMember(), fork.getPosition(), false, fork.getForkIndex(), true, false));
            return Stream.concat(peers.values().stream().map(PeerComparison::state), reported)
                    .toList();
        }
    }

    /**
     * The rule for a grant that names none. It is etcd's, unless an earlier build has proposed the grant during a
     * rolling upgrade: that applies every grant by its own rule. Apply loop only.
     */
    public GrantRule ruleOfUnmarkedGrant(long requestId, long index) {
        synchronized (lock) {
            if (peers.values().stream()
                    .allMatch(peer -> peer.marksGrants() || !RequestIds.isOf(requestId, peer.id()))) {
                return GrantRule.ETCD;
            }
        }
        own.doubtGrant(index);
        return GrantRule.REPLACING;
    }

    public boolean hasPeerOfEarlierBuild() {
        synchronized (lock) {
            return !peers.values().stream().allMatch(PeerComparison::marksGrants);
        }
    }

    /** Raft skips entries that are committed here. But a current leader has all of them, unless its data went back. */
    void checkLeader(Message append) {
        long index = own.forkIndex(append);
        if (index == 0) {
            return;
        }
        synchronized (lock) {
            if (verdict == null && !peers.containsKey(append.from())) {
                verdict = Divergence.fromLeader(cluster.localId(), own.position(), append.from(), index);
                wake.run();
            }
        }
    }

    /** Whether messages from and to the peer are dropped. Takes no lock. */
    boolean excludes(long peer) {
        Set<Long> ignored = differing;
        return verdict != null || (!ignored.isEmpty() && ignored.contains(peer));
    }

    /** Whether a running voter knows of committed entries beyond a log that ends here. */
    boolean hasVoterAheadOf(long term, long index) {
        synchronized (lock) {
            return peers.values().stream()
                    .filter(peer -> isKnownVoter(peer.id()) && !peer.differs() && !isSilent(peer))
                    .anyMatch(peer -> peer.isAheadOf(term, index));
        }
    }
}
