package dev.cairn.simulation;

import dev.cairn.member.accounting.UsageReport;
import dev.cairn.member.api.Completion;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.cairnpb.PrefixUsage;
import dev.cairn.proto.cairnpb.QuotaUsage;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.raft.RaftRole;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.history.HistoryCheck;
import dev.cairn.testing.history.Operation;
import dev.cairn.virtual.VirtualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One run: a cluster, its clients and its faults, all derived from one seed.
 *
 * <p>A run has several rounds. In each, faults occur, and the safety properties are checked after each event. Then all
 * faults end and all writes stop. The cluster has to elect a leader, answer all requests, end all leases, deliver all
 * events and bring all members to the same state. Finally the histories of the clients are checked.
 */
final class Simulation {
    private static final long SECOND = 1_000_000_000L;
    private static final long FAULTS_NANOS = 15 * SECOND;
    private static final int ROUNDS = 3;
    private static final long LATER_FAULTS_NANOS = 3 * SECOND;
    private static final int ELECTIONS_SECONDS_MAX = 60;
    private static final long HEAL_NANOS = 6 * SECOND;
    private static final int ANSWER_SECONDS_MAX = 10;
    private static final long LEASES_NANOS = 20 * SECOND;

    /** Includes the pauses between the repairs of one member. */
    private static final int REPAIRS_SECONDS_MAX = 300;

    private static final int HOPELESS_SECONDS = 20;
    private static final String TOKEN = "simulation";

    private final long seed;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Options options;
    /** The metrics are never read. The members share them to save time. */
    private final Metrics metrics = new Metrics();

    private final ClusterInvariants invariants = new ClusterInvariants(this::now);
    private final SimNetwork network;
    private final TreeMap<Long, SimMember> members = new TreeMap<>(Long::compareUnsigned);
    private final TreeMap<Long, Boolean> slowDisks = new TreeMap<>();
    private final TreeMap<Long, Long> stoppedDisks = new TreeMap<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final List<Operation> history = new ArrayList<>();
    private final List<HistoryCheck.LateRead> lateReads = new ArrayList<>();
    private final List<SimWatcher> watchers = new ArrayList<>();
    private Faults faults;
    private final Reconfigurations operator;
    private final SimMember.World world;
    private final @Nullable DiskFaults diskFaults;
    private final long clusterId;
    private final Administrator administrator;
    private int compactions;
    /** No more requests are sent. */
    private boolean quiet;

    /** No faults occur. */
    private boolean calm;

    /** Too many members are damaged for the cluster to go on. */
    private boolean quorumLost;

    /** The kind of a run. */
    enum Scenario {
        ANY,
        /** Elections occur all the time. */
        STORM,
        /** Members lose their data, and repair themselves. */
        LOSSES
    }

    /** A cluster without losses; every third one has constant elections. */
    Simulation(long seed) {
        this(seed, PlantedBug.NONE, seed % 3 == 0 ? Scenario.STORM : Scenario.ANY);
    }

    Simulation(long seed, PlantedBug bug, Scenario scenario) {
        this.seed = seed;
        scheduler = new SimScheduler(seed, () -> {});
        random = scheduler.random();
        Losses losses = scenario == Scenario.LOSSES ? Losses.draw(random) : null;
        if (losses != null) {
            options = Options.forLosses(random, losses);
        } else {
            options = scenario == Scenario.STORM ? Options.storm(random) : Options.draw(random, ExtraLoad.draw(seed));
        }
        network = new SimNetwork(scheduler, bug);
        List<Member> founders = new ArrayList<>();
        for (int i = 1; i <= options.members(); i++) {
            founders.add(member("m" + i, false));
        }
        founders.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        clusterId = MemberIdentity.clusterId(founders.stream().map(Member::id).toList());
        world = new SimMember.World(
                scheduler, network, invariants, bug, metrics, founders, losses, this::machineAt, () -> calm);
        diskFaults = losses == null ? null : new DiskFaults(this, scheduler, losses);
        founders.forEach(this::newMember);
        for (int i = 0; i < options.clients(); i++) {
            clients.add(new SimClient(i, this, scheduler, history, lateReads));
        }
        watchers.add(new SimWatcher(this, scheduler, SimClient.ALL_KEYS, SimClient.ALL_KEYS_END));
        watchers.add(new SimWatcher(this, scheduler, SimClient.ALL_KEYS, SimClient.ALL_KEYS_END));
        watchers.add(new SimWatcher(this, scheduler, SimClient.ALL_KEYS + 1, null));
        faults = new Faults(this, scheduler, network);
        administrator = new Administrator(this, scheduler);
        operator = new Reconfigurations(this, scheduler, options.eager() ? SECOND / 4 : 3 * SECOND / 2);
    }

    private static Member member(String name, boolean learner) {
        List<String> urls = List.of("http://" + name + ":2380");
        return new Member(MemberIdentity.memberId(urls, TOKEN), urls, learner, learner ? "" : name, List.of());
    }

    /** Creates a machine for a member that founds the cluster or joins it. */
    SimMember newMember(Member member) {
        SplittableRandom own = random.split();
        double rate = 1 + (options.drift() == 0 ? 0 : (random.nextDouble() * 2 - 1) * options.drift());
        VirtualClock clock = new VirtualClock(scheduler::now, rate, random.nextLong(1000 * SECOND));
        List<String> flags = world.losses() == null
                ? List.of()
                : List.of(
                        "--auto-repair",
                        "--name=" + (member.learner() ? "replica" : member.name()),
                        "--replica=" + member.learner());
        SimMember machine = new SimMember(
                world, clusterId, member, options.config(flags), clock, own, () -> syncNanos(member.id()));
        members.put(member.id(), machine);
        return machine;
    }

    private SimMember machineAt(String url) {
        return members.values().stream()
                .filter(machine -> machine.url().equals(url))
                .findFirst()
                .orElseThrow();
    }

    private @Nullable SimMember machineOf(long member) {
        return members.values().stream()
                .filter(machine -> machine.id() == member)
                .findFirst()
                .orElse(null);
    }

    private long syncNanos(long member) {
        long usual = 50_000 + random.nextLong(options.syncNanosMax());
        // A sync begins after those before it, so only the first one waits for a stopped disk.
        long begins = Objects.requireNonNull(members.get(member)).disk().freeAt();
        long standsStill = Math.max(0, stoppedDisks.getOrDefault(member, 0L) - begins);
        return standsStill + (slowDisks.getOrDefault(member, false) ? usual + random.nextLong(2 * SECOND) : usual);
    }

    private long now() {
        return scheduler.now();
    }

    Options options() {
        return options;
    }

    /** Adds to a failure of this run what has happened, and how to repeat it. */
    AssertionError explain(Throwable failure, Class<?> test) {
        return new AssertionError(
                this + " failed: " + failure.getMessage() + "\nthe end of what happened:\n" + scheduler.trace()
                        + "\nrun again: ./mvnw test -pl integration-tests/simulation -am"
                        + " -Dsurefire.failIfNoSpecifiedTests=false -Dtest=" + test.getSimpleName() + " -Dcairn.seed="
                        + seed,
                failure);
    }

    List<SimMember> members() {
        return List.copyOf(members.values());
    }

    boolean hasMachine(long member) {
        return members.containsKey(member);
    }

    /** Slows down each sync of a disk, or stops doing so. */
    void slowDisk(SimMember member, boolean slow) {
        slowDisks.put(member.address(), slow);
    }

    /** Stops a disk until this time. */
    void stopDisk(SimMember member, long until) {
        stoppedDisks.put(member.address(), until);
    }

    SimMember.@Nullable Process anyProcess() {
        List<SimMember> running =
                members.values().stream().filter(SimMember::serves).toList();
        return running.isEmpty()
                ? null
                : running.get(random.nextInt(running.size())).process();
    }

    /** A member that considers itself the leader and is not paused, if there is one. */
    SimMember.@Nullable Process anyLeader() {
        return anyLeader(true);
    }

    /** @param awake whether paused members are excluded */
    SimMember.@Nullable Process anyLeader(boolean awake) {
        List<SimMember.Process> leaders = new ArrayList<>();
        for (SimMember member : members.values()) {
            SimMember.Process process = member.process();
            if (process != null && (process.isAwake() || !awake) && process.status.leader() == member.id()) {
                leaders.add(process);
            }
        }
        return leaders.isEmpty() ? null : leaders.get(random.nextInt(leaders.size()));
    }

    /** Whether any member applied the end of the lease more than this long ago. */
    boolean hasEnded(long lease, long nanos) {
        return invariants.endedAt(lease) < scheduler.now() - nanos;
    }

    /** Whether there is no leader of a later term. */
    boolean isNewestLeader(SimMember.Process leader) {
        return members.values().stream()
                .map(SimMember::process)
                .filter(Objects::nonNull)
                .noneMatch(other -> other.raftStatus().softState().role() == RaftRole.LEADER
                        && other.status.term() > leader.status.term());
    }

    /**
     * The statistics of a run.
     *
     * @param losses the number of power cuts in which a disk lost data
     * @param changes the number of acknowledged membership changes
     * @param snapshots the number of stores that members received
     * @param compactions the number of acknowledged compactions
     * @param told the number of responses that watchers received
     * @param usersChecked how often authentication was enabled
     * @param refusals the number of rejected requests of the user without permissions
     * @param alarms the number of alarms cleared by the administrator
     * @param inflicted how members have lost their data
     * @param replaced the number of machines whose member has another ID at the end
     */
    record Outcome(
            long events,
            long operations,
            long unknown,
            long committed,
            int terms,
            long lostMessages,
            long losses,
            int changes,
            int snapshots,
            int compactions,
            int told,
            int usersChecked,
            int refusals,
            int alarms,
            int quotaRefusals,
            List<DiskFaults.Kind> inflicted,
            long replaced,
            boolean quorumLost,
            long digest) {}

    /** @throws AssertionError if any check fails */
    Outcome run() {
        return run(ROUNDS);
    }

    Outcome run(int rounds) {
        members.values().forEach(SimMember::start);
        Losses losses = world.losses();
        if (losses != null && losses.replica()) {
            addReplica();
        }
        clients.forEach(SimClient::start);
        watchers.forEach(SimWatcher::start);
        startFaults();
        administrator.start(options.extraLoad());
        if (options.reconfigures()) {
            operator.start();
        }
        if (options.compacts()) {
            compact();
        }
        scheduler.runUntil(scheduler.now() + FAULTS_NANOS);
        comeToRest();
        for (int round = 1; round < rounds && !quorumLost; round++) {
            resume();
            scheduler.runUntil(scheduler.now() + LATER_FAULTS_NANOS);
            comeToRest();
        }
        return outcome();
    }

    /** Adds a learner that serves clients and is never promoted. */
    private void addReplica() {
        Member replica = member("replica", true);
        SimMember machine = newMember(replica);
        for (int i = 0; i < ELECTIONS_SECONDS_MAX; i++) {
            scheduler.runUntil(scheduler.now() + SECOND);
            SimMember.Process leader = anyLeader();
            if (leader != null && leader.cluster.view().member(replica.id()) != null) {
                machine.start();
                return;
            } else if (leader != null) {
                leader.control.change(
                        ConfChangeType.ADD_LEARNER_NODE,
                        replica.id(),
                        MemberFormat.encode(replica),
                        Conversions.unheard());
            }
        }
        throw new AssertionError("liveness: the replica was not added");
    }

    private void startFaults() {
        calm = false;
        faults.start();
        if (diskFaults != null) {
            diskFaults.start();
        }
    }

    private void resume() {
        scheduler.note("resume");
        quiet = false;
        clients.forEach(SimClient::start);
        watchers.forEach(watcher -> watcher.steady(false));
        faults = new Faults(this, scheduler, network);
        startFaults();
        if (options.compacts()) {
            compact();
        }
    }

    /** Whether all writes have stopped. */
    boolean isQuiet() {
        return quiet;
    }

    /** Ends all faults and then all requests, and checks that everything that was begun comes to its end. */
    private void comeToRest() {
        heal();
        if (diskFaults != null && !awaitWhole(diskFaults)) {
            quorumLost = true;
            clients.forEach(SimClient::stop);
            scheduler.runUntil(scheduler.now() + HEAL_NANOS);
            checkHistory();
            return;
        }
        // Without pre-vote, candidates that cannot win disrupt the elections of those that can, for some time.
        for (int i = 0; i < ELECTIONS_SECONDS_MAX && anyLeader() == null; i++) {
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        scheduler.runUntil(scheduler.now() + HEAL_NANOS);
        settleMembership();
        // So far, clients may have reached only members that were removed without knowing it.
        for (int i = 0; i < ANSWER_SECONDS_MAX && answered() == 0; i++) {
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        clients.forEach(SimClient::stop);
        quiet = true;
        // All leases expire, and every request is answered or times out.
        scheduler.runUntil(scheduler.now() + LEASES_NANOS);
        clients.forEach(SimClient::checkAnswered);
        checkAgreement();
        checkHistory();
    }

    /** Waits for all repairs. Returns false if they wait for a quorum that is lost. */
    private boolean awaitWhole(DiskFaults disks) {
        for (int seconds = 0; !disks.isWhole(); seconds++) {
            if (seconds >= HOPELESS_SECONDS && disks.isBeyondQuorum()) {
                return false;
            }
            if (seconds == REPAIRS_SECONDS_MAX) {
                throw new AssertionError("liveness: not whole after all faults have ended: "
                        + members().stream().filter(member -> !member.isWhole()).toList());
            }
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        return true;
    }

    private Outcome outcome() {
        return new Outcome(
                scheduler.events(),
                history.size(),
                history.stream().filter(Operation::isUnknown).count(),
                invariants.committedIndex(),
                invariants.leaders(),
                network.lost(),
                members.values().stream()
                        .mapToLong(member -> member.disk().losses())
                        .sum(),
                operator.made(),
                network.snapshots(),
                compactions,
                watchers.stream()
                        .mapToInt(watcher -> watcher.watched().told().size())
                        .sum(),
                administrator.enabled(),
                administrator.refusals(),
                administrator.lifted(),
                members.values().stream().mapToInt(SimMember::quotaRefusals).sum(),
                diskFaults == null ? List.of() : diskFaults.happened(),
                members.values().stream()
                        .filter(machine -> machine.id() != machine.address())
                        .count(),
                quorumLost,
                scheduler.digest());
    }

    /** Compacts the history of keys from time to time, sometimes completely. */
    private void compact() {
        scheduler.after(SECOND / 4 + random.nextLong(2 * SECOND), "compaction", () -> {
            if (quiet) {
                return;
            }
            SimMember.Process process = anyProcess();
            if (process != null) {
                long revision = Math.max(1, process.store.currentRevision() - random.nextInt(20));
                process.propose(
                        Conversions.compaction(revision),
                        Administrator.ROOT,
                        Completion.of(answer -> compactions++, error -> {}));
            }
            compact();
        });
    }

    private void heal() {
        scheduler.note("heal");
        watchers.forEach(watcher -> watcher.steady(true));
        calm = true;
        faults.stop();
        if (diskFaults != null) {
            diskFaults.stop();
        }
        operator.stop();
        administrator.stop();
        network.healAll();
        network.become(SimNetwork.Faults.NONE);
        slowDisks.clear();
        stoppedDisks.clear();
        for (SimMember member : members()) {
            restart(member);
        }
    }

    /** Starts machines for members that were added last, and stops members that were removed without learning of it. */
    private void settleMembership() {
        SimMember.Process newest = null;
        for (SimMember member : members.values()) {
            SimMember.Process process = member.process();
            if (process != null && (newest == null || process.apply.appliedIndex() > newest.apply.appliedIndex())) {
                newest = process;
            }
        }
        if (newest != null) {
            Cluster.View view = newest.cluster.view();
            operator.startWhoIsNew(view);
            members().stream()
                    .filter(member -> view.removed().contains(member.id()))
                    .forEach(SimMember::retire);
        }
    }

    private void restart(SimMember member) {
        if (member.disk().isCut()) {
            // The process would notice the power cut only at its next disk operation, when it would no longer be
            // restarted.
            member.crash();
        }
        for (int attempt = 0; !member.isUp() && !member.isRemoved(); attempt++) {
            if (attempt > 100) {
                throw new AssertionError(member + " does not start");
            }
            member.start();
            if (world.losses() != null) {
                // If it has ended at once, it has recorded a repair, which must become durable before the next start.
                break;
            }
        }
        // From now on there are no more power cuts.
        member.disk().cutAfter(Long.MAX_VALUE);
    }

    private long answered() {
        return history.stream().filter(operation -> !operation.isUnknown()).count();
    }

    private void checkAgreement() {
        SimMember leader = null;
        for (SimMember member : members.values()) {
            SimMember.Process process = member.process();
            if (process != null
                    && process.raftStatus().softState().role() == RaftRole.LEADER
                    && (leader == null
                            || process.status.term() > require(leader).status.term())) {
                leader = member;
            }
        }
        if (leader == null) {
            throw new AssertionError("liveness: no leader after all faults have ended");
        }
        SimMember.Process leading = require(leader);
        if (answered() == 0) {
            throw new AssertionError("liveness: no request was completed");
        }
        if (leading.lessor.size() > 0) {
            throw new AssertionError("leases: " + leading.lessor.size() + " leases are left after their time");
        }
        for (long id : leading.raftStatus().progress().keySet()) {
            if (leading.cluster.view().member(id) == null) {
                throw new AssertionError("configuration: the leader " + leader + " counts " + Long.toHexString(id)
                        + ", who is no member");
            }
            SimMember.Process process = require(machineOf(id));
            if (process.apply.appliedIndex() != leading.apply.appliedIndex()
                    || process.digest() != leading.digest()
                    || !process.raftStatus()
                            .configuration()
                            .equals(leading.raftStatus().configuration())
                    || hash(process) != hash(leading)
                    || !space(process).equals(space(leading))) {
                throw new AssertionError("agreement: " + machineOf(id) + " is at " + process.apply.appliedIndex() + " "
                        + process.raftStatus().configuration() + ", the leader " + leader + " at "
                        + leading.apply.appliedIndex() + " "
                        + leading.raftStatus().configuration());
            }
        }
        int[] left = {leading.raftStatus().progress().size()};
        for (long id : leading.raftStatus().progress().keySet()) {
            SimClient.readAll(require(machineOf(id)), history, scheduler, () -> left[0]--);
        }
        scheduler.runUntil(scheduler.now() + 5 * SECOND);
        if (left[0] > 0) {
            throw new AssertionError("liveness: " + left[0] + " members do not answer reads");
        }
    }

    /** The space of all keys, after a check that the counters of the quotas equal this recount. */
    private static PrefixUsage space(SimMember.Process process) {
        try {
            PrefixUsage total = UsageReport.of(process.store, UsageRequest.getDefaultInstance(), () -> false)
                    .getTotal();
            for (QuotaUsage usage : process.store.quotas().list()) {
                if (usage.getKeys() != total.getKeys() || usage.getBytes() != total.getBytes()) {
                    throw new AssertionError("quotas: " + process.member() + " has " + usage + ", but counts " + total);
                }
            }
            return total.toBuilder().clearWrites().clearReads().build();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    private static SimMember.Process require(@Nullable SimMember member) {
        SimMember.Process process = member == null ? null : member.process();
        if (process == null) {
            throw new AssertionError("liveness: " + member + " does not run after all faults have ended");
        }
        return process;
    }

    private static int hash(SimMember.Process process) {
        try {
            return process.store.hashKv(0).hash();
        } catch (KvException e) {
            throw new AssertionError(e);
        }
    }

    private void checkHistory() {
        List<Operation> all = new ArrayList<>(history);
        clients.forEach(client -> all.addAll(client.expiries()));
        String wrong = HistoryCheck.check(
                all,
                lateReads,
                watchers.stream().map(SimWatcher::watched).toList(),
                watchers.stream().flatMap(watcher -> watcher.ended().stream()).toList());
        if (wrong != null) {
            throw new AssertionError(wrong);
        }
    }

    @Override
    public String toString() {
        return "seed " + seed + ", " + options + (world.losses() == null ? "" : ", " + world.losses());
    }
}
