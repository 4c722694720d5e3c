package dev.cairn.member.repair;

import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.files.FileFailures;
import dev.cairn.member.api.RemovedMemberException;
import dev.cairn.member.api.StartException;
import dev.cairn.member.corruption.Damage;
import dev.cairn.member.identity.DirectoryIds;
import dev.cairn.member.identity.RefusedDirectoryException;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.repair.RepairRecord.Step;
import dev.cairn.member.repair.ReplaceResponse.Kind;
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
 * Starts a member, stops it for a repair, and starts it again. Confined to one thread, except for {@link #waitingFor}.
 *
 * <p>A repair begins for files that fail their own checksums, for a directory without data, and for one that
 * its own cluster has left behind. It is no verdict: unless the cluster replaces the member soon, the member is started
 * on its files again, as it would be without the flag. The files move only after the replacement.
 */
public final class Supervisor implements Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final long MINUTE = 60 * SECOND;

    /** The term of the entries that founders write before there is a leader. */
    private static final long FOUNDING_TERM = 1;

    /** Where the member runs: in a process, in an application or in the simulation. */
    public interface Host {
        Run start() throws IOException, StartException, InterruptedException;

        /** Locks the data directory while no member runs. @param listens whether to answer at the peer URLs */
        Pause pause(boolean listens) throws IOException, StartException, InterruptedException;

        RepairMetrics metrics();
    }

    /** The time between two runs. */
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
    private RepairRecord record = RepairRecord.NONE;

    // At most one of these two is set.
    private @Nullable Run run;
    private @Nullable Pause pause;

    private boolean serving;
    private boolean over;
    private @Nullable Throwable failure;

    /** The wrong checksum that a run has found in the present files. */
    private @Nullable String damage;

    private String directoryIds = "";
    private @Nullable Repair round;
    private int rounds;
    private int identifications;

    /** Whether the pause follows a run. The member can then start on its files, and may be needed for a quorum. */
    private boolean hasRun;

    private long startedNanos;
    private long dueNanos;
    private long pollNanos;

    /** When the pause ends without a replacement; when the run no longer expects one that it has asked for earlier. */
    private long limitNanos;

    private long loggedNanos;
    private volatile String waitingFor = "asking the peers";

    public Supervisor(ServerConfig config, RepairFiles files, Host host) {
        this.config = config;
        this.files = files;
        this.host = host;
    }

    /** False if this failure of a running member is certain to end it. */
    public static boolean mayRepair(ServerConfig config, Throwable failure) {
        return isEnabled(config)
                && (Damage.byChecksum(failure).isPresent()
                        || Damage.cause(failure, LostLogException.class) != null
                        || (failure instanceof RefusedDirectoryException refused && refused.neverServed()));
    }

    /** Whether a store holds data at its start. If it has never served, an operator has restored it on purpose. */
    public static boolean isUsed(MvccStore store) {
        return store.appliedState().term() > FOUNDING_TERM || store.currentRevision() > 1;
    }

    /** With {@code --force-new-cluster}, the operator has chosen these files as the only copy. */
    private static boolean isEnabled(ServerConfig config) {
        return config.autoRepair() && !config.forceNewCluster();
    }

    /** Whether the member has ended for good. The host closes what is left of it. */
    public boolean isOver() {
        return over;
    }

    /** What has ended the member after its start; null if it was removed from its cluster. */
    public @Nullable Throwable failure() {
        return failure;
    }

    public String waitingFor() {
        return waitingFor;
    }

    /** Also throws the failure of a start that no repair mends. To be called when a future of the run completes. */
    @Override
    public int doWork(long nowNanos) throws IOException, StartException, InterruptedException {
        if (run != null) {
            watch(run, nowNanos);
        } else if (pause != null) {
            ask(pause, nowNanos);
        } else {
            start(nowNanos);
        }
        pollNanos = round != null ? nowNanos + SECOND / 50 : run == null && pause == null ? nowNanos : dueNanos;
        return 0;
    }

    @Override
    public long nextDeadlineNanos() {
        return pollNanos;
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

    private void start(long nowNanos) throws IOException, StartException, InterruptedException {
        record = files.load();
        if (config.forceNewCluster() && record.step().compareTo(Step.SETTING_ASIDE) >= 0) {
            throw new StartException("--force-new-cluster is refused: a repair has replaced this member, and its files"
                    + " may be in member/set-aside; see docs/lost-quorum.md#a-member-under-repair");
        }
        if (record.step() == Step.SETTING_ASIDE) {
            pause = host.pause(false);
            // Another process may have finished the step while it held the lock.
            record = files.load();
            setAside(false);
            return;
        }
        try {
            run = host.start();
        } catch (IOException | StartException | RuntimeException e) {
            EmptiedDirectoryException emptied = Damage.cause(e, EmptiedDirectoryException.class);
            // The cluster may have removed the member on its request. The start then fails for that reason.
            boolean resumes = record.step() == Step.ASKING
                    && (Damage.cause(e, RemovedMemberException.class) != null || files.isEmpty());
            String reason = emptied != null
                    ? emptied.getMessage()
                    : Damage.byChecksum(e).orElse(resumes ? record.reason() : null);
            if (!begin(reason, emptied == null ? List.of() : emptied.members(), nowNanos)) {
                throw e;
            }
            return;
        }
        if (record.step() == Step.JOINING) {
            host.metrics().joined.increment();
            record = record.at(Step.NONE);
        }
        serving = false;
        startedNanos = nowNanos;
        dueNanos = nowNanos;
        limitNanos = nowNanos + MINUTE;
    }

    private void watch(Run member, long nowNanos) throws IOException, StartException, InterruptedException {
        List<Member> seen = member.cluster().view().members();
        boolean asked = record.step() == Step.ASKING;
        Throwable thrown = member.failure().getNow(null);
        if (thrown != null) {
            damage = Damage.byChecksum(thrown).orElse(null);
            boolean isNew = mayRepair(config, thrown) && (asked || !member.used());
            String reason = damage == null && isNew ? "the peers refuse this new directory" : damage;
            boolean isOlder = Damage.cause(thrown, LostLogException.class) != null;
            over = !begin(isOlder ? outdated(member) : reason, seen, nowNanos);
            failure = over ? thrown : null;
        } else if (member.removed().isDone()) {
            over = !begin(asked ? record.reason() : serving ? null : outdated(member), seen, nowNanos);
        } else if (member.published().isDone() && (!serving || nowNanos - dueNanos >= 0)) {
            serve(member, nowNanos);
        } else if (nowNanos - dueNanos >= 0) {
            dueNanos = nowNanos + SECOND;
        }
    }

    /** Null for files that have served without directory IDs: nothing shows that they are of the peers' cluster. */
    private @Nullable String outdated(Run member) throws IOException {
        String unused = member.used() ? null : "the cluster has left this new directory behind";
        return files.servedIds().isEmpty() ? unused : RepairRecord.OUTDATED;
    }

    private void serve(Run member, long nowNanos) throws IOException, StartException, InterruptedException {
        if (round == null) {
            dueNanos = nowNanos + 3 * SECOND;
            damage = damage == null ? member.damage().get() : damage;
            maintain(member.cluster(), damage != null || nowNanos - limitNanos < 0);
        }
        if (!serving) {
            serving = true;
            member.serve().run();
        }
        if (damage == null || !isEnabled(config)) {
            return;
        }
        dueNanos = nowNanos;
        ReplaceResponse answer = advance(member.transport());
        if (answer != null) {
            long bytes = member.snapshotBytes().getAsLong();
            String obstacle = answer.kind() == Kind.READY ? files.stopRefusal(bytes) : answer.reason();
            if (obstacle != null || !begin(damage, record.members(), nowNanos)) {
                postpone(Objects.requireNonNullElse(obstacle, "the repair cannot begin"), nowNanos);
            }
        }
    }

    /** Records the members, which a damaged store could not tell, and keeps the old files from filling the disk. */
    private void maintain(Cluster cluster, boolean mayBeReplaced) {
        boolean asked = mayBeReplaced && isEnabled(config) && record.step() == Step.ASKING;
        RepairRecord current = new RepairRecord(
                asked ? Step.ASKING : Step.NONE,
                asked ? record.reason() : "",
                cluster.identity(),
                cluster.view().members());
        try {
            if (!current.equals(record) && (config.autoRepair() || record.step() == Step.ASKING)) {
                save(current);
            }
            if (config.autoRepair()) {
                files.makeRoom();
            }
        } catch (IOException e) {
            LOG.warn("repair: failed to update the files for a later repair: {}", FileFailures.text(e));
        }
    }

    /** Closes the member and begins a pause, unless the reason is null or a repair is impossible. */
    private boolean begin(@Nullable String reason, List<Member> seen, long nowNanos)
            throws IOException, StartException, InterruptedException {
        if (reason == null || !isEnabled(config)) {
            return false;
        }
        List<Member> members = record.members().isEmpty() ? seen : record.members();
        // The flags may name members that have left, so they count only if the member has never recorded its cluster.
        boolean alone = members.size() <= 1
                && (record.identity().memberId() != 0
                        || config.initialPeerUrlsOfOthers().isEmpty());
        String obstacle = alone ? "this member knows no other member" : files.moveRefusal();
        if (obstacle != null) {
            LOG.warn("repair: impossible; {}", obstacle);
            return false;
        }
        Run member = run;
        run = null;
        round = null;
        if (member != null) {
            member.close().run();
        }
        directoryIds = files.servedIds();
        pause = host.pause(directoryIds.isEmpty() || reason.equals(RepairRecord.OUTDATED));
        if (record.step() != Step.ASKING) {
            host.metrics().begun.increment();
        }
        save(new RepairRecord(Step.ASKING, reason, record.identity(), members));
        LOG.atError()
                .setMessage("repair: begun; this member asks for its replacement")
                .addKeyValue("reason", reason)
                .log();
        rounds = 0;
        identifications = 0;
        dueNanos = nowNanos;
        hasRun = member != null;
        boolean hasReadDamage =
                member != null && damage != null && member.failure().isDone();
        limitNanos = nowNanos + (!hasRun ? 30 : hasReadDamage ? 5 : 0) * SECOND;
        return true;
    }

    private void ask(Pause paused, long nowNanos) throws IOException {
        // Other IDs: a volume has been mounted meanwhile.
        if (!files.servedIds().equals(directoryIds) || (round == null && rounds > 1 && nowNanos - limitNanos >= 0)) {
            reopen();
            return;
        }
        if (nowNanos - dueNanos < 0) {
            return;
        }
        ReplaceResponse answer = advance(paused.transport());
        if (answer == null) {
            return;
        }
        RepairRecord told = new RepairRecord(Step.ASKING, record.reason(), answer.identity(), answer.members());
        if (answer.kind() == Kind.JOIN) {
            FailPoint.REPAIR_BEFORE_SAVE_ID.hit();
            // Before the record changes: after that, the directory may hold files of this repair.
            files.clearSetAside(answer.identity().memberId());
            LOG.atInfo()
                    .setMessage("repair: the cluster has replaced this member")
                    .addKeyValue(
                            "old-member-id",
                            MemberIdentity.hex(record.identity().memberId()))
                    .addKeyValue(
                            "local-member-id",
                            MemberIdentity.hex(answer.identity().memberId()))
                    .log();
            save(told.at(Step.SETTING_ASIDE));
            host.metrics().replaced.increment();
            setAside(isContained(answer));
        } else if (answer.kind() == Kind.IDENTIFIED && !told.equals(record)) {
            save(told);
            // Its own ID and its successor's are usual. Peers whose logs have diverged would alternate without end.
            if (++identifications > 2) {
                postpone("the peers disagree about the membership", nowNanos);
            }
        } else if (answer.kind() == Kind.REMOVED) {
            LOG.warn("repair: refused; this member does not belong to the cluster: {}", answer.reason());
            over = true;
        } else {
            postpone(answer.reason(), nowNanos);
            // At most one start a second, because the member may fail again at once.
            if (hasRun && answer.lacksQuorum() && nowNanos - startedNanos >= SECOND) {
                reopen();
            }
        }
    }

    private void reopen() throws IOException {
        LOG.info("repair: not granted so far; examining the files again");
        round = null;
        onStop();
    }

    /** Returns the outcome of the round when it has one. The next call begins another round. */
    private @Nullable ReplaceResponse advance(Repair.Transport transport) throws IOException {
        Repair asking = round == null ? new Repair(config, record, files.servedIds(), run != null, transport) : round;
        ReplaceResponse answer = asking.advance();
        round = answer == null ? asking : null;
        return answer;
    }

    /** Whether the peer knows the member by these very files, which then hold a part of this cluster's history. */
    private boolean isContained(ReplaceResponse answer) throws IOException {
        // Sound files stay in any case: after --force-new-cluster they may hold writes that the cluster lacks.
        return !record.isOutdated() && DirectoryIds.confirm(answer.directoryIds(), files.servedIds());
    }

    private void setAside(boolean contained) throws IOException {
        if (record.step() == Step.SETTING_ASIDE) {
            files.setAside(contained);
            save(record.at(Step.JOINING));
            damage = null;
            host.metrics().setAside.increment();
            LOG.info("repair: set the old files aside");
            files.makeRoom();
        }
        onStop();
    }

    private void postpone(String reason, long nowNanos) {
        rounds++;
        host.metrics().postponed.increment();
        if (!reason.equals(waitingFor) || nowNanos - loggedNanos >= MINUTE) {
            loggedNanos = nowNanos;
            LOG.atWarn()
                    .setMessage("repair: waiting")
                    .addKeyValue("reason", reason)
                    .addKeyValue("damage", damage == null ? record.reason() : damage)
                    .addKeyValue("see", "docs/recovery.md#when-a-repair-waits")
                    .log();
        }
        waitingFor = reason;
        dueNanos = nowNanos + SECOND;
    }

    private void save(RepairRecord next) throws IOException {
        files.save(next);
        record = next;
    }
}
