package dev.cairn.supervisor;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.stop.StopReason.Checksum;
import dev.cairn.member.stop.StopReason.Diverged;
import dev.cairn.member.stop.StopReason.Forked;
import dev.cairn.member.stop.StopReason.Incomplete;
import dev.cairn.member.stop.StopReason.LostLog;
import dev.cairn.member.stop.StopReason.NoData;
import dev.cairn.member.stop.StopReason.Other;
import dev.cairn.member.stop.StopReason.RefusedDirectory;
import dev.cairn.member.stop.StopReason.RemovedId;
import dev.cairn.member.stop.StopReason.Superseded;
import dev.cairn.supervisor.SupervisorAction.Check;
import dev.cairn.supervisor.SupervisorAction.Do;
import dev.cairn.supervisor.SupervisorAction.GiveUp;
import dev.cairn.supervisor.SupervisorAction.MoveFiles;
import dev.cairn.supervisor.SupervisorAction.RecordIdentity;
import dev.cairn.supervisor.SupervisorAction.RecordMembers;
import dev.cairn.supervisor.SupervisorAction.RecordRequest;
import dev.cairn.supervisor.SupervisorAction.RecordSuccessor;
import dev.cairn.supervisor.SupervisorAction.Retire;
import dev.cairn.supervisor.SupervisorAction.Wait;
import dev.cairn.supervisor.SupervisorEvent.Approved;
import dev.cairn.supervisor.SupervisorEvent.Checked;
import dev.cairn.supervisor.SupervisorEvent.Directory;
import dev.cairn.supervisor.SupervisorEvent.Failed;
import dev.cairn.supervisor.SupervisorEvent.FilesMoved;
import dev.cairn.supervisor.SupervisorEvent.Identified;
import dev.cairn.supervisor.SupervisorEvent.ListChecked;
import dev.cairn.supervisor.SupervisorEvent.Loaded;
import dev.cairn.supervisor.SupervisorEvent.Published;
import dev.cairn.supervisor.SupervisorEvent.Refused;
import dev.cairn.supervisor.SupervisorEvent.Rejected;
import dev.cairn.supervisor.SupervisorEvent.Replaced;
import dev.cairn.supervisor.SupervisorEvent.RoundEnded;
import dev.cairn.supervisor.SupervisorEvent.Started;
import dev.cairn.supervisor.SupervisorEvent.Tick;
import dev.cairn.supervisor.SupervisorEvent.VolumeChanged;
import dev.cairn.supervisor.SupervisorState.Asking;
import dev.cairn.supervisor.SupervisorState.Checking;
import dev.cairn.supervisor.SupervisorState.Closed;
import dev.cairn.supervisor.SupervisorState.Damaged;
import dev.cairn.supervisor.SupervisorState.Ended;
import dev.cairn.supervisor.SupervisorState.Removed;
import dev.cairn.supervisor.SupervisorState.Request;
import dev.cairn.supervisor.SupervisorState.Retired;
import dev.cairn.supervisor.SupervisorState.Running;
import dev.cairn.supervisor.SupervisorState.Seeking;
import dev.cairn.supervisor.SupervisorState.Serving;
import dev.cairn.supervisor.SupervisorState.SettingAside;
import dev.cairn.supervisor.SupervisorState.Starting;
import dev.cairn.supervisor.SupervisorState.Stopped;
import dev.cairn.supervisor.SupervisorState.Unpublished;
import dev.cairn.supervisor.join.CopyCheck;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairReason.Cause;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a member starts, stops for a repair, and gives up its files. It is a function from a state and an event
 * to the next state and actions, without files, threads or a clock. {@link Supervisor} runs it. Immutable.
 *
 * <p>{@link #transition} is the table of transitions. Rounds are a second apart. <em>Patience</em> is how long a member
 * keeps asking before it tries its files again: 30 s after a failed start or a divergence, 5 s after a read of damaged
 * data, and otherwise zero. After a crash, the process begins in Closed. The peers' side is in
 * {@code ReplacementMachine}, and the learner's in {@code SelfPromotion}.
 *
 * <p>For example, the scrub finds a wrong checksum in a Serving member. The member becomes Damaged, and keeps serving
 * while it sends dry runs. When they pass, it stops and is Asking. A peer removes its ID and adds a learner, so the
 * member is SettingAside. It moves its files, goes through Closed, and starts empty under the new ID. If the peers had
 * lost their quorum while it was Asking, it would instead have gone through Closed with its old files, to vote again.
 *
 * <h2>Events</h2>
 *
 * In Damaged, Asking and Removed, the member sends a round of requests each second. A round consists of the dry runs
 * and, unless the member still serves, the request to replace it. A round ends in Approved (the dry runs have passed),
 * Refused (a peer says WAIT, or none responds), Identified, Replaced (JOIN) or Rejected (the peers know no such
 * member). A WAIT also tells whether that peer has applied the removal. {@link SupervisorEvent} explains the other
 * events.
 *
 * <h2>Causes</h2>
 *
 * {@link #causeOf} is the table of the causes for a repair. A member has <em>asked</em> if {@code repair.json} has a
 * request. A member that serves without damage drops the request a minute after its start.
 *
 * <p>A member <em>may stop</em> if it has {@code --auto-repair}, is not being forced, knows another member,
 * and can rename its files. A member that still serves also needs room for a second store. For EMPTY and the two NEW
 * causes, a member also needs {@code --repair-empty-data-dir}, unless it has already asked. The reason is that a volume
 * that is not mounted looks like an empty directory. A member that was repaired onto the disk beneath the mount point
 * would be lost at the next reboot.
 *
 * <h2>Invariants</h2>
 *
 * {@link #step} checks these after each transition.
 *
 * <ol>
 *   <li>Without {@code --auto-repair}, a member never asks.
 *   <li>A stopped member's request is on record before it is sent.
 *   <li>Files move only after a peer has reported a new ID for the member, or the record says that one has.
 *   <li>Moved files may be deleted later only if they were damaged, and the peer knew their directory ID. A crash while
 *       they move loses that proof, and they are kept.
 *   <li>Once a peer has reported the removal of the member ID, this process does not open the old files again, unless
 *       the volume has changed or the removal is on record in them.
 * </ol>
 */
final class SupervisorMachine {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    /** A peer may still grant a request for this long after the member has started again. */
    private static final long REQUEST_LIFE_NANOS = 60 * SECOND;

    static final long PATIENCE_AFTER_START_NANOS = 30 * SECOND;
    private static final long PATIENCE_AFTER_READ_NANOS = 5 * SECOND;

    /**
     * How often the peers may report another ID without a pause. Twice is normal: the member's own ID, and then its
     * successor's. Peers whose logs have diverged would report different IDs in turn, without end.
     */
    private static final int IDENTIFICATIONS_MAX = 2;

    /**
     * The flags on which the decisions depend.
     *
     * @param repairs whether {@code --auto-repair} is set and the member is not forced
     * @param forced whether {@code --force-new-cluster} acts in this process. The operator has then chosen these files
     *     as the only copy.
     * @param namesPeers whether {@code --initial-cluster} names other members
     * @param joins whether {@code --auto-join} is in effect, which implies {@code repairs} and {@code repairsEmpty}
     */
    record Settings(boolean repairs, boolean repairsEmpty, boolean forced, boolean namesPeers, boolean joins) {
        static Settings of(ServerConfig config, boolean forced) {
            return new Settings(
                    config.autoRepair() && !forced,
                    config.repairEmptyDataDir(),
                    forced,
                    !config.initialPeerUrlsOfOthers().isEmpty(),
                    config.autoJoin() && !forced);
        }
    }

    record Transition(SupervisorState next, List<SupervisorAction> actions) {}

    private final Settings settings;

    SupervisorMachine(Settings settings) {
        this.settings = settings;
    }

    /** @throws IllegalStateException if the event cannot occur in this state, or an invariant is broken */
    Transition step(SupervisorState state, SupervisorEvent event, long nowNanos) {
        Transition transition = transition(state, event, nowNanos);
        if (transition == null) {
            throw new IllegalStateException("repair: " + event + " cannot occur in " + state);
        }
        checkInvariants(state, event, transition);
        return transition;
    }

    /** The first row that applies counts. Returns null for a pair that cannot occur. */
    private @Nullable Transition transition(SupervisorState state, SupervisorEvent event, long now) {
        record Pair(SupervisorState state, SupervisorEvent event) {}
        return switch (new Pair(state, event)) {
            case Pair(Closed closed, Loaded loaded) -> loaded(closed, loaded, now);
            case Pair(Starting starting, Started _) -> to(new Unpublished(now, starting.damage()));
            case Pair(Starting _, Failed failed) -> failed(state, failed, now);
            case Pair(Running _, Failed failed) -> failed(state, failed, now);
            case Pair(Unpublished(long started, String damage), Published _)
            when damage != null -> to(new Damaged(started, damage), new RecordMembers(true), Do.SERVE, Do.ASK);
            case Pair(Unpublished(long started, var _), Published _) ->
                to(new Serving(started), recordMembers(started, now), Do.SERVE);
            case Pair(Serving(long started), Tick(String damage))
            when damage != null && settings.repairs() ->
                to(new Damaged(started, damage), new RecordMembers(true), Do.ASK);
            case Pair(Serving(long started), Tick _) -> to(state, recordMembers(started, now));

            // A damaged member still serves and votes. It learns of changes of the membership through Raft alone.
            case Pair(Damaged _, Tick _) -> to(state, new RecordMembers(true));
            case Pair(Damaged damaged, Approved(Directory directory)) -> approved(damaged, directory, now);
            case Pair(Damaged _, Refused refused) -> to(state, new Wait(refused.refusal()));
            case Pair(Damaged _, Rejected(Refusal refusal)) -> to(state, new Wait(refusal));
            case Pair(Damaged _, Identified _), Pair(Damaged _, Replaced _) ->
                to(state, new Wait(Obstacle.PEERS_DISAGREE.with()));

            case Pair(Stopped stopped, Refused refused) -> refused(stopped, refused, now);
            case Pair(Stopped stopped, Identified identified) -> identified(stopped, identified, now);
            case Pair(Stopped stopped, Replaced replaced) -> replaced(stopped.request(), replaced);
            case Pair(Stopped _, Rejected _)
            when settings.joins() -> to(new Closed(null), Do.RECORD_REMOVAL, Do.UNLOCK);
            case Pair(Stopped _, Rejected(Refusal refusal)) -> to(new Ended(null), new GiveUp(refusal));
            case Pair(SettingAside _, FilesMoved _), Pair(Stopped _, VolumeChanged _) ->
                to(new Closed(null), Do.UNLOCK);

            // These states occur only with --auto-join.
            case Pair(Checking checking, Checked checked) -> JoinMachine.checked(checking, checked.refusal(), now);
            case Pair(Seeking seeking, RoundEnded ended) -> JoinMachine.roundEnded(seeking, ended.outcome(), now);
            case Pair(Seeking _, Refused refused) -> to(state, new Wait(refused.refusal()));
            case Pair(Seeking _, Rejected _) -> to(state, new Wait(Obstacle.NO_PEER_ADMITS.with()));
            case Pair(Seeking seeking, Replaced added) -> JoinMachine.enter(seeking, added.identity(), added.members());
            case Pair(Seeking seeking, Identified identified) -> JoinMachine.repair(seeking, identified, now);
            case Pair(Seeking _, VolumeChanged _), Pair(Checking _, VolumeChanged _) -> to(new Closed(null), Do.UNLOCK);
            case Pair(Retired _, ListChecked(boolean isListed)) when isListed -> to(new Closed(null), Do.UNLOCK);
            case Pair(Retired _, ListChecked _) -> to(state, new Wait(Obstacle.RETIRED.with()));

            // Each event is named, so that a new one does not compile. Supervisor.observe names each state.
            case Pair _ ->
                switch (event) {
                    case Loaded _,
                            Started _,
                            Published _,
                            Tick _,
                            Failed _,
                            Approved _,
                            Refused _,
                            Identified _,
                            Replaced _,
                            Rejected _,
                            VolumeChanged _,
                            FilesMoved _,
                            Checked _,
                            RoundEnded _,
                            ListChecked _ -> null;
                };
        };
    }

    private Transition loaded(Closed closed, Loaded loaded, long nowNanos) {
        Step step = loaded.step();
        if (settings.forced() && (step == Step.SETTING_ASIDE || step == Step.JOINING)) {
            return to(new Ended(null), Do.REFUSE_FORCED_START);
        }
        if (step == Step.SETTING_ASIDE) {
            // The files are kept, because the proof that they may be deleted was lost with the process that crashed.
            return to(new SettingAside(), Do.LOCK, new MoveFiles(false));
        }
        if (settings.joins() && step == Step.REMOVED) {
            return to(new Starting(closed.damage()), Do.SKIP_START);
        }
        CopyCheck check = loaded.check();
        return settings.joins() && check != null
                ? to(new Checking(nowNanos, closed.damage()), Do.STOP, new Check(check))
                : to(new Starting(closed.damage()), Do.START);
    }

    private RecordMembers recordMembers(long startedNanos, long nowNanos) {
        return new RecordMembers(settings.repairs() && nowNanos - startedNanos < REQUEST_LIFE_NANOS);
    }

    private Transition failed(SupervisorState state, Failed failed, long nowNanos) {
        Transition unattached = settings.joins() ? withoutCluster(state, failed, nowNanos) : null;
        if (unattached != null) {
            return unattached;
        }
        RepairReason reason = settings.repairs() ? causeOf(state, failed) : null;
        if (reason == null) {
            return to(new Ended(failed.failure()));
        }
        Refusal refusal = refusalToStop(reason, failed.directory());
        if (refusal != null) {
            return to(new Ended(failed.failure()), new GiveUp(refusal));
        }
        Request request = request(reason, failed.directory());

        if (reason.cause() == Cause.DIVERGED && state instanceof Running) {
            // Its peers ignore it, so starting again cannot give them a quorum.
            return stop(new Asking(request, null, nowNanos + PATIENCE_AFTER_START_NANOS, null, false));
        }
        if (state instanceof Starting starting) {
            return stop(new Asking(request, starting.damage(), nowNanos + PATIENCE_AFTER_START_NANOS, null, false));
        }
        boolean hasReadDamage = failed.reason() instanceof Checksum;
        long reopenNanos = nowNanos + (hasReadDamage ? PATIENCE_AFTER_READ_NANOS : 0);
        String damage = hasReadDamage ? reason.text() : null;
        return stop(new Asking(request, damage, reopenNanos, ((Running) state).startedNanos(), false));
    }

    /** A failure with {@code --auto-join}. Returns null if the member may still belong to a cluster. */
    private static @Nullable Transition withoutCluster(SupervisorState state, Failed failed, long nowNanos) {
        Directory directory = failed.directory();
        boolean isRemoved = failed.reason() instanceof RemovedId && !hasAsked(directory);
        if (isRemoved && (state instanceof Serving || state instanceof Damaged)) {
            return to(new Retired(), Do.STOP, Do.RECORD_REMOVAL, new Retire(Obstacle.RETIRED.with()), Do.ASK_LISTING);
        }
        // A learner that was removed before it had served has no directory IDs with which to ask for a repair.
        boolean seeks = state instanceof Starting
                ? isRemoved || failed.reason() instanceof NoData
                : isRemoved && leftBehind(directory) == null;
        if (!seeks) {
            return null;
        }
        if (!directory.blank() && directory.unfit() != null) {
            return to(new Ended(failed.failure()), new GiveUp(directory.unfit()));
        }
        Seeking seeking = new Seeking(isRemoved, directory.blank(), directory.directoryIds(), nowNanos, null);
        return to(seeking, Do.STOP, Do.ASK_PRESENCE);
    }

    /** Returns null if there is no cause for a repair. */
    private static @Nullable RepairReason causeOf(SupervisorState state, Failed failed) {
        Directory directory = failed.directory();
        return switch (failed.reason()) {
            case Checksum(String damage) -> RepairReason.damage(damage);
            case NoData _ -> Cause.EMPTY.reason();
            // If the store had data at the start, an operator has restored it.
            case RefusedDirectory(boolean isNew) ->
                isNew && (hasAsked(directory) || !directory.used()) ? Cause.NEW_AND_REFUSED.reason() : null;
            case Diverged(boolean isOutvoted) when isOutvoted -> Cause.DIVERGED.reason();
            case Diverged _, RemovedId _
            when hasAsked(directory) -> directory.record().reason();
            // In any other state, an operator has removed the member.
            case RemovedId _ -> state instanceof Unpublished ? leftBehind(directory) : null;
            case LostLog _ -> state instanceof Running ? leftBehind(directory) : null;
            case Diverged _, Forked _, Superseded _, Incomplete _, Other _ -> null;
        };
    }

    /**
     * The reason to repair a directory that the cluster has left behind. Returns null for files that have data but no
     * directory IDs, because nothing shows that they belong to this cluster.
     */
    private static @Nullable RepairReason leftBehind(Directory directory) {
        if (!directory.directoryIds().isEmpty()) {
            return Cause.OUTDATED.reason();
        }
        return directory.used() ? null : Cause.NEW_AND_LEFT_BEHIND.reason();
    }

    private static boolean hasAsked(Directory directory) {
        return directory.record().step() == Step.ASKING;
    }

    private @Nullable Refusal refusalToStop(RepairReason reason, Directory directory) {
        if (reason.cause().isNewDirectory() && !settings.repairsEmpty() && !hasAsked(directory)) {
            return Obstacle.VOLUME_MAY_BE_MISSING.with();
        }
        // The flags may name members that have left, so they count only if the member has never recorded its cluster.
        boolean trustsFlags = directory.record().identity().memberId() == 0 && settings.namesPeers();
        return members(directory).size() > 1 || trustsFlags ? directory.unfit() : Obstacle.NO_OTHER_MEMBER.with();
    }

    private static List<Member> members(Directory directory) {
        List<Member> recorded = directory.record().members();
        return recorded.isEmpty() ? directory.members() : recorded;
    }

    private static Request request(RepairReason reason, Directory directory) {
        RepairRecord record =
                new RepairRecord(Step.ASKING, reason, directory.record().identity(), members(directory));
        return new Request(record, directory.directoryIds(), 0);
    }

    private static Transition stop(Stopped next) {
        return to(next, Do.STOP, new RecordRequest(next.request().record()), Do.ASK);
    }

    private Transition approved(Damaged run, Directory directory, long nowNanos) {
        RepairReason reason = RepairReason.damage(run.damage());
        Refusal refusal = refusalToStop(reason, directory);
        return refusal != null
                ? to(run, new Wait(refusal))
                : stop(new Asking(request(reason, directory), run.damage(), nowNanos, run.startedNanos(), false));
    }

    private static Transition replaced(Request request, Replaced replaced) {
        RepairRecord successor = new RepairRecord(
                Step.SETTING_ASIDE, request.record().reason(), replaced.identity(), replaced.members());
        return to(new SettingAside(), new RecordSuccessor(successor), new MoveFiles(isDeletable(request, replaced)));
    }

    private static Transition refused(Stopped stopped, Refused refused, long nowNanos) {
        Wait wait = new Wait(refused.refusal());
        if (!(stopped instanceof Asking asking) || refused.idIsRemoved()) {
            return to(new Removed(stopped.request()), wait);
        }
        Long startedNanos = asking.startedNanos();
        // The member may fail again at once, so it starts at most once a second.
        boolean isNeeded = refused.refusal().lacksQuorum() && startedNanos != null && nowNanos - startedNanos >= SECOND;
        if (isNeeded || (asking.refused() && nowNanos - asking.reopenNanos() >= 0)) {
            return to(new Closed(asking.damage()), wait, Do.UNLOCK);
        }
        return to(new Asking(asking.request(), asking.damage(), asking.reopenNanos(), startedNanos, true), wait);
    }

    private static Transition identified(Stopped stopped, Identified identified, long nowNanos) {
        Request before = stopped.request();
        RepairRecord record =
                new RepairRecord(Step.ASKING, before.record().reason(), identified.identity(), identified.members());
        Request request = new Request(record, before.directoryIds(), before.identifications() + 1);
        Stopped next = stopped instanceof Asking asking
                ? new Asking(request, asking.damage(), asking.reopenNanos(), asking.startedNanos(), asking.refused())
                : new Removed(request);
        Transition then = request.identifications() <= IDENTIFICATIONS_MAX
                ? to(next, Do.ASK)
                : refused(next, new Refused(Obstacle.PEERS_DISAGREE.with(), false), nowNanos);
        List<SupervisorAction> actions = new ArrayList<>(then.actions());
        if (!record.equals(before.record())) {
            actions.addFirst(new RecordIdentity(record));
        }
        return new Transition(then.next(), actions);
    }

    /**
     * Whether the old files may be deleted later. Files without damage are always kept, because after
     * {@code --force-new-cluster} they may hold writes that the cluster lacks.
     */
    private static boolean isDeletable(Request request, Replaced replaced) {
        return request.record().reason().cause() == Cause.DAMAGED
                && DirectoryIds.confirm(replaced.peerDirectoryIds(), request.directoryIds());
    }

    static Transition to(SupervisorState next, SupervisorAction... actions) {
        return new Transition(next, List.of(actions));
    }

    private void checkInvariants(SupervisorState state, SupervisorEvent event, Transition transition) {
        SupervisorState next = transition.next();
        List<SupervisorAction> actions = transition.actions();
        check(settings.repairs() || !actions.contains(Do.ASK), "a member asks without --auto-repair");
        if (next instanceof Stopped stopped && !(state instanceof Stopped)) {
            int recorded = actions.indexOf(new RecordRequest(stopped.request().record()));
            check(recorded >= 0 && recorded < actions.indexOf(Do.ASK), "a request is sent before it is recorded");
        }
        if (actions.stream().anyMatch(MoveFiles.class::isInstance)) {
            check(
                    event instanceof Replaced
                            || (event instanceof Loaded loaded && loaded.step() == Step.SETTING_ASIDE)
                            || (event instanceof RoundEnded round
                                    && round.outcome().verdict() == PresenceRound.Verdict.JOIN),
                    "files move without a successor");
        }
        if (actions.contains(new MoveFiles(true))) {
            check(
                    state instanceof Stopped stopped
                            && !stopped.request().record().isOutdated()
                            && !stopped.request().directoryIds().isEmpty(),
                    "files that may be the only copy become deletable");
        }
        check(
                !(state instanceof Removed && next instanceof Closed)
                        || event instanceof VolumeChanged
                        || actions.contains(Do.RECORD_REMOVAL),
                "the files of a removed member are opened");
    }

    private static void check(boolean holds, String violation) {
        if (!holds) {
            throw new IllegalStateException("repair: broken invariant: " + violation);
        }
    }
}
