package dev.cairn.member.history;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.auth.GrantRule;
import dev.cairn.member.loop.RequestIds;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.Runbook;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.thread.NanoClock;
import dev.cairn.proto.historypb.Comparison;
import dev.cairn.proto.historypb.HistoryReport;
import dev.cairn.raft.LostLogException;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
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
 * Compares the reports of the peers with this member's history, and decides which Raft messages may pass. Thread-safe;
 * never blocks.
 *
 * <pre>
 * what is proved                                                         what this member does
 * it differs from a peer                                                 exchanges no messages with that peer
 * it differs from a quorum of voters, which agree with each other        exits as Diverged or Forked
 * a leader that sends no reports has other entries than it has applied   exits as Forked
 * a voter has seen it apply entries that it now lacks                    exits as LostLog
 * a candidate lacks entries that a voter knows to be committed           gives that candidate no vote
 * </pre>
 *
 * <p>Without such a quorum nobody exits, because nothing shows which side is right. Neither side can commit then.
 *
 * <p>The last row changes nothing in a healthy cluster, where such a candidate cannot win. But if all volumes come from
 * copies of slightly different ages, it lets the newest copy lead, where two older ones would begin another history.
 * For the same reason a restarted member waits briefly for the other voters; see {@link HistoryDuty}.
 */
public final class HistoryGuard {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryGuard.class);

    /** See {@code ContentHash}. */
    private static final int FORMAT = 1;

    /** Bounds a report, which must fit into an HTTP header. Voters are compared even beyond this number. */
    private static final int PEERS_MAX = 64;

    /** A running peer reports at least once a second. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final AppliedHistory own;
    private final Cluster cluster;
    private final long lastIndexAtStart;
    private final NanoClock clock;
    private final Runnable wake;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Long, PeerHistory> peers = new TreeMap<>();

    /** The forks that only other members have seen, by the member that has forked. */
    @GuardedBy("lock")
    private final Map<Long, Comparison> reportedForks = new TreeMap<>();

    /** No entry that this member knows to be committed was committed in a later term. Confined to the Raft loop. */
    private long leaderTerm;

    // Written under the lock, and read for each message without it.
    private volatile Set<Long> differing = Set.of();
    private volatile @Nullable Exception verdict;

    private volatile boolean withholdsVotes;

    /**
     * @param lastIndexAtStart the end of the log in the files
     * @param termAtStart the term in the files
     * @param wake wakes the thread of the {@link HistoryDuty}
     */
    public HistoryGuard(
            AppliedHistory own,
            Cluster cluster,
            long lastIndexAtStart,
            long termAtStart,
            NanoClock clock,
            Runnable wake) {
        this.own = own;
        this.cluster = cluster;
        this.lastIndexAtStart = lastIndexAtStart;
        leaderTerm = termAtStart;
        this.clock = clock;
        this.wake = wake;
    }

    /** The history that the apply loop writes. */
    public AppliedHistory own() {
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
                PeerHistory peer = peers.computeIfAbsent(id, key -> new PeerHistory(cluster.localId(), report));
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
        List<PeerHistory> others =
                peers.values().stream().filter(PeerHistory::differs).toList();
        List<PeerHistory> found =
                others.stream().filter(peer -> !differing.contains(peer.id())).toList();
        differing = others.stream().map(PeerHistory::id).collect(Collectors.toUnmodifiableSet());
        found.forEach(this::log);
        Exception before = verdict;
        if (before == null) {
            Exception diverged = divergence();
            verdict = diverged != null ? diverged : lostLog();
        }
        if (!found.isEmpty() || (before == null && verdict != null)) {
            wake.run();
        }
    }

    private void log(PeerHistory peer) {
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

    @GuardedBy("lock")
    private @Nullable StopException divergence() {
        List<PeerHistory> against = voters().filter(PeerHistory::differs).toList();
        // An agreement from before this index says nothing: all members may have gone their own ways there.
        long index =
                against.stream().mapToLong(PeerHistory::differenceIndex).min().orElse(0);
        for (PeerHistory one : against) {
            List<PeerHistory> side = against.stream()
                    .filter(other -> other.id() == one.id() || one.agreesWith(other, index))
                    .toList();
            if (side.size() >= quorum()) {
                return Divergence.fromMajority(cluster.localId(), own.position(), side);
            }
        }
        return null;
    }

    /** A member applies only entries that are durable in its log. After a fork, indexes say nothing about that. */
    @GuardedBy("lock")
    private @Nullable LostLogException lostLog() {
        long held = Math.max(lastIndexAtStart, own.position().getIndex());
        return voters().filter(peer ->
                        !peer.isForked() && peer.viewOf(cluster.localId()).getSeenIndex() > held)
                .findFirst()
                .map(peer -> new LostLogException("member " + MemberIdentity.hex(cluster.localId())
                        + " has stopped: its log ends at index " + held + ", but member "
                        + MemberIdentity.hex(peer.id()) + " has seen it apply index "
                        + peer.viewOf(cluster.localId()).getSeenIndex()
                        + ". Its data directory is an older copy, or its disk has lost writes. To put back the"
                        + " volumes of all members, stop all of them first. If most voters stop like this, see "
                        + Runbook.DIFFERENT_DATA.link()))
                .orElse(null);
    }

    /** Includes members that this one does not know, because its membership may be as old as its data. */
    @GuardedBy("lock")
    private Stream<PeerHistory> voters() {
        Cluster.View view = cluster.view();
        return peers.values().stream()
                .filter(peer -> view.knows(peer.id()) ? isKnownVoter(peer.id()) : peer.claimsToVote());
    }

    private boolean isKnownVoter(long id) {
        Member member = cluster.view().member(id);
        return member != null && !member.learner();
    }

    private int quorum() {
        return cluster.view().voters().size() / 2 + 1;
    }

    private boolean isSilent(PeerHistory peer) {
        return clock.nanos() - peer.heardNanos() > SILENCE_NANOS;
    }

    boolean mustStop() {
        return verdict != null;
    }

    /** Why the member {@link #mustStop}, with what the members hold now. */
    Exception failure() {
        synchronized (lock) {
            return Objects.requireNonNullElse(divergence(), verdict);
        }
    }

    /** The peers with which no messages are exchanged. */
    Set<Long> differing() {
        return differing;
    }

    /**
     * Whether a member that has caught up may begin to serve. A quorum must have confirmed its state, unless too few
     * voters send reports, as beside etcd.
     *
     * @param waitsForReports whether to wait for voters that send reports and have not been compared yet
     */
    boolean mayServe(boolean waitsForReports) {
        synchronized (lock) {
            long same = voters().filter(PeerHistory::matches).count() + (isKnownVoter(cluster.localId()) ? 1 : 0);
            boolean isOpen = voters().anyMatch(peer -> peer.differs() || (waitsForReports && !peer.matches()));
            return verdict == null && (same >= quorum() || !isOpen);
        }
    }

    /** Whether any voter sends reports, which etcd does not. */
    public boolean hasReportingVoter() {
        synchronized (lock) {
            return voters().findAny().isPresent();
        }
    }

    /** The peers that have sent a report, and those whose fork another member has seen. */
    public List<PeerState> peers() {
        synchronized (lock) {
            Stream<PeerState> reported = reportedForks.values().stream()
                    .map(fork -> new PeerState(
                            fork.getMember(), fork.getPosition(), false, fork.getForkIndex(), true, false));
            return Stream.concat(peers.values().stream().map(PeerHistory::state), reported)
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
            return !peers.values().stream().allMatch(PeerHistory::marksGrants);
        }
    }

    /** While this is set, the member helps to elect nobody, itself included. */
    void withholdVotes(boolean withholds) {
        withholdsVotes = withholds;
    }

    /** This member leads the term. A sole voter commits entries without any message that shows it. Raft loop only. */
    public void leads(long term) {
        leaderTerm = Math.max(leaderTerm, term);
    }

    /** What Raft may see of a received message; null if nothing. Raft loop only. */
    public @Nullable Message incoming(Message message) {
        if (message.type() == MessageType.APP && message.term() >= leaderTerm) {
            checkLeader(message);
        }
        return filter(message, message.from());
    }

    /** Raft skips entries that are committed here. But a current leader has all of them, unless its data went back. */
    private void checkLeader(Message append) {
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

    /** What a peer may see of a message; null if nothing. Raft loop only. */
    public @Nullable Message outgoing(Message message) {
        return filter(message, message.to());
    }

    private @Nullable Message filter(Message message, long peer) {
        Set<Long> ignored = differing;
        if (verdict != null || (!ignored.isEmpty() && ignored.contains(peer))) {
            return null;
        }
        if (message.type() == MessageType.APP
                || message.type() == MessageType.HEARTBEAT
                || message.type() == MessageType.SNAP) {
            leaderTerm = Math.max(leaderTerm, message.term());
        }
        boolean asksForVote = message.type() == MessageType.VOTE || message.type() == MessageType.PRE_VOTE;
        // The request still carries its term, and Raft refuses it like that of any candidate with an outdated log.
        return asksForVote && (withholdsVotes || lacksCommittedEntries(message))
                ? message.toBuilder().log(0, 0).build()
                : message;
    }

    /** That voter would beat the candidate by Raft's own rule, so some voter can always win. */
    private boolean lacksCommittedEntries(Message request) {
        synchronized (lock) {
            return peers.values().stream()
                    .filter(peer -> isKnownVoter(peer.id()) && !peer.differs() && !isSilent(peer))
                    .anyMatch(peer -> peer.isAheadOf(request.logTerm(), request.index()));
        }
    }
}
