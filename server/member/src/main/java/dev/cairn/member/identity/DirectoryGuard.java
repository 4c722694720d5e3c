package dev.cairn.member.identity;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.identity.DirectoryIdFile.Content;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.thread.Duty;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides with which peers this member exchanges Raft messages, from the {@link DirectoryIds} that both sides present.
 * Thread-safe and non-blocking, except for the duty, which writes the file.
 *
 * <ul>
 *   <li>Two members admit each other unless one knows the other by another directory. Both see the same two lists, so
 *       both decide alike, without a quorum.
 *   <li>A member learns from those it admits: their IDs, and the IDs of members that it has not met. It learns nothing
 *       from the others, so a restored cluster stays clear of the old one.
 *   <li>Raft takes no message while something learned is not durable.
 *   <li>A member ends when one peer knows it by another directory, unless it has served from this one. Then a quorum
 *       has accepted the directory, and it takes a majority of the voters that it knows to end the member.
 *   <li>Members of different foundings do not admit each other, whichever directories they know. One that has not found
 *       a quorum ends when it has met as many of them as a quorum has, and at least two.
 *   <li>The members that {@code --force-new-cluster} has left behind are of another founding too, but their
 *       directories are known. They end no member, and are told of their removal.
 * </ul>
 */
public final class DirectoryGuard implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryGuard.class);

    /**
     * How long a member serves before its directory counts as accepted. A member that founds a cluster alone is its own
     * quorum; the members of the cluster that it has forgotten need this time to dial it.
     */
    static final long TRIAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final ServerConfig config;
    private final DirectoryIdFile file;
    private final Supplier<Cluster.View> members;
    private final RaftInbox inbox;
    private final Runnable wake;
    private final Executor afterSync;

    /** Guards the changes of the fields below, and holding and releasing the inbox. */
    private final Object lock = new Object();

    /** The peers that know this member by another directory. */
    private final Set<Long> accusers = new TreeSet<>(Long::compareUnsigned);

    /** The peers that are of another founding. */
    private final Set<Long> foreigners = new TreeSet<>(Long::compareUnsigned);

    /** The peers that are not admitted, which is logged once. */
    private final Set<Long> logged = new HashSet<>();

    private volatile Content content;
    private volatile @Nullable RefusedDirectoryException refusal;

    private volatile boolean published;

    /** Confined to the duty, like the next field. */
    private Content written;

    private long trialEndNanos = Long.MAX_VALUE;

    /**
     * @param wake wakes the thread of the duty
     * @param afterSync runs a task at once, unless syncs return before the data is on disk, as in a simulation
     */
    public DirectoryGuard(
            ServerConfig config,
            DirectoryIdFile file,
            Supplier<Cluster.View> members,
            RaftInbox inbox,
            Runnable wake,
            Executor afterSync) {
        this.config = config;
        this.file = file;
        this.members = members;
        this.inbox = inbox;
        this.wake = wake;
        this.afterSync = afterSync;
        content = file.found();
        written = file.found();
    }

    /** What this member presents to its peers. */
    public String introduction() {
        return content.ids().toString();
    }

    /** The random ID that tells this founding of the cluster from others with the same cluster ID; 0 for none yet. */
    public long founding() {
        return content.ids().founding();
    }

    /** The ID of this member's data directory. Any thread. */
    public long directory() {
        return content.ids().directory();
    }

    /** Whether the peer that presents this was never of this cluster, so that its member ID means nothing here. */
    public boolean isForeign(String introduction) {
        DirectoryIds theirs = DirectoryIds.parse(introduction);
        DirectoryIds ours = content.ids();
        return theirs != null && ours.isForeignTo(theirs) && !ours.recognizes(theirs);
    }

    /** Whether messages may be exchanged with the peer that presents this. Ask before delivering any of them. */
    public boolean admits(String introduction) {
        DirectoryIds theirs = DirectoryIds.parse(introduction);
        if (theirs == null) {
            return false;
        }
        synchronized (lock) {
            DirectoryIds ours = content.ids();
            if (refusal != null || theirs.owner() == ours.owner()) {
                return false;
            }
            Cluster.View view = members.get();
            boolean foreign = ours.isForeignTo(theirs);
            if (foreign && !ours.recognizes(theirs)) {
                metForeigner(theirs.owner(), view);
            } else {
                foreigners.remove(theirs.owner());
            }
            boolean accused = theirs.contradicts(ours);
            if (accused) {
                accusedBy(theirs.owner(), view);
            } else {
                accusers.remove(theirs.owner());
            }
            if (foreign || accused || ours.contradicts(theirs)) {
                logConflict(theirs, foreign, accused);
                return false;
            }
            logged.remove(theirs.owner());
            learn(theirs, view);
            return true;
        }
    }

    private void learn(DirectoryIds theirs, Cluster.View view) {
        DirectoryIds ours = content.ids();
        // The view may lag behind the log, and go back in a crash. So members are added before it has them, and are
        // kept after their removal.
        DirectoryIds more =
                ours.with(theirs, member -> !view.removed().contains(member), member -> view.member(member) != null);
        if (more != ours) {
            content = new Content(more, content.served());
            inbox.hold();
            wake.run();
        }
    }

    private void accusedBy(long peer, Cluster.View view) {
        // A member that is forced to be a cluster of its own is about to remove its peers.
        if (view.removed().contains(peer) || config.forceNewCluster() || accusers.size() == DirectoryIds.MEMBERS_MAX) {
            return;
        }
        if (content.served() && view.member(peer) == null) {
            return;
        }
        accusers.add(peer);
        if (!content.served() || isOutvoted(view)) {
            refuse();
        }
    }

    private void metForeigner(long peer, Cluster.View view) {
        // A new founding has the member IDs of the first one, which may have been removed since.
        if (view.member(peer) != null || view.removed().contains(peer)) {
            foreigners.add(peer);
        }
        boolean outnumbered = foreigners.size() > Math.max(1, view.voters().size() / 2);
        if (outnumbered && !published && !config.forceNewCluster()) {
            refuse();
        }
    }

    private void refuse() {
        DirectoryIds ours = content.ids();
        refusal = foreigners.isEmpty()
                ? new RefusedDirectoryException(config, ours.owner(), accusers, !content.served())
                : new RefusedDirectoryException(config, ours, foreigners);
        inbox.hold();
        wake.run();
    }

    private boolean isOutvoted(Cluster.View view) {
        List<Member> voters = view.voters();
        return voters.stream().filter(voter -> accusers.contains(voter.id())).count() > voters.size() / 2;
    }

    private void logConflict(DirectoryIds theirs, boolean foreign, boolean accused) {
        if (logged.size() < DirectoryIds.MEMBERS_MAX && logged.add(theirs.owner())) {
            String reason = accused
                    ? "ignoring a member that knows the local member by another data directory"
                    : "ignoring a member whose data directory is new or restored; replace that member";
            LOG.atError()
                    .setMessage(foreign ? "ignoring a member of another founding; see docs/recovery.md" : reason)
                    .addKeyValue("remote-peer-id", MemberIdentity.hex(theirs.owner()))
                    .addKeyValue("remote-directory-ids", theirs)
                    .addKeyValue("local-directory-ids", content.ids())
                    .log();
        }
    }

    /** The member has been published through the log, and serves clients. */
    public void published() {
        published = true;
        chooseFounding();
        wake.run();
    }

    /**
     * Waits for the directories of all members that were published. Any of them may have chosen already, and two
     * choices count as one founding only if they have a directory in common.
     */
    private void chooseFounding() {
        synchronized (lock) {
            DirectoryIds ours = content.ids();
            Cluster.View view = members.get();
            boolean knowsAll = view.members().stream()
                    .allMatch(member -> member.clientUrls().isEmpty() || ours.knows(member.id()));
            if (ours.founding() == 0 && refusal == null && knowsAll) {
                content = new Content(ours.founded(member -> view.member(member) != null), content.served());
            }
        }
    }

    /** @throws RefusedDirectoryException when the member must stop */
    @Override
    public int doWork(long nowNanos) throws IOException, RefusedDirectoryException {
        RefusedDirectoryException refused = refusal;
        if (refused != null) {
            throw refused;
        }
        if (published && !content.served()) {
            runTrial(nowNanos);
        }
        if (published && founding() == 0) {
            chooseFounding();
        }
        Content next = content;
        if (next.equals(written)) {
            return 0;
        }
        file.write(next);
        if (next.ids().founding() != written.ids().founding()) {
            LOG.atInfo()
                    .setMessage("stored the founding ID of the cluster")
                    .addKeyValue("founding-id", MemberIdentity.hex(next.ids().founding()))
                    .log();
        }
        written = next;
        afterSync.execute(() -> durable(next.ids()));
        return 1;
    }

    private void runTrial(long nowNanos) {
        if (trialEndNanos == Long.MAX_VALUE) {
            Member self = members.get().member(content.ids().owner());
            // A learner is no part of the quorum that has accepted it.
            trialEndNanos = nowNanos + (self != null && self.learner() ? 0 : TRIAL_NANOS);
        } else if (nowNanos - trialEndNanos >= 0) {
            trialEndNanos = Long.MAX_VALUE;
            synchronized (lock) {
                content = new Content(content.ids(), refusal == null);
            }
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return trialEndNanos;
    }

    private void durable(DirectoryIds ids) {
        synchronized (lock) {
            if (ids == content.ids() && refusal == null) {
                inbox.release();
            }
        }
    }
}
