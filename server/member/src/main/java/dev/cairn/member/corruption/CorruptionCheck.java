package dev.cairn.member.corruption;

import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.EtcdErrors;
import dev.cairn.member.request.ReadGate;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Compares this member's data with that of its peers, by etcd's rules. Used by one thread at a time. Every check blocks
 * while it reads the store and waits for peers.
 */
public final class CorruptionCheck {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptionCheck.class);

    /** The member ID in the alarm when the corrupt member cannot be identified. */
    private static final long ANY_MEMBER = 0;

    private final long memberId;
    private final Duration requestLimit;
    private final LocalHashes localHashes;
    private final PeerHashes peers;
    private final ReadGate reads;
    private final LongConsumer raiseCorrupt;
    private long revisionChecked;

    /** A check could not be completed, or the initial check found a difference. */
    public static final class CheckException extends Exception {
        CheckException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * @param requestLimit how long one request of a check may take
     * @param raiseCorrupt proposes the CORRUPT alarm for the member with this ID
     */
    public CorruptionCheck(
            long memberId,
            Duration requestLimit,
            LocalHashes localHashes,
            PeerHashes peers,
            ReadGate reads,
            LongConsumer raiseCorrupt) {
        this.memberId = memberId;
        this.requestLimit = requestLimit;
        this.localHashes = localHashes;
        this.peers = peers;
        this.reads = reads;
        this.raiseCorrupt = raiseCorrupt;
    }

    /**
     * Checks the data of a restarted member before it serves clients. Peers that cannot answer, or that are compacted
     * to another revision, are ignored.
     *
     * @throws CheckException when the data differs from a peer's, or when this member's hash cannot be computed
     */
    public void initial() throws CheckException {
        LOG.atInfo()
                .setMessage("starting initial corruption check")
                .addKeyValue("local-member-id", MemberIdentity.hex(memberId))
                .addKeyValue("timeout", requestLimit)
                .log();
        HashKv local;
        try {
            local = localHashes.at(0);
        } catch (KvException e) {
            throw new CheckException(MemberIdentity.hex(memberId) + " failed to fetch hash (" + text(e) + ")", e);
        }
        boolean differs = false;
        List<PeerHashes.Response> answers = peers.at(local.hashRevision());
        for (PeerHashes.Response peer : answers) {
            HashKv remote = peer.hash();
            if (remote == null) {
                warnOfFailure(local, peer);
            } else if (remote.hash() != local.hash()) {
                boolean comparable = remote.compactRevision() == local.compactRevision();
                differs |= comparable;
                describe(LOG.atWarn(), local, peer)
                        .setMessage(
                                comparable
                                        ? "found different hash values from remote peer"
                                        : "found different compact revision values from remote peer")
                        .addKeyValue("remote-peer-revision", remote.currentRevision())
                        .addKeyValue("remote-peer-compact-revision", remote.compactRevision())
                        .addKeyValue("remote-peer-hash", unsigned(remote.hash()))
                        .log();
            }
        }
        if (differs) {
            throw new CheckException(MemberIdentity.hex(memberId) + " found data inconsistency with peers", null);
        }
        LOG.atInfo()
                .setMessage("initial corruption checking passed; no corruption")
                .addKeyValue("local-member-id", MemberIdentity.hex(memberId))
                .log();
    }

    private void warnOfFailure(HashKv local, PeerHashes.Response peer) {
        String message = switch (peer.failure() == null ? PeerHashes.Failure.UNREACHABLE : peer.failure()) {
            case FUTURE_REVISION -> "cannot fetch hash from slow remote peer";
            case COMPACTED -> "cannot fetch hash from remote peer; local member is behind";
            case CLUSTER_ID_MISMATCH -> "cluster ID mismatch";
            case UNREACHABLE -> null;
        };
        if (message != null) {
            describe(LOG.atWarn(), local, peer).setMessage(message).log();
        }
    }

    private LoggingEventBuilder describe(LoggingEventBuilder line, HashKv local, PeerHashes.Response peer) {
        return line.addKeyValue("local-member-id", MemberIdentity.hex(memberId))
                .addKeyValue("local-member-revision", local.hashRevision())
                .addKeyValue("local-member-compact-revision", local.compactRevision())
                .addKeyValue("local-member-hash", unsigned(local.hash()))
                .addKeyValue("remote-peer-id", MemberIdentity.hex(peer.memberId()))
                .addKeyValue("remote-peer-endpoints", peer.endpoints());
    }

    /**
     * The leader's periodic check. The leader has the newest state, so another member is corrupt if it has a higher
     * revision, a higher compacted revision, or another hash at the same compacted revision. The alarm names only the
     * first corrupt member found, because one alarm is enough to stop the cluster.
     *
     * @throws CheckException when the check could not be completed
     */
    public void periodic() throws CheckException {
        HashKv before = ownNow();
        List<PeerHashes.Response> answers = peers.at(before.hashRevision());
        awaitReadable();
        // After the linearizable read, the leader has applied everything that the peers' responses may include.
        HashKv after = ownNow();
        boolean alarmed = false;
        if (after.hash() != before.hash()
                && after.hashRevision() == before.hashRevision()
                && after.compactRevision() == before.compactRevision()) {
            LOG.atWarn()
                    .setMessage("found hash mismatch")
                    .addKeyValue("revision-1", before.hashRevision())
                    .addKeyValue("compact-revision-1", before.compactRevision())
                    .addKeyValue("hash-1", unsigned(before.hash()))
                    .addKeyValue("revision-2", after.hashRevision())
                    .addKeyValue("compact-revision-2", after.compactRevision())
                    .addKeyValue("hash-2", unsigned(after.hash()))
                    .log();
            alarmed = true;
            raiseCorrupt.accept(memberId);
        }
        int checked = 0;
        for (PeerHashes.Response peer : answers) {
            HashKv remote = peer.hash();
            if (remote == null) {
                continue;
            }
            checked++;
            if (isWrong(peer.memberId(), remote, before, after) && !alarmed) {
                alarmed = true;
                raiseCorrupt.accept(peer.memberId());
            }
        }
        LOG.atInfo()
                .setMessage("finished peer corruption check")
                .addKeyValue("number-of-peers-checked", checked)
                .log();
    }

    /**
     * A replica's periodic check, which raises no alarm. Returns whether a majority of the voters agree on another hash
     * than this member's.
     *
     * @throws CheckException when this member's hash cannot be computed
     */
    public boolean differsFromMajority(int voters) throws CheckException {
        HashKv local = ownNow();
        Map<Integer, Integer> votersByHash = new LinkedHashMap<>();
        for (PeerHashes.Response peer : peers.at(local.hashRevision())) {
            HashKv remote = peer.hash();
            if (remote != null
                    && remote.compactRevision() == local.compactRevision()
                    && remote.hash() != local.hash()) {
                votersByHash.merge(remote.hash(), 1, Integer::sum);
            }
        }
        return votersByHash.values().stream().anyMatch(count -> count > voters / 2);
    }

    private static boolean isWrong(long peerId, HashKv remote, HashKv before, HashKv after) {
        boolean wrong = false;
        if (remote.currentRevision() > after.currentRevision()) {
            LOG.atWarn()
                    .setMessage("revision from follower must be less than or equal to leader's")
                    .addKeyValue("leader-revision", after.currentRevision())
                    .addKeyValue("follower-revision", remote.currentRevision())
                    .addKeyValue("follower-peer-id", MemberIdentity.hex(peerId))
                    .log();
            wrong = true;
        }
        if (remote.compactRevision() > after.compactRevision()) {
            LOG.atWarn()
                    .setMessage("compact revision from follower must be less than or equal to leader's")
                    .addKeyValue("leader-compact-revision", after.compactRevision())
                    .addKeyValue("follower-compact-revision", remote.compactRevision())
                    .addKeyValue("follower-peer-id", MemberIdentity.hex(peerId))
                    .log();
            wrong = true;
        }
        if (remote.compactRevision() == before.compactRevision() && remote.hash() != before.hash()) {
            LOG.atWarn()
                    .setMessage("same compact revision then hashes must match")
                    .addKeyValue("leader-compact-revision", after.compactRevision())
                    .addKeyValue("leader-hash", unsigned(before.hash()))
                    .addKeyValue("follower-compact-revision", remote.compactRevision())
                    .addKeyValue("follower-hash", unsigned(remote.hash()))
                    .addKeyValue("follower-peer-id", MemberIdentity.hex(peerId))
                    .log();
            wrong = true;
        }
        return wrong;
    }

    /**
     * The leader's periodic check of stored hashes. It compares the hashes that the members have stored for the same
     * compactions, newest first, until it has compared one with all peers or has raised an alarm. The majority is taken
     * to be right. Without a majority, the alarm names no member.
     */
    public void compareCompactionHashes() {
        LOG.atInfo()
                .setMessage("starting compact hash check")
                .addKeyValue("local-member-id", MemberIdentity.hex(memberId))
                .addKeyValue("timeout", requestLimit)
                .log();
        List<HashKv> unchecked = new ArrayList<>(localHashes.compareCompactionHashes());
        unchecked.removeIf(hash -> hash.hashRevision() <= revisionChecked);
        unchecked.sort(Comparator.comparingLong(HashKv::hashRevision).reversed());
        int checked = 0;
        boolean done = false;
        while (!done && checked < unchecked.size()) {
            HashKv local = unchecked.get(checked);
            checked++;
            List<PeerHashes.Response> answers = peers.at(local.hashRevision());
            done = !answers.isEmpty() && compare(local, answers);
        }
        LOG.atInfo()
                .setMessage("finished compaction hash check")
                .addKeyValue("number-of-hashes-checked", checked)
                .log();
    }

    /** @return whether older compactions need not be checked */
    private boolean compare(HashKv local, List<PeerHashes.Response> answers) {
        Map<Integer, List<Long>> membersByHash = new LinkedHashMap<>();
        membersByHash.computeIfAbsent(local.hash(), hash -> new ArrayList<>()).add(memberId);
        int checked = 0;
        for (PeerHashes.Response peer : answers) {
            HashKv remote = peer.hash();
            String reason = null;
            if (remote == null) {
                reason = "no response";
            } else if (remote.compactRevision() != local.compactRevision()) {
                reason = "the peer's CompactRevision " + remote.compactRevision()
                        + " doesn't match leader's CompactRevision " + local.compactRevision();
            }
            if (remote == null || reason != null) {
                LOG.atWarn()
                        .setMessage("Skipped peer's hash")
                        .addKeyValue("number-of-peers", answers.size())
                        .addKeyValue("leader-id", MemberIdentity.hex(memberId))
                        .addKeyValue("peer-id", MemberIdentity.hex(peer.memberId()))
                        .addKeyValue("reason", reason)
                        .log();
                continue;
            }
            checked++;
            membersByHash
                    .computeIfAbsent(remote.hash(), hash -> new ArrayList<>())
                    .add(peer.memberId());
        }
        if (membersByHash.size() == 1) {
            return isComplete(local, checked, answers.size());
        }
        raiseAlarms(local, membersByHash, (answers.size() + 1) / 2 + 1);
        return true;
    }

    private boolean isComplete(HashKv local, int checked, int peerCount) {
        if (checked == peerCount) {
            LOG.atInfo()
                    .setMessage("successfully checked hash on whole cluster")
                    .addKeyValue("number-of-peers-checked", checked)
                    .addKeyValue("revision", local.hashRevision())
                    .addKeyValue("compactRevision", local.compactRevision())
                    .log();
            revisionChecked = Math.max(revisionChecked, local.hashRevision());
            return true;
        }
        LOG.atWarn()
                .setMessage("skipped revision in compaction hash check; was not able to check all peers")
                .addKeyValue("number-of-peers-checked", checked)
                .addKeyValue("number-of-peers", peerCount)
                .addKeyValue("revision", local.hashRevision())
                .addKeyValue("compactRevision", local.compactRevision())
                .log();
        return false;
    }

    private void raiseAlarms(HashKv local, Map<Integer, List<Long>> membersByHash, int quorum) {
        boolean quorumExists = membersByHash.values().removeIf(members -> members.size() >= quorum);
        if (!quorumExists) {
            describe(LOG.atError(), local)
                    .setMessage("Detected compaction hash mismatch but cannot identify the corrupted members,"
                            + " so intentionally set the memberID as 0")
                    .log();
            raiseCorrupt.accept(ANY_MEMBER);
        }
        membersByHash.forEach((hash, members) -> {
            if (quorumExists) {
                members.forEach(raiseCorrupt::accept);
            }
            describe(LOG.atError(), local)
                    .setMessage("Detected compaction hash mismatch")
                    .addKeyValue("peer-hash", unsigned(hash))
                    .addKeyValue(
                            "peer-ids",
                            members.stream().map(MemberIdentity::hex).toList())
                    .addKeyValue("quorum-exist", quorumExists)
                    .log();
        });
    }

    private LoggingEventBuilder describe(LoggingEventBuilder line, HashKv local) {
        return line.addKeyValue("leader-id", MemberIdentity.hex(memberId))
                .addKeyValue("leader-revision", local.hashRevision())
                .addKeyValue("leader-compact-revision", local.compactRevision())
                .addKeyValue("leader-hash", unsigned(local.hash()));
    }

    private HashKv ownNow() throws CheckException {
        try {
            return localHashes.at(0);
        } catch (KvException e) {
            throw new CheckException(text(e), e);
        }
    }

    private void awaitReadable() throws CheckException {
        CompletableFuture<Long> readable = new CompletableFuture<>();
        reads.await(Completion.of(readable::complete, error -> readable.completeExceptionally(error.asException())));
        try {
            readable.get(requestLimit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new CheckException(String.valueOf(e.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CheckException("interrupted", e);
        }
    }

    private static String text(KvException refusal) {
        return EtcdErrors.of(refusal).message();
    }

    private static long unsigned(int hash) {
        return Integer.toUnsignedLong(hash);
    }
}
