package dev.cairn.member.corruption;

import dev.cairn.member.api.DamagedMemberException;
import dev.cairn.member.api.Runbook;
import dev.cairn.member.membership.Member;
import dev.cairn.member.thread.Duty;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a member that repairs itself find out that its hash differs from the majority's. Each member judges only itself:
 * the CORRUPT alarm may name no member, and a leader that differs blames a follower. The comparisons block and run on
 * one thread; the duties run on another.
 *
 * <p>The majority is a quorum of the voters that report one hash. Learners do not count, because they may have copied
 * the store of a leader that differs.
 */
public final class MajorityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(MajorityCheck.class);
    private static final Duration POLL = Duration.ofSeconds(1);

    private final LocalHashes localHashes;
    private final PeerHashes peers;
    private final Supplier<List<Member>> voters;
    private final BooleanSupplier alarmed;

    /** How this member differs; null unless it does. */
    private volatile @Nullable String difference;

    private volatile long comparedCompaction;

    /** Whether the active alarm has led to a comparison. Confined to the thread of the duties. */
    private boolean alarmSeen;

    /** Whether a majority has confirmed this member's hash since the alarm was raised. */
    private volatile boolean confirmed;

    /** @param alarmed whether any CORRUPT alarm is active */
    public MajorityCheck(
            LocalHashes localHashes, PeerHashes peers, Supplier<List<Member>> voters, BooleanSupplier alarmed) {
        this.localHashes = localHashes;
        this.peers = peers;
        this.voters = voters;
        this.alarmed = alarmed;
    }

    /**
     * The duties that start the comparisons on the executor. One of them fails with {@link DamagedMemberException} once
     * this member differs and may stop.
     *
     * @param interval between two comparisons of stored hashes, and between two attempts during an alarm
     */
    public List<Duty> duties(Duration interval, BooleanSupplier mayStop, Executor executor, long nowNanos) {
        return List.of(
                new CorruptionDuty(POLL, this::isNewAlarm, this::compareStores, executor, nowNanos),
                new CorruptionDuty(interval, () -> alarmSeen && !confirmed, this::compareStores, executor, nowNanos),
                new CorruptionDuty(interval, this::hasNewCompaction, this::compareCompaction, executor, nowNanos),
                now -> {
                    String found = difference;
                    if (found != null && mayStop.getAsBoolean()) {
                        throw new DamagedMemberException(found);
                    }
                    return 0;
                });
    }

    private boolean isNewAlarm() {
        boolean before = alarmSeen;
        alarmSeen = alarmed.getAsBoolean();
        if (!alarmSeen) {
            confirmed = false;
        }
        return alarmSeen && !before;
    }

    /** Reads the whole store of every member. During the alarm there are no writes, so the revisions stand still. */
    private void compareStores() throws CorruptionCheck.CheckException {
        try {
            HashKv local = localHashes.at(0);
            List<PeerHashes.Response> answers = peers.at(local.hashRevision());
            confirmed = isOutvoted(local, answers) || isQuorum(1 + count(answers, local));
        } catch (KvException e) {
            throw new CorruptionCheck.CheckException(String.valueOf(e.getMessage()), e);
        }
    }

    private boolean hasNewCompaction() {
        return newestCompaction()
                .filter(hash -> hash.hashRevision() > comparedCompaction)
                .isPresent();
    }

    /** Cheap, because members keep the hashes that their compactions compute. */
    private void compareCompaction() {
        newestCompaction().ifPresent(local -> {
            comparedCompaction = local.hashRevision();
            isOutvoted(local, peers.at(local.hashRevision()));
        });
    }

    private Optional<HashKv> newestCompaction() {
        return localHashes.compareCompactionHashes().stream().max(Comparator.comparingLong(HashKv::hashRevision));
    }

    /** Whether the majority has another hash for the same revisions. If so, the member stops as soon as it may. */
    public boolean isOutvoted(HashKv local, List<PeerHashes.Response> answers) {
        long behind = ofVoters(answers)
                .filter(answer -> answer.failure() == PeerHashes.Failure.FUTURE_REVISION)
                .count();
        if (!isQuorum(behind)) {
            return differs(local, answers);
        }
        // This member may have revisions that the others have never written, so compare at their newest one.
        List<PeerHashes.Response> newest = peers.at(0);
        Optional<HashKv> theirs = majority(newest);
        try {
            return theirs.isPresent() && differs(localHashes.at(theirs.get().hashRevision()), newest);
        } catch (KvException e) {
            // The stores have moved on meanwhile. The next comparison decides.
            return false;
        }
    }

    private boolean differs(HashKv local, List<PeerHashes.Response> answers) {
        Optional<HashKv> other =
                majority(answers).filter(hash -> isComparable(hash, local) && hash.hash() != local.hash());
        other.ifPresent(hash -> {
            difference = "the hash at revision " + local.hashRevision() + " is "
                    + Integer.toUnsignedString(local.hash()) + ", but the majority has "
                    + Integer.toUnsignedString(hash.hash());
            LOG.atError()
                    .setMessage("the store differs from the majority's")
                    .addKeyValue("error", difference)
                    .addKeyValue("runbook", Runbook.CORRUPT.link())
                    .log();
        });
        return other.isPresent();
    }

    private Optional<HashKv> majority(List<PeerHashes.Response> answers) {
        return answers.stream()
                .map(PeerHashes.Response::hash)
                .filter(Objects::nonNull)
                .filter(hash -> isQuorum(count(answers, hash)))
                .findFirst();
    }

    /** The number of other voters that report this hash. */
    private long count(List<PeerHashes.Response> answers, HashKv hash) {
        return ofVoters(answers)
                .map(PeerHashes.Response::hash)
                .filter(other -> other != null && isComparable(other, hash) && other.hash() == hash.hash())
                .count();
    }

    private Stream<PeerHashes.Response> ofVoters(List<PeerHashes.Response> answers) {
        List<Long> ids = voters.get().stream().map(Member::id).toList();
        return answers.stream().filter(answer -> ids.contains(answer.memberId()));
    }

    private boolean isQuorum(long members) {
        return members > voters.get().size() / 2;
    }

    private static boolean isComparable(HashKv one, HashKv other) {
        return one.hashRevision() == other.hashRevision() && one.compactRevision() == other.compactRevision();
    }
}
