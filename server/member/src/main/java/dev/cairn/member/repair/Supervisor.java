package dev.cairn.member.repair;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.gotext.GoErrors;
import dev.cairn.member.api.RemovedMemberException;
import dev.cairn.member.api.StartException;
import dev.cairn.member.corruption.Damage;
import dev.cairn.member.identity.RefusedDirectoryException;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.repair.RepairRecord.Step;
import dev.cairn.member.repair.SupervisorAction.AskToJoin;
import dev.cairn.member.repair.SupervisorAction.Do;
import dev.cairn.member.repair.SupervisorAction.GiveUp;
import dev.cairn.member.repair.SupervisorAction.MoveFiles;
import dev.cairn.member.repair.SupervisorAction.RecordIdentity;
import dev.cairn.member.repair.SupervisorAction.RecordMembers;
import dev.cairn.member.repair.SupervisorAction.RecordRequest;
import dev.cairn.member.repair.SupervisorAction.RecordSuccessor;
import dev.cairn.member.repair.SupervisorAction.RefuseStart;
import dev.cairn.member.repair.SupervisorAction.Wait;
import dev.cairn.member.repair.SupervisorEvent.Approved;
import dev.cairn.member.repair.SupervisorEvent.Directory;
import dev.cairn.member.repair.SupervisorEvent.Failed;
import dev.cairn.member.repair.SupervisorEvent.Fault;
import dev.cairn.member.repair.SupervisorEvent.FilesMoved;
import dev.cairn.member.repair.SupervisorEvent.Identified;
import dev.cairn.member.repair.SupervisorEvent.Loaded;
import dev.cairn.member.repair.SupervisorEvent.Published;
import dev.cairn.member.repair.SupervisorEvent.Refused;
import dev.cairn.member.repair.SupervisorEvent.Rejected;
import dev.cairn.member.repair.SupervisorEvent.Replaced;
import dev.cairn.member.repair.SupervisorEvent.Started;
import dev.cairn.member.repair.SupervisorEvent.Surveyed;
import dev.cairn.member.repair.SupervisorEvent.Tick;
import dev.cairn.member.repair.SupervisorEvent.VolumeChanged;
import dev.cairn.member.repair.SupervisorState.Closed;
import dev.cairn.member.repair.SupervisorState.Damaged;
import dev.cairn.member.repair.SupervisorState.Ended;
import dev.cairn.member.repair.SupervisorState.Retired;
import dev.cairn.member.repair.SupervisorState.Running;
import dev.cairn.member.repair.SupervisorState.Seeking;
import dev.cairn.member.repair.SupervisorState.Serving;
import dev.cairn.member.repair.SupervisorState.Stopped;
import dev.cairn.member.repair.SupervisorState.Unpublished;
import dev.cairn.member.thread.Duty;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.LostLogException;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SupervisorMachine}. It observes the member, its files and its peers, passes the observations to the
 * machine as events, and performs the resulting actions. All decisions are the machine's. Confined to one thread,
 * except for {@link #waitingFor}, {@link #activity} and {@link #presence}.
 */
public final class Supervisor implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long TICK_NANOS = 3 * SECOND;
    private static final long ROUND_POLL_NANOS = SECOND / 50;

    /** A removed member keeps running for this long, to respond to the client that removed it and to tell its peers. */
    private static final long REMOVAL_GRACE_NANOS = SECOND;

    /** The term of the entries that the initial members write before there is a leader. */
    private static final long FOUNDING_TERM = 1;

    /** Where the member runs: in a process, in an application or in the simulation. */
    public interface Host {
        Run start() throws IOException, StartException, InterruptedException;

        /**
         * Locks the data directory while no member runs.
         *
         * @param listens whether to answer at the peer URLs
         */
        Pause pause(boolean listens) throws IOException, StartException, InterruptedException;

        RepairMetrics metrics();
    }

    /** What the host holds open between two runs of the member. Closing {@code end} releases it. */
    public record Pause(Repair.Transport transport, Closeable end) {}

    /**
     * A member that has started.
     *
     * @param used see {@link #isUsed}
     * @param snapshotBytes returns the size of its store without compression, which is how stores are sent
     * @param damage returns the wrong checksum that its scrub has found, or null
     * @param serve lets it serve clients, once it is {@code published}
     */
    public record Run(
            Cluster cluster,
            boolean used,
            LongSupplier snapshotBytes,
            Repair.Transport transport,
            Supplier<@Nullable String> damage,
            CompletableFuture<?> published,
            CompletableFuture<?> removed,
            CompletableFuture<Throwable> failure,
            Runnable serve,
            Runnable close) {}

    private final ServerConfig config;
    private final RepairFiles files;
    private final Host host;
    private final SupervisorMachine machine;
    private final RefusalLog refusals = new RefusalLog();
    private volatile SupervisorState state = new Closed(null);

    /** What the stopped member tells the peers that look for their cluster; null between two answers. */
    private volatile @Nullable Presence presence;

    /** The current content of {@code repair.json}. */
    private RepairRecord record = RepairRecord.NONE;

    // The resources that the actions have opened. At most one of run and pause is set.
    private @Nullable Run run;
    private @Nullable Pause pause;
    private @Nullable Repair round;
    private @Nullable Survey survey;

    /** When the next round begins; null if none is to begin. */
    private @Nullable Long roundNanos;

    /** When the running member was first seen to be removed; null if it was not. */
    private @Nullable Long removalNanos;

    private long tickNanos;
    private long deadlineNanos;

    public Supervisor(ServerConfig config, RepairFiles files, Host host) {
        this.config = config;
        this.files = files;
        this.host = host;
        machine = new SupervisorMachine(SupervisorMachine.Settings.of(config));
        if (config.repairEmptyDataDir() && !config.autoRepair()) {
            LOG.warn("--repair-empty-data-dir has no effect without --auto-repair");
        }
    }

    /** Whether this failure of a running member may lead to a repair. If not, the member is certain to exit. */
    public static boolean mayRepair(ServerConfig config, Throwable failure) {
        Fault fault = faultOf(failure);
        return SupervisorMachine.Settings.of(config).repairs() && fault != Fault.OTHER;
    }

    private static Fault faultOf(Throwable failure) {
        if (Damage.cause(failure, LostLogException.class) != null) {
            return Fault.LOST_LOG;
        }
        if (Damage.byChecksum(failure).isPresent()) {
            return Fault.CHECKSUM;
        }
        boolean isNew = failure instanceof RefusedDirectoryException refused && refused.neverServed();
        return isNew ? Fault.REFUSED_AS_NEW : Fault.OTHER;
    }

    /**
     * Whether the store holds data when the member starts. If a directory has data but has never served, an operator
     * has restored it on purpose, and a repair must not undo that.
     */
    public static boolean isUsed(MvccStore store) {
        return store.appliedState().term() > FOUNDING_TERM || store.currentRevision() > 1;
    }

    /** Whether the member has ended for good. The host must then close whatever is still open. */
    public boolean isOver() {
        return state instanceof Ended;
    }

    /** What has ended the member after its start; null if it was removed from its cluster. */
    public @Nullable Throwable failure() {
        return state instanceof Ended ended ? ended.failure() : null;
    }

    /** The latest refusal, as a sentence. */
    public String waitingFor() {
        return refusals.latest();
    }

    /** What the stopped member waits for: {@code join} or {@code repair}. */
    public String activity() {
        return isUnattached() ? "join" : "repair";
    }

    private boolean isEmptyAndSeeking() {
        return state instanceof Seeking seeking && !seeking.wasRemoved();
    }

    private boolean isUnattached() {
        SupervisorState now = state;
        return now instanceof Seeking || now instanceof Retired;
    }

    /** The answer to a {@link Survey} during a pause; null if the member has none yet, or is about to start. */
    public @Nullable Presence presence() {
        return presence;
    }

    /**
     * Handles at most one event. Call it also whenever a future of the {@link Run} completes. If a start fails and no
     * repair follows, this method throws that failure.
     */
    @Override
    public int doWork(long nowNanos) throws IOException, StartException, InterruptedException {
        SupervisorEvent event = observe(nowNanos);
        if (event != null) {
            handle(event, nowNanos);
        }
        long waitNanos = state instanceof Closed ? 0 : round != null || survey != null ? ROUND_POLL_NANOS : SECOND;
        if (roundNanos != null) {
            waitNanos = Math.min(waitNanos, roundNanos - nowNanos);
        }
        deadlineNanos = state instanceof Serving && removalNanos == null ? tickNanos : nowNanos + waitNanos;
        return 0;
    }

    @Override
    public long nextDeadlineNanos() {
        return deadlineNanos;
    }

    /** Ends the pause, if there is one. */
    @Override
    public void onStop() throws IOException {
        Pause ending = pause;
        pause = null;
        if (ending != null) {
            ending.end().close();
        }
    }

    private @Nullable SupervisorEvent observe(long nowNanos) throws IOException, StartException {
        if (state instanceof Closed) {
            record = files.load();
            return new Loaded(record.step());
        }
        if (state instanceof Stopped stopped) {
            boolean sameVolume = files.servedIds().equals(stopped.request().directoryIds());
            return sameVolume ? advanceRound(Objects.requireNonNull(pause).transport(), nowNanos) : new VolumeChanged();
        }
        if (state instanceof Seeking seeking) {
            boolean sameVolume =
                    files.isBlank() == seeking.isBlank() && files.servedIds().equals(seeking.directoryIds());
            return sameVolume
                    ? seek(seeking, Objects.requireNonNull(pause).transport(), nowNanos)
                    : new VolumeChanged();
        }
        return state instanceof Running ? observe(Objects.requireNonNull(run), nowNanos) : null;
    }

    private @Nullable SupervisorEvent observe(Run member, long nowNanos) throws IOException {
        Throwable failure = member.failure().getNow(null);
        if (failure == null && member.removed().isDone() && config.autoJoin()) {
            removalNanos = Objects.requireNonNullElse(removalNanos, nowNanos);
            if (nowNanos - removalNanos < REMOVAL_GRACE_NANOS) {
                return null;
            }
        }
        if (failure != null || member.removed().isDone()) {
            Fault fault = failure == null ? Fault.REMOVED : faultOf(failure);
            return failed(fault, failure, member.used(), member.cluster().view().members());
        }
        if (state instanceof Unpublished) {
            return member.published().isDone() ? new Published() : null;
        }
        if (nowNanos - tickNanos >= 0) {
            tickNanos = nowNanos + TICK_NANOS;
            return new Tick(member.damage().get());
        }
        return advanceRound(member.transport(), nowNanos);
    }

    private Failed failed(Fault fault, @Nullable Throwable failure, boolean used, List<Member> members)
            throws IOException {
        // Examine the files only if a repair is possible. After any other fault, the disk is not touched again.
        boolean examines = config.autoRepair() && fault != Fault.OTHER;
        String ids = examines ? files.servedIds() : "";
        boolean blank = examines && files.isBlank();
        return new Failed(
                fault,
                failure,
                new Directory(record, ids, blank, used, members, examines ? files.moveRefusal() : null));
    }

    /** Begins a survey when one is due, and returns its outcome, or that of the round that follows it. */
    private @Nullable SupervisorEvent seek(Seeking seeking, Repair.Transport transport, long nowNanos)
            throws IOException, StartException {
        if (roundNanos != null && nowNanos - roundNanos >= 0) {
            roundNanos = null;
            FoundingPlan plan = FoundingPlan.of(config);
            survey = new Survey(seeking.wasRemoved() ? plan.allowing(false) : plan.after(record.members()), transport);
        }
        if (survey == null) {
            return advanceRound(transport, nowNanos);
        }
        Survey.Outcome outcome = survey.advance();
        if (outcome == null) {
            return null;
        }
        survey = null;
        return new Surveyed(outcome);
    }

    /** Begins a round when one is due, and returns its outcome when it has one. */
    private @Nullable SupervisorEvent advanceRound(Repair.Transport transport, long nowNanos) throws IOException {
        if (roundNanos != null && nowNanos - roundNanos >= 0) {
            roundNanos = null;
            round = Repair.toReplace(config, record, files.servedIds(), run != null, transport);
        }
        ReplaceResponse response = round == null ? null : round.advance();
        if (response == null) {
            return null;
        }
        round = null;
        return switch (response.kind()) {
            case IDENTIFIED -> new Identified(response.identity(), response.members());
            case JOIN -> new Replaced(response.identity(), response.members(), response.directoryIds());
            case REMOVED -> new Rejected(response.refusal());
            case WAIT, UNKNOWN -> new Refused(response.refusal(), response.idIsRemoved());
            case READY -> run == null ? new Refused(Obstacle.PEERS_DISAGREE.with(), false) : approved(run);
        };
    }

    private Approved approved(Run member) throws IOException {
        Refusal unfit = files.stopRefusal(member.snapshotBytes().getAsLong());
        List<Member> members = member.cluster().view().members();
        return new Approved(new Directory(record, files.servedIds(), false, member.used(), members, unfit));
    }

    private void handle(SupervisorEvent event, long nowNanos) throws IOException, StartException, InterruptedException {
        SupervisorMachine.Transition transition = machine.step(state, event, nowNanos);
        state = transition.next();
        // Before the actions, so that a member that has decided to found never reports that it is empty.
        if (!isEmptyAndSeeking()) {
            boolean waits = state instanceof Stopped || isUnattached();
            presence = waits ? Presence.stopped(EtcdUrl.texts(config.initialAdvertisePeerUrls())) : null;
        }
        for (SupervisorAction action : transition.actions()) {
            perform(action, nowNanos);
        }
    }

    private void perform(SupervisorAction action, long nowNanos)
            throws IOException, StartException, InterruptedException {
        if (action instanceof Do simple) {
            perform(simple, nowNanos);
        } else if (action instanceof RecordMembers members) {
            recordMembers(Objects.requireNonNull(run).cluster(), members.keepsRequest());
        } else if (action instanceof RecordRequest request) {
            recordRequest(request.record());
        } else if (action instanceof RecordIdentity identity) {
            save(identity.record());
        } else if (action instanceof RecordSuccessor successor) {
            recordSuccessor(successor.record());
        } else if (action instanceof MoveFiles move) {
            moveFiles(move.deletable());
            handle(new FilesMoved(), nowNanos);
        } else if (action instanceof AskToJoin ask) {
            round = Repair.toJoin(
                    config, ask.cluster(), Objects.requireNonNull(pause).transport());
        } else if (action instanceof RefuseStart refused) {
            throw new StartException(refused.refusal().text());
        } else if (action instanceof Wait wait && isUnattached()) {
            refusals.reportJoin(wait.refusal(), nowNanos);
            roundNanos = state instanceof Seeking ? Long.valueOf(nowNanos + SECOND) : null;
        } else if (action instanceof Wait wait) {
            host.metrics().postponed.increment();
            String damage = state instanceof Damaged damaged
                    ? damaged.damage()
                    : record.reason().text();
            refusals.report(wait.refusal(), damage, nowNanos);
            roundNanos = nowNanos + SECOND;
        } else {
            LOG.warn("repair: impossible; {}", ((GiveUp) action).refusal());
        }
    }

    private void perform(Do action, long nowNanos) throws IOException, StartException, InterruptedException {
        switch (action) {
            case START -> start(nowNanos);
            case SERVE -> {
                tickNanos = nowNanos;
                Objects.requireNonNull(run).serve().run();
            }
            case STOP -> {
                Run member = run;
                run = null;
                round = null;
                removalNanos = null;
                if (member != null) {
                    member.close().run();
                }
                pause = host.pause(true);
            }
            case LOCK -> {
                pause = host.pause(false);
                // Another process may have moved the files while it held the lock.
                record = files.load();
            }
            case UNLOCK -> {
                round = null;
                survey = null;
                roundNanos = null;
                LOG.info(config.autoJoin() ? "join: opening the files" : "repair: opening the files");
                onStop();
            }
            case ASK -> roundNanos = nowNanos;
            case SURVEY -> {
                FoundingPlan plan = FoundingPlan.of(config);
                if (isEmptyAndSeeking()) {
                    save(new RepairRecord(
                            record.step(), record.reason(), record.identity(), plan.union(record.members())));
                    presence = Presence.empty(plan);
                }
                roundNanos = nowNanos;
            }
            case RECORD_REMOVAL -> save(record.at(Step.REMOVED));
            case REFUSE_FORCED_START ->
                throw new StartException("--force-new-cluster is refused: a repair has replaced this member, and its"
                        + " files may be in member/set-aside; see docs/operate/lost-quorum.md#a-member-under-repair");
        }
    }

    private void start(long nowNanos) throws IOException, StartException, InterruptedException {
        if (config.autoJoin() && record.step() == Step.REMOVED) {
            // The files are not opened again. If the operator has deleted them, the member is an empty one.
            boolean blank = files.isBlank();
            StartException removed = new RemovedMemberException("the member has been removed from its cluster");
            handle(failed(blank ? Fault.NO_DATA : Fault.REMOVED, removed, true, List.of()), nowNanos);
            if (isOver()) {
                throw removed;
            }
            return;
        }
        try {
            run = host.start();
        } catch (IOException | StartException | RuntimeException e) {
            EmptiedDirectoryException emptied = Damage.cause(e, EmptiedDirectoryException.class);
            handle(failed(faultOfStart(e), e, true, emptied == null ? List.of() : emptied.members()), nowNanos);
            if (isOver()) {
                throw e;
            }
            return;
        }
        if (record.step() == Step.JOINING) {
            host.metrics().joined.increment();
        }
        if (record.step() == Step.JOINING || record.step() == Step.FOUNDING) {
            // The start has already reset the step in repair.json.
            record = record.at(Step.NONE);
        }
        handle(new Started(), nowNanos);
    }

    private Fault faultOfStart(Exception failure) throws IOException {
        if (Damage.byChecksum(failure).isPresent()) {
            return Fault.CHECKSUM;
        }
        if (Damage.cause(failure, RemovedMemberException.class) != null) {
            return Fault.REMOVED;
        }
        // Once the cluster has removed an empty member at its request, its start can fail with various errors. So if it
        // has asked, look at the files instead of the error.
        boolean isEmpty = Damage.cause(failure, EmptiedDirectoryException.class) != null
                || (record.step() == Step.ASKING && files.isEmpty());
        return isEmpty ? Fault.NO_DATA : Fault.OTHER;
    }

    /** Records the current members. Also deletes the store of an earlier repair if the disk is short of space. */
    private void recordMembers(Cluster cluster, boolean keepsRequest) {
        boolean asked = keepsRequest && record.step() == Step.ASKING;
        RepairRecord current = new RepairRecord(
                asked ? Step.ASKING : Step.NONE,
                asked ? record.reason() : RepairReason.NONE,
                cluster.identity(),
                cluster.view().members());
        try {
            if (!current.equals(record) && (config.autoRepair() || record.step() != Step.NONE)) {
                save(current);
            }
            if (config.autoRepair()) {
                files.makeRoom();
            }
        } catch (IOException e) {
            LOG.warn("repair: failed to update the files for a later repair: {}", GoErrors.text(e));
        }
    }

    private void recordRequest(RepairRecord request) throws IOException {
        if (record.step() != Step.ASKING) {
            host.metrics().begun.increment();
        }
        save(request);
        LOG.atError()
                .setMessage("repair: begun; this member asks for its replacement")
                .addKeyValue("reason", request.reason().text())
                .log();
    }

    private void recordSuccessor(RepairRecord successor) throws IOException {
        FailPoint.REPAIR_BEFORE_SAVE_ID.hit();
        // Clear set-aside before saving the record. Afterwards, it may already hold files of this repair.
        files.clearSetAside(successor.identity().memberId());
        LOG.atInfo()
                .setMessage("repair: the cluster has replaced this member")
                .addKeyValue(
                        "old-member-id", MemberIdentity.hex(record.identity().memberId()))
                .addKeyValue(
                        "local-member-id",
                        MemberIdentity.hex(successor.identity().memberId()))
                .log();
        save(successor);
        host.metrics().replaced.increment();
    }

    private void moveFiles(boolean deletable) throws IOException {
        if (record.step() == Step.SETTING_ASIDE) {
            files.setAside(deletable);
            save(record.at(Step.JOINING));
            host.metrics().setAside.increment();
            LOG.info("repair: set the old files aside");
            files.makeRoom();
        }
    }

    private void save(RepairRecord next) throws IOException {
        files.save(next);
        record = next;
    }
}
