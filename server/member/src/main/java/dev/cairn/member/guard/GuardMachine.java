package dev.cairn.member.guard;

import dev.cairn.member.guard.DirectoryIdFile.Content;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides with which peers a member exchanges Raft messages, and when the member must stop. It is a function from a
 * state and an event to the next state, without files, threads or a clock. {@link DirectoryGuard} runs it. Immutable.
 *
 * <h2>Admission</h2>
 *
 * Two members that meet send each other their {@link DirectoryIds}. Both see the same two lists, so both reach the same
 * decision without a quorum. The first row that applies counts. The last column says what this member remembers about
 * the peer, for {@link #isRefusedBy}.
 *
 * <pre>
 * the two lists show that                                      verdict           the peer counts as
 * this member is Refused, or the peer has this member's ID     IGNORED
 * the peer is of another bootstrap                             OTHER_BOOTSTRAP   foreign; as below if its ID differs
 * the peer knows this member by another directory              OWN_ID_DIFFERS    having another ID
 * this member knows the peer by another directory              PEER_ID_DIFFERS
 * nothing is in conflict                                       ADMITTED
 * </pre>
 *
 * A member learns IDs only from the peers that it admits, so a restored cluster takes over nothing from the old one.
 * After {@code --force-new-cluster}, the former peers belong to another bootstrap. They are not admitted, but they do
 * not count as foreign, because their directories are still known. The forced member is never refused while it has
 * that flag.
 *
 * <p>For example, member C loses its disk and restarts with the same flags, so it is New and has a new directory ID.
 * Its peer A still knows the old ID. A's verdict is PEER_ID_DIFFERS, and A ignores C. C's verdict is OWN_ID_DIFFERS,
 * and C becomes Refused at once. If C had served from this directory before, it would only ignore A until a majority of
 * the voters said the same, because a single peer may itself be out of date.
 *
 * <h2>States</h2>
 *
 * A process begins in Restarted if its directory has been Accepted before, and otherwise in New. In OnTrial and
 * Accepted, a member without a bootstrap ID chooses one as soon as it knows the directories of all published members.
 *
 * <h2>Invariants</h2>
 *
 * {@link #step} checks these after each transition.
 *
 * <ol>
 *   <li>Refused is final, and a refused member admits no peer.
 *   <li>The ID of the member's own directory never changes.
 *   <li>Meeting a peer that is not admitted changes no ID.
 *   <li>A directory counts as having served only from the end of its trial, and then does so for good.
 * </ol>
 */
final class GuardMachine {
    /**
     * How long a member serves before its directory counts as accepted. An emptied member whose flags name only itself
     * bootstraps a new cluster and is its own quorum. Its former peers need this time to dial it, so that it is
     * refused.
     */
    static final long TRIAL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * The IDs that a member knows, and the peers that disagree with them. Both sets are sorted, and are never modified.
     *
     * @param peersWithOtherId the peers that know this member by another directory
     */
    record Knowledge(DirectoryIds ids, Set<Long> peersWithOtherId, Set<Long> peersOfOtherBootstrap) {
        Knowledge withIds(DirectoryIds other) {
            return new Knowledge(other, peersWithOtherId, peersOfOtherBootstrap);
        }
    }

    sealed interface State {
        Knowledge known();

        /** Whether a quorum has accepted the directory, in this process or an earlier one. */
        default boolean served() {
            return switch (this) {
                case New _, OnTrial _ -> false;
                case Restarted _, Accepted _ -> true;
                case Refused refused -> refused.hadServed();
            };
        }
    }

    /** The directory has never served, and the member has no quorum yet. */
    record New(Knowledge known) implements State {}

    /**
     * The member serves from this directory for the first time.
     *
     * @param endNanos null before the first tick
     */
    record OnTrial(Knowledge known, @Nullable Long endNanos) implements State {}

    /** The directory has served in an earlier process, and the member has no quorum yet. */
    record Restarted(Knowledge known) implements State {}

    /** The member serves, and a quorum has accepted its directory. */
    record Accepted(Knowledge known) implements State {}

    /** The member must stop. */
    record Refused(Knowledge known, boolean hadServed) implements State {}

    /** Each event carries the membership that the member has applied so far. */
    sealed interface Event {
        Cluster.View view();
    }

    /** A peer has presented its IDs. */
    record Met(DirectoryIds theirs, Cluster.View view) implements Event {}

    /** The member has been published through the log, which requires a quorum. */
    record Published(Cluster.View view) implements Event {}

    record Tick(long nowNanos, Cluster.View view) implements Event {}

    /** What to do with the peer. Events that concern no peer have the verdict IGNORED. */
    enum Verdict {
        ADMITTED,
        OTHER_BOOTSTRAP,
        OWN_ID_DIFFERS,
        PEER_ID_DIFFERS,
        IGNORED
    }

    record Transition(State next, Verdict verdict) {}

    private final boolean forced;

    /**
     * @param forced whether the member has forced its cluster and still has the flag, so that the removal of its former
     *     peers may not be applied yet
     */
    GuardMachine(boolean forced) {
        this.forced = forced;
    }

    static State initial(Content found) {
        Knowledge known = new Knowledge(found.ids(), Set.of(), Set.of());
        return found.served() ? new Restarted(known) : new New(known);
    }

    /** @throws IllegalStateException if an invariant is broken */
    Transition step(State state, Event event) {
        Transition transition = switch (event) {
            case Event _ when state instanceof Refused -> new Transition(state, Verdict.IGNORED);
            case Met(DirectoryIds theirs, Cluster.View view) -> met(state, theirs, view);
            case Published(Cluster.View view) ->
                new Transition(withBootstrapId(published(state), view), Verdict.IGNORED);
            case Tick tick -> new Transition(withBootstrapId(ticked(state, tick), tick.view()), Verdict.IGNORED);
        };
        checkInvariants(state, event, transition);
        return transition;
    }

    private Transition met(State state, DirectoryIds theirs, Cluster.View view) {
        Knowledge before = state.known();
        DirectoryIds ours = before.ids();
        long peer = theirs.owner();
        if (peer == ours.owner()) {
            return new Transition(state, Verdict.IGNORED);
        }
        boolean removed = view.removed().contains(peer);
        boolean isMember = view.member(peer) != null;
        // Count removed members too: another bootstrap with the same flags has the original member IDs, which this
        // cluster may have removed since.
        boolean foreign = ours.isForeignTo(theirs) && !ours.recognizes(theirs) && (isMember || removed);
        // A member that has never served may not have applied its membership yet, so it believes any peer that is not
        // known to be removed.
        boolean hasOtherId = theirs.contradicts(ours) && !removed && !forced && (isMember || !state.served());
        Verdict verdict = verdict(ours, theirs);
        // The view may lag behind the log, and may go back after a crash. So learn IDs even for members that the view
        // lacks, and keep the IDs of members that have been removed.
        DirectoryIds learned = verdict != Verdict.ADMITTED
                ? ours
                : ours.with(theirs, member -> !view.removed().contains(member), member -> view.member(member) != null);
        Knowledge known = new Knowledge(
                learned,
                with(before.peersWithOtherId(), peer, hasOtherId),
                with(before.peersOfOtherBootstrap(), peer, foreign));
        boolean refused = isRefusedBy(
                state,
                hasOtherId,
                hasOtherId && isOutvoted(known, view),
                foreign && !forced && isOutnumbered(known, view));
        return new Transition(refused ? new Refused(known, state.served()) : with(state, known), verdict);
    }

    /**
     * @param onePeer whether the peer has another ID for this member
     * @param mostVoters whether a majority of the voters now have one
     * @param otherBootstrap whether the foreign members are now at least two, and as many as a quorum
     */
    private static boolean isRefusedBy(State state, boolean onePeer, boolean mostVoters, boolean otherBootstrap) {
        return switch (state) {
            case New _ -> onePeer || otherBootstrap;
            case OnTrial _ -> onePeer;
            case Restarted _ -> mostVoters || otherBootstrap;
            case Accepted _ -> mostVoters;
            case Refused _ -> true;
        };
    }

    private static Verdict verdict(DirectoryIds ours, DirectoryIds theirs) {
        if (ours.isForeignTo(theirs)) {
            return Verdict.OTHER_BOOTSTRAP;
        }
        if (theirs.contradicts(ours)) {
            return Verdict.OWN_ID_DIFFERS;
        }
        return ours.contradicts(theirs) ? Verdict.PEER_ID_DIFFERS : Verdict.ADMITTED;
    }

    private static boolean isOutvoted(Knowledge known, Cluster.View view) {
        List<Member> voters = view.voters();
        return voters.stream()
                        .filter(voter -> known.peersWithOtherId().contains(voter.id()))
                        .count()
                > voters.size() / 2;
    }

    private static boolean isOutnumbered(Knowledge known, Cluster.View view) {
        return known.peersOfOtherBootstrap().size() > Math.max(1, view.voters().size() / 2);
    }

    /**
     * Returns the set with the peer added or removed. The sets stay small: only present or removed members are added,
     * except for a peer whose objection stops this member at once.
     */
    private static Set<Long> with(Set<Long> peers, long peer, boolean contained) {
        if (peers.contains(peer) == contained) {
            return peers;
        }
        Set<Long> changed = new TreeSet<>(Long::compareUnsigned);
        changed.addAll(peers);
        if (!changed.remove(peer)) {
            changed.add(peer);
        }
        return changed;
    }

    private static State published(State state) {
        return switch (state) {
            case New(Knowledge known) -> new OnTrial(known, null);
            case Restarted(Knowledge known) -> new Accepted(known);
            case OnTrial _, Accepted _, Refused _ -> state;
        };
    }

    private static State ticked(State state, Tick tick) {
        if (!(state instanceof OnTrial trial)) {
            return state;
        }
        Long endNanos = trial.endNanos();
        if (endNanos != null) {
            return tick.nowNanos() - endNanos >= 0 ? new Accepted(trial.known()) : trial;
        }
        // A learner needs no trial. It does not vote, so the quorum that has published it consists of other members.
        Member self = tick.view().member(trial.known().ids().owner());
        return new OnTrial(trial.known(), tick.nowNanos() + (self != null && self.learner() ? 0 : TRIAL_NANOS));
    }

    /**
     * Chooses a bootstrap ID once the directories of all published members are known. Any of those members may have
     * chosen an ID already, and two choices count as one bootstrap only if their lists have a directory in common.
     */
    private static State withBootstrapId(State state, Cluster.View view) {
        DirectoryIds ours = state.known().ids();
        boolean chooses = isPublished(state)
                && ours.bootstrapId() == 0
                && view.members().stream().allMatch(member -> !member.published() || ours.knows(member.id()));
        return chooses
                ? with(state, state.known().withIds(ours.bootstrapped(member -> view.member(member) != null)))
                : state;
    }

    static boolean isPublished(State state) {
        return switch (state) {
            case OnTrial _, Accepted _ -> true;
            case New _, Restarted _, Refused _ -> false;
        };
    }

    private static State with(State state, Knowledge known) {
        return switch (state) {
            case New _ -> new New(known);
            case OnTrial trial -> new OnTrial(known, trial.endNanos());
            case Restarted _ -> new Restarted(known);
            case Accepted _ -> new Accepted(known);
            case Refused refused -> new Refused(known, refused.hadServed());
        };
    }

    private static void checkInvariants(State state, Event event, Transition transition) {
        State next = transition.next();
        DirectoryIds before = state.known().ids();
        DirectoryIds after = next.known().ids();
        boolean admitted = transition.verdict() == Verdict.ADMITTED;
        check(!(state instanceof Refused) || next.equals(state), "a refused member goes on");
        check(!(next instanceof Refused) || !admitted, "a refused member admits a peer");
        check(after.directory() == before.directory(), "the ID of the own directory changes");
        check(admitted || !(event instanceof Met) || after.equals(before), "a peer that is not admitted teaches IDs");
        check(
                next.served() == state.served() || (state instanceof OnTrial && event instanceof Tick),
                "a directory counts as served without a trial, or no longer");
    }

    private static void check(boolean holds, String violation) {
        if (!holds) {
            throw new IllegalStateException("directory IDs: broken invariant: " + violation);
        }
    }
}
