package dev.cairn.member.guard;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.peers.Admission;
import dev.cairn.peers.Claims;
import dev.cairn.peers.Introduction;
import java.util.function.LongPredicate;

/**
 * Decides with which peers this member exchanges messages, in the server and in the simulation. The first row that
 * applies counts. Thread-safe; never blocks.
 *
 * <pre>
 * for each request or response                                  result                   rule in
 * a recovered cluster and its predecessor meet                  one of them stands down  Succession
 * the caller has another cluster ID                             OTHER_CLUSTER
 * the caller was removed, and is not of another bootstrap       REMOVED
 * the directory IDs conflict, or either cluster is pending      EXCLUDED                 DirectoryGuard
 * otherwise                                                     ADMITTED; its report is compared
 *
 * for each message, in {@link MessageFilter}
 * a directory ID that was learned is not durable yet            it waits in the inbox    DirectoryGuard
 * the peer's release skips checks of permissions that matter    dropped                  PermissionFence
 * the peer is etcd, and a prefix has a quota                    dropped                  EntryFence
 * the peer's data differs, or this member must stop             dropped                  DivergenceGuard
 * the candidate may lack committed entries                      it gets no vote          ElectionFence
 * the peer would apply one of the entries differently           it gets a snapshot       EntryFence
 * </pre>
 */
public final class PeerAdmission implements Admission {
    private final Cluster cluster;
    private final DirectoryGuard directories;
    private final Succession succession;
    private final MessageFilter messages;
    private final LongPredicate isConnected;

    public PeerAdmission(
            Cluster cluster, DirectoryGuard directories, MessageFilter messages, LongPredicate isConnected) {
        this.cluster = cluster;
        this.directories = directories;
        this.succession = directories.succession();
        this.messages = messages;
        this.isConnected = isConnected;
    }

    @Override
    public Claims claims() {
        boolean hasQuorum = succession.hasQuorum(isConnected);
        // A learner that has outlived its voters speaks for no cluster.
        String superseded = isLearner() && !hasQuorum ? "" : succession.superseded();
        return new Claims(directories.introduction(), messages.divergence().report(), superseded, hasQuorum);
    }

    @Override
    public Verdict judgeRequest(Introduction caller) {
        String ids = caller.claims().directoryIds();
        if (ids != null && caller.claims().hasQuorum()) {
            directories.calledByQuorum(caller.clusterId(), ids);
        }
        if (caller.clusterId() != cluster.identity().clusterId()) {
            return Verdict.OTHER_CLUSTER;
        }
        // A member that was removed must be told so, whichever directory it has.
        if (reportsAsRemoved(caller.memberId()) && (ids == null || !directories.isForeign(ids))) {
            return Verdict.REMOVED;
        }
        return judge(caller.claims());
    }

    @Override
    public Verdict judgeResponse(long peer, String url, boolean isAccepted, Introduction callee) {
        // A name may lead to another machine, so the process that refuses must advertise the URL.
        boolean isRefusedThere = !isAccepted && callee.peerUrls().contains(url);
        // This comes first, because a forced cluster also says that the local member was removed.
        if (succession.standsDownFor(peer, url, isRefusedThere ? callee.claims().superseded() : "")) {
            return Verdict.STANDS_DOWN;
        }
        // A refusal, too, may tell that the peer knows this member by another directory.
        Verdict verdict = judge(callee.claims());
        if (verdict == Verdict.ADMITTED && isAccepted) {
            messages.reportRelease(peer, callee.release());
            succession.inherit(callee.claims().superseded());
        }
        return verdict;
    }

    private Verdict judge(Claims theirs) {
        if (theirs.directoryIds() != null && !directories.admits(theirs.directoryIds())) {
            return Verdict.EXCLUDED;
        }
        if (!theirs.report().isEmpty()) {
            receiveReport(theirs.report());
        }
        return Verdict.ADMITTED;
    }

    @Override
    public void serves(long peer, Introduction caller) {
        messages.reportServer(peer, caller.isCairn());
        messages.reportRelease(peer, caller.release());
    }

    @Override
    public void receiveReport(ByteString report) {
        messages.divergence().receive(report);
    }

    /** A member that hears of its removal stops for good. Only voters tell it, because they may have gone back. */
    public boolean reportsAsRemoved(long member) {
        return isRemoved(member) && !isLearner();
    }

    /** No message of such a member is taken, whether it is told or not. */
    public boolean isRemoved(long member) {
        return cluster.view().removed().contains(member);
    }

    private boolean isLearner() {
        Member self = cluster.view().member(cluster.localId());
        return self != null && self.learner();
    }
}
