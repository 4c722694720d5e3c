package dev.cairn.member.guard;

import dev.cairn.member.guard.GuardMachine.New;
import dev.cairn.member.guard.GuardMachine.State;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StopException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which side stops when a cluster meets one that was recovered or forced from it. They meet when an old member
 * calls a peer URL that the new cluster has taken. A drill on a copy with other URLs therefore meets nobody.
 * Thread-safe and non-blocking, except for {@link #doWork}, which the duty of the {@link DirectoryGuard} calls.
 *
 * <pre>
 * the new cluster                            the old member that calls    who stands down
 * is pending: it listens before it serves    is connected to a quorum     the new cluster
 * is pending                                 has no quorum                nobody yet
 * has served                                 either                       the old member
 * </pre>
 *
 * <p>The first row covers a drill that has taken the place of a stopped member, and the recovery of a cluster that was
 * not lost. A cluster with a quorum calls a missing peer ten times a second, so the new one hears it before any client
 * is answered. In the last row, the old member believes only the answers to its own calls, because a clone may call
 * anybody.
 */
public final class Succession {
    /** How long a pending cluster listens for the old one. */
    static final long PENDING_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** How long a sole voter waits for the first answers of its learners before it serves. */
    static final long ANSWER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Path log;
    private final long clusterId;
    private final boolean startedPending;
    private final Supplier<State> state;
    private final Supplier<Cluster.View> members;
    private final Runnable holdInbox;
    private final Runnable wake;

    /** The members that have answered a call, until {@link #mayServe} is complete. */
    private final Set<Long> answered = ConcurrentHashMap.newKeySet();

    private final CompletableFuture<Void> mayServe = new CompletableFuture<>();

    /** Guards the changes of the next three fields. */
    private final Object lock = new Object();

    private volatile SupersededClusters superseded;
    private volatile boolean isPending;

    /** Why this member stands down; null if it does not. */
    private volatile @Nullable String reason;

    /** Whether {@link #superseded} is on disk. Confined to the duty. */
    private boolean isStored;

    /** The end of the wait for {@link #mayServe}; null until the member is published. Confined to the duty. */
    private @Nullable Long deadlineNanos;

    Succession(
            DirectoryIdFile file,
            Supplier<State> state,
            Supplier<Cluster.View> members,
            Runnable holdInbox,
            Runnable wake) {
        log = file.log();
        clusterId = file.clusterId();
        this.state = state;
        this.members = members;
        this.holdInbox = holdInbox;
        this.wake = wake;
        superseded = file.superseded();
        startedPending = file.isPending();
        isPending = startedPending;
        isStored = !superseded.isEmpty();
    }

    private DirectoryIds ids() {
        return state.get().known().ids();
    }

    /** A cluster that has gained a member has served, perhaps under etcd, which leaves the record as it is. */
    public boolean isPending() {
        return isPending
                && members.get().members().stream()
                        .allMatch(member -> member.id() == ids().owner() || superseded.newestHas(member.id()));
    }

    boolean hasStoodDown() {
        return reason != null;
    }

    /** The text of the {@link SupersededClusters} of this cluster, for its callers; empty while it is pending. */
    public String superseded() {
        return isPending() ? "" : superseded.toString();
    }

    /** Takes over the record of a peer that has admitted this member. All members of a bootstrap have the same one. */
    public void inherit(String histories) {
        synchronized (lock) {
            if (superseded.isEmpty() && !histories.isEmpty()) {
                superseded = SupersededClusters.parse(histories);
                wake.run();
            }
        }
    }

    /** Whether this member and the peers to which it is connected are a quorum. */
    public boolean hasQuorum(LongPredicate isConnected) {
        long self = ids().owner();
        List<Member> voters = members.get().voters();
        long reached = voters.stream()
                .filter(voter -> voter.id() == self || isConnected.test(voter.id()))
                .count();
        return reached > voters.size() / 2;
    }

    /** Reports the call of a member that {@link #hasQuorum}, with its cluster ID and its directory IDs. */
    void calledByQuorum(long callerCluster, String introduction) {
        DirectoryIds theirs = isPending() ? DirectoryIds.parse(introduction) : null;
        if (theirs != null && superseded.include(callerCluster, theirs)) {
            synchronized (lock) {
                if (isPending) {
                    standDown(StandDown.predecessorHasQuorum(MemberIdentity.hex(theirs.owner())));
                }
            }
        }
    }

    /** Reports that a former peer serves this cluster ID without this member, as it does if it was forced too. */
    public void hasRivalAt(String url) {
        synchronized (lock) {
            if (isPending) {
                standDown(StandDown.rivalAt(url));
            }
        }
    }

    /**
     * Reports the answer to a call of this member, and returns whether the member must stand down.
     *
     * @param peer the member that was called
     * @param histories what the process that advertises this URL supersedes; empty if it has admitted this member
     */
    public boolean standsDownFor(long peer, String url, String histories) {
        Cluster.View view = members.get();
        // Until it has applied its own addition, a new member replays the log and calls members that have left since.
        boolean isPeer = view.member(peer) != null && view.member(ids().owner()) != null;
        // A forced member keeps its IDs, so it may match a history that it has superseded itself.
        SupersededClusters others = SupersededClusters.parse(histories).without(superseded);
        if (isPeer && others.displace(clusterId, ids(), !(state.get() instanceof New), url)) {
            synchronized (lock) {
                standDown(StandDown.successorAt(url));
            }
        } else if (isPeer && !mayServe.isDone() && answered.add(peer)) {
            wake.run();
        }
        return hasStoodDown();
    }

    private void standDown(String why) {
        reason = why;
        holdInbox.run();
        wake.run();
    }

    /**
     * Completes when the published member may serve clients. An election gives the other members time to answer. A sole
     * voter needs none, so it waits a moment for its learners, one of which may have been recovered in its place.
     */
    public CompletableFuture<Void> mayServe() {
        // A pending cluster serves only after the duty has recorded the end of its wait.
        if (!startedPending && !isWaiting()) {
            mayServe.complete(null);
        }
        return mayServe;
    }

    private boolean isWaiting() {
        Cluster.View view = members.get();
        long self = ids().owner();
        boolean isSoleVoter = view.voters().stream().allMatch(voter -> voter.id() == self);
        boolean lacksAnswer =
                view.members().stream().anyMatch(member -> member.id() != self && !answered.contains(member.id()));
        return hasStoodDown() || isPending() || (isSoleVoter && lacksAnswer);
    }

    /** @throws StopException when the member must stop */
    void doWork(long nowNanos) throws IOException, StopException {
        boolean wasPending = isPending;
        boolean isOver = false;
        if (!mayServe.isDone() && GuardMachine.isPublished(state.get())) {
            deadlineNanos = Objects.requireNonNullElse(
                    deadlineNanos, nowNanos + (wasPending ? PENDING_NANOS : ANSWER_WAIT_NANOS));
            isOver = !isWaiting() || nowNanos - deadlineNanos >= 0;
        }
        String why;
        synchronized (lock) {
            why = reason;
            isPending = wasPending && (!isOver || why != null);
        }
        if (why != null) {
            throw StandDown.record(log, why);
        }
        if (!isStored && !superseded.isEmpty()) {
            superseded.store(log);
            isStored = true;
        }
        if (isOver) {
            if (wasPending) {
                SupersededClusters.confirm(log);
            }
            mayServe.complete(null);
        }
    }

    /** When {@link #doWork} is due; null if it waits for nothing. */
    @Nullable
    Long deadlineNanos() {
        return mayServe.isDone() ? null : deadlineNanos;
    }
}
