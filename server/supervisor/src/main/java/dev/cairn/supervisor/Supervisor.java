package dev.cairn.supervisor;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.loops.Duty;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.supervisor.SupervisorAction.AskToJoin;
import dev.cairn.supervisor.SupervisorAction.Check;
import dev.cairn.supervisor.SupervisorAction.Do;
import dev.cairn.supervisor.SupervisorAction.GiveUp;
import dev.cairn.supervisor.SupervisorAction.MoveFiles;
import dev.cairn.supervisor.SupervisorAction.RecordIdentity;
import dev.cairn.supervisor.SupervisorAction.RecordMembers;
import dev.cairn.supervisor.SupervisorAction.RecordRequest;
import dev.cairn.supervisor.SupervisorAction.RecordSuccessor;
import dev.cairn.supervisor.SupervisorAction.RefuseStart;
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
import dev.cairn.supervisor.SupervisorState.Checking;
import dev.cairn.supervisor.SupervisorState.Closed;
import dev.cairn.supervisor.SupervisorState.Copy;
import dev.cairn.supervisor.SupervisorState.Damaged;
import dev.cairn.supervisor.SupervisorState.Ended;
import dev.cairn.supervisor.SupervisorState.Retired;
import dev.cairn.supervisor.SupervisorState.Running;
import dev.cairn.supervisor.SupervisorState.Seeking;
import dev.cairn.supervisor.SupervisorState.Serving;
import dev.cairn.supervisor.SupervisorState.SettingAside;
import dev.cairn.supervisor.SupervisorState.Starting;
import dev.cairn.supervisor.SupervisorState.Stopped;
import dev.cairn.supervisor.SupervisorState.Unpublished;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.files.RepairJournal;
import dev.cairn.supervisor.join.BootstrapConsent;
import dev.cairn.supervisor.join.CopyCheck;
import dev.cairn.supervisor.join.Poll;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.RepairRecord.Step;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.telemetry.metrics.RepairMetrics;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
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

    /** A removed member keeps running for this long, to respond to the client that removed it and to tell its peers. */
    public static final long REMOVAL_GRACE_NANOS = SECOND;

    /** The term of the entries that the initial members write before there is a leader. */
    private static final long BOOTSTRAP_TERM = 1;

    /** Where the member runs: in a process, in an application or in the simulation. */
    public interface Host {
        Run start() throws IOException, StartException, InterruptedException;

        /**
         * Locks the data directory while no member runs.
         *
         * @param listens whether to answer at the peer URLs
         */
        Pause pause(boolean listens) throws IOException, StartException, InterruptedException;

        /**
         * Looks for backups of the planned cluster where the member would write its own. Called during a pause; never
         * blocks. The result is empty if there are none, or if the member takes no backups.
         */
        CompletableFuture<Optional<Refusal>> consultBackups(BootstrapPlan plan);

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
    private final RepairJournal journal;
    private final PeerRounds rounds = new PeerRounds();
    private final RefusalLog refusals = new RefusalLog();
    private volatile SupervisorState state = new Closed(null);

    /** What the stopped member tells the peers that look for their cluster; null between two answers. */
    private volatile @Nullable Presence presence;

    // The resources that the actions have opened. At most one of run and pause is set.
    private @Nullable Run run;
    private @Nullable Pause pause;

    /** Whether {@code --force-new-cluster} acts in this process; null until the files have been looked at. */
    private @Nullable Boolean forced;

    /** The volume on whose files the machine has last decided. */
    private RepairFiles.@Nullable Volume examined;

    /** When the running member was first seen to be removed; null if it was not. */
    private @Nullable Long removalNanos;

    private long tickNanos;
    private long deadlineNanos;

    public Supervisor(ServerConfig config, RepairFiles files, Host host) {
        this.config = config;
        this.files = files;
        this.host = host;
        journal = new RepairJournal(files, config.autoRepair(), host::metrics);
        if (config.repairEmptyDataDir() && !config.autoRepair()) {
            LOG.warn("--repair-empty-data-dir has no effect without --auto-repair");
        }
    }

    /** Whether this failure of a running member may lead to a repair. If not, the member is certain to exit. */
    public static boolean mayRepair(ServerConfig config, Throwable failure) {
        return config.autoRepair() && StopReason.of(failure).mayBeRepaired();
    }

    /**
     * Whether the store holds data when the member starts. If a directory has data but has never served, an operator
     * has restored it on purpose, and a repair must not undo that.
     */
    public static boolean isUsed(SharedStore store) {
        return store.appliedState().term() > BOOTSTRAP_TERM || store.currentRevision() > 1;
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
        return switch (state) {
            case Seeking _, Checking _, Retired _, Copy _ -> true;
            case Closed _, Starting _, Running _, Stopped _, SettingAside _, Ended _ -> false;
        };
    }

    /** The answer to a {@link PresenceRound} during a pause; null if the member has none yet, or is about to start. */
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
        long waitNanos = state instanceof Closed ? 0 : Math.min(SECOND, rounds.waitNanos(nowNanos));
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

    private @Nullable SupervisorEvent observe(long nowNanos) throws IOException {
        return switch (state) {
            case Closed _ -> load();
            case Running _ -> observe(Objects.requireNonNull(run), nowNanos);
            case Stopped _, Seeking _, Checking _ ->
                files.volume().equals(examined) ? rounds.advance(nowNanos) : new VolumeChanged();
            // A retired member joins with whatever files it then has, so a change of them does not concern it yet.
            case Retired _ -> rounds.advance(nowNanos);
            // The actions that enter Starting and SettingAside also leave them.
            case Starting _, SettingAside _, Copy _, Ended _ -> null;
        };
    }

    private Loaded load() throws IOException {
        journal.load();
        RepairRecord record = journal.record();
        if (forced == null) {
            forced = files.isForceDue(config, record);
        }
        if (!settings().joins()) {
            return new Loaded(record.step(), null);
        }
        examined = files.volume();
        return new Loaded(record.step(), CopyCheck.of(config, record, files.storedIds()));
    }

    private SupervisorMachine.Settings settings() {
        return SupervisorMachine.Settings.of(config, Objects.requireNonNull(forced));
    }

    private @Nullable SupervisorEvent observe(Run member, long nowNanos) throws IOException {
        Throwable failure = member.failure().getNow(null);
        if (failure == null && member.removed().isDone() && settings().joins()) {
            removalNanos = Objects.requireNonNullElse(removalNanos, nowNanos);
            if (nowNanos - removalNanos < REMOVAL_GRACE_NANOS) {
                return null;
            }
        }
        if (failure != null || member.removed().isDone()) {
            StopReason reason = failure == null ? new StopReason.RemovedId() : StopReason.of(failure);
            return failed(
                    reason, failure, member.used(), member.cluster().view().members());
        }
        if (state instanceof Unpublished) {
            return member.published().isDone() ? new Published() : null;
        }
        if (nowNanos - tickNanos >= 0) {
            tickNanos = nowNanos + TICK_NANOS;
            return new Tick(member.damage().get());
        }
        return rounds.advance(nowNanos);
    }

    private Failed failed(StopReason reason, @Nullable Throwable failure, boolean used, List<Member> members)
            throws IOException {
        // Examine the files only if a repair is possible. After any other fault, the disk is not touched again.
        boolean examines = config.autoRepair() && reason.mayBeRepaired();
        Directory directory = examines
                ? examine(used, members, files.moveRefusal())
                : new Directory(journal.record(), "", false, used, members, null);
        return new Failed(reason, failure, directory);
    }

    private Directory examine(boolean used, List<Member> members, @Nullable Refusal unfit) throws IOException {
        RepairFiles.Volume volume = files.volume();
        examined = volume;
        return new Directory(journal.record(), files.servedIds(), volume.isBlank(), used, members, unfit);
    }

    private Repair.Transport transport() {
        return run != null ? run.transport() : Objects.requireNonNull(pause).transport();
    }

    private void startPresenceRounds(long nowNanos) throws IOException, StartException {
        BootstrapPlan listed = BootstrapPlan.of(config);
        if (!isEmptyAndSeeking()) {
            rounds.start(() -> roundOf(listed.allowing(false), null), nowNanos);
            return;
        }
        BootstrapPlan plan = listed.after(journal.record().members());
        BootstrapConsent consent = new BootstrapConsent(listed, journal, () -> host.consultBackups(listed), nowNanos);
        presence = consent.presence();
        rounds.start(() -> roundOf(plan, consent), nowNanos);
    }

    /** @param consent null if the member has data */
    private PeerRounds.Round roundOf(BootstrapPlan plan, @Nullable BootstrapConsent consent) {
        PresenceRound round = new PresenceRound(plan, transport());
        return nowNanos -> {
            PresenceRound.Outcome outcome = round.advance();
            if (outcome != null && consent != null) {
                outcome = consent.review(outcome, nowNanos);
                presence = consent.presence();
            }
            return outcome == null ? null : new RoundEnded(outcome);
        };
    }

    /** A round in which a retired member asks its former peers whether it is listed again. */
    private PeerRounds.Round askForListing() {
        RepairRecord record = journal.record();
        List<String> own = EtcdUrl.texts(config.initialAdvertisePeerUrls());
        Poll poll = new Poll(transport(), own);
        poll.ask(config.initialPeerUrlsOfOthers());
        record.members().forEach(member -> poll.ask(member.peerUrls()));
        return nowNanos -> poll.isComplete()
                ? new ListChecked(
                        poll.answers().values().stream().anyMatch(peer -> peer.recalls(record.identity(), own)))
                : null;
    }

    private PeerRounds.Round roundOf(CopyCheck check) {
        Poll poll = new Poll(transport(), List.of());
        poll.ask(check.peerUrls());
        return nowNanos -> poll.isComplete() ? new Checked(check.refusal(poll.answers())) : null;
    }

    private PeerRounds.Round roundOf(Repair repair) {
        return nowNanos -> {
            ReplaceResponse response = repair.advance();
            return response == null ? null : eventOf(response);
        };
    }

    private PeerRounds.Round askForReplacement() throws IOException {
        return roundOf(Repair.toReplace(config, journal.record(), files.servedIds(), run != null, transport()));
    }

    private SupervisorEvent eventOf(ReplaceResponse response) throws IOException {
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
        return new Approved(examine(member.used(), members, unfit));
    }

    private void handle(SupervisorEvent event, long nowNanos) throws IOException, StartException, InterruptedException {
        SupervisorMachine.Transition transition = new SupervisorMachine(settings()).step(state, event, nowNanos);
        state = transition.next();
        // Before the actions, so that a member that has decided to bootstrap never reports that it is empty.
        if (!isEmptyAndSeeking() && !waitsAsFormerMember()) {
            presence = null;
        }
        for (SupervisorAction action : transition.actions()) {
            perform(action, nowNanos);
        }
        // After the actions, because the directory IDs are complete only when the member has stopped.
        if (waitsAsFormerMember()) {
            List<String> urls = EtcdUrl.texts(config.initialAdvertisePeerUrls());
            presence = Presence.stopped(urls, journal.record().members(), Objects.toString(files.storedIds(), ""));
        }
    }

    private boolean waitsAsFormerMember() {
        return state instanceof Stopped || (isUnattached() && !isEmptyAndSeeking());
    }

    private void perform(SupervisorAction action, long nowNanos)
            throws IOException, StartException, InterruptedException {
        switch (action) {
            case Do simple -> perform(simple, nowNanos);
            case RecordMembers(boolean keepsRequest) ->
                journal.recordMembers(Objects.requireNonNull(run).cluster(), keepsRequest);
            case RecordRequest(RepairRecord record) -> journal.recordRequest(record);
            case RecordIdentity(RepairRecord record) -> journal.save(record);
            case RecordSuccessor(RepairRecord record) -> journal.recordSuccessor(record);
            case MoveFiles(boolean deletable) -> {
                journal.moveFiles(deletable);
                handle(new FilesMoved(), nowNanos);
            }
            case AskToJoin(RepairRecord cluster) ->
                rounds.followWith(roundOf(Repair.toJoin(config, cluster, transport())));
            case Check(CopyCheck check) -> rounds.start(() -> roundOf(check), nowNanos);
            case Retire(Refusal refusal) -> refusals.reportJoin(refusal, nowNanos);
            case RefuseStart(Refusal refusal) -> throw new StartException(refusal.text());
            case Wait(Refusal refusal) -> postpone(refusal, nowNanos);
            case GiveUp(Refusal refusal) -> LOG.warn("repair: impossible; {}", refusal);
        }
    }

    private void postpone(Refusal refusal, long nowNanos) {
        if (isUnattached()) {
            refusals.reportJoin(refusal, nowNanos);
        } else {
            host.metrics().postponed.increment();
            String damage = state instanceof Damaged damaged
                    ? damaged.damage()
                    : journal.record().reason().text();
            refusals.report(refusal, damage, nowNanos);
        }
        rounds.repeatAt(nowNanos + SECOND);
    }

    private void perform(Do action, long nowNanos) throws IOException, StartException, InterruptedException {
        switch (action) {
            case START -> start(nowNanos);
            case SKIP_START -> skipStart(nowNanos);
            case SERVE -> {
                tickNanos = nowNanos;
                Objects.requireNonNull(run).serve().run();
            }
            case STOP -> {
                Run member = run;
                run = null;
                rounds.cancel();
                removalNanos = null;
                if (member != null) {
                    member.close().run();
                }
                pause = host.pause(true);
            }
            case LOCK -> {
                pause = host.pause(false);
                // Another process may have moved the files while it held the lock.
                journal.load();
            }
            case UNLOCK -> {
                rounds.cancel();
                LOG.info(config.autoJoin() ? "join: opening the files" : "repair: opening the files");
                onStop();
            }
            case ASK -> rounds.start(this::askForReplacement, nowNanos);
            case ASK_PRESENCE -> startPresenceRounds(nowNanos);
            case ASK_LISTING -> rounds.start(this::askForListing, nowNanos);
            case RECORD_REMOVAL -> journal.save(journal.record().at(Step.REMOVED));
            case REFUSE_FORCED_START ->
                throw new StartException("--force-new-cluster is refused: a repair has replaced this member, and its"
                        + " files may be in member/set-aside; see docs/operate/restore.md#a-member-under-repair");
        }
    }

    private void skipStart(long nowNanos) throws IOException, StartException, InterruptedException {
        StopException removed =
                new StopException(new StopReason.RemovedId(), "the member has been removed from its cluster");
        // If the operator has deleted the files, the member is an empty one.
        StopReason reason = files.isBlank() ? new StopReason.NoData(List.of()) : removed.reason();
        handle(failed(reason, removed, true, List.of()), nowNanos);
        if (isOver()) {
            throw removed;
        }
    }

    private void start(long nowNanos) throws IOException, StartException, InterruptedException {
        try {
            run = host.start();
        } catch (IOException | StartException | RuntimeException e) {
            StopReason reason = reasonOfStart(e);
            List<Member> members = reason instanceof StopReason.NoData empty ? empty.members() : List.of();
            handle(failed(reason, e, true, members), nowNanos);
            if (isOver()) {
                throw e;
            }
            return;
        }
        journal.started();
        handle(new Started(), nowNanos);
    }

    private StopReason reasonOfStart(Exception failure) throws IOException {
        StopReason reason = StopReason.of(failure);
        // Once the cluster has removed an empty member at its request, its start can fail with various errors. So if it
        // has asked, look at the files instead of the error.
        boolean isEmpty = !reason.mayBeRepaired() && journal.record().step() == Step.ASKING && files.isEmpty();
        return isEmpty ? new StopReason.NoData(List.of()) : reason;
    }
}
