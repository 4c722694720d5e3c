package dev.cairn.simulation;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberFormat;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.memory.MemoryUse;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.simulation.plan.ExtraLoad;
import dev.cairn.simulation.plan.Joins;
import dev.cairn.simulation.plan.Losses;
import dev.cairn.simulation.plan.Workload;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.testing.history.HistoryCheck;
import dev.cairn.testing.history.Operation;
import dev.cairn.testing.history.Request;
import dev.cairn.virtual.VirtualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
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
    private static final long FAULTS_NANOS = 20 * SECOND;

    /** A change of the size takes several joins, one after the other. */
    private static final long JOIN_FAULTS_NANOS = 30 * SECOND;

    private static final int ROUNDS = 2;
    private static final long LATER_FAULTS_NANOS = 5 * SECOND;
    private static final int ELECTIONS_SECONDS_MAX = 60;
    private static final long HEAL_NANOS = 2 * SECOND;
    private static final int ANSWER_SECONDS_MAX = 10;
    private static final int REST_SECONDS_MAX = 30;

    /** Includes the pauses between the repairs of one member. */
    private static final int REPAIRS_SECONDS_MAX = 300;

    private static final int HOPELESS_SECONDS = 20;
    static final String TOKEN = "simulation";

    private final long seed;
    private final SimScheduler scheduler;
    private final SplittableRandom random;
    private final Options options;
    /** The metrics are never read. The members share them to save time. */
    private final Metrics metrics = new Metrics();

    private final SimNetwork network;
    private final TreeMap<Long, SimMember> members = new TreeMap<>(Long::compareUnsigned);
    private final TreeMap<Long, Boolean> slowDisks = new TreeMap<>();
    private final TreeMap<Long, Long> stoppedDisks = new TreeMap<>();
    private final List<SimClient> clients = new ArrayList<>();
    private final List<Operation> history = new ArrayList<>();
    private final KeyJournal journal = new KeyJournal();
    private final Clusters clusters = new Clusters(this::now, journal);
    private final LeaseLedger leases;
    private final List<LeaseHolder> holders = new ArrayList<>();
    private final List<ChangingWatchers> streams = new ArrayList<>();
    private final List<SimWatcher> watchers = new ArrayList<>();
    private Faults faults;
    private final Reconfigurations operator;
    private final World world;
    private final @Nullable DiskFaults diskFaults;
    private final @Nullable JoinFaults joinFaults;

    /** The one of these two that the run has. */
    private final @Nullable MembershipFaults membershipFaults;

    private @Nullable ReturningLeaders returns;
    private final long clusterId;
    private final Administrator administrator;
    private int compactions;

    /** When the last pause or stall ends. */
    private long disturbedUntil;

    /** No more requests are sent. */
    private boolean quiet;

    /** No faults occur. */
    private boolean calm;

    /** Too many members are damaged or removed for the cluster to go on. */
    private boolean quorumLost;

    Simulation(long seed) {
        this(seed, PlantedBug.NONE, Scenario.withoutLosses(seed));
    }

    Simulation(long seed, PlantedBug bug, Scenario scenario) {
        this.seed = seed;
        scheduler = new SimScheduler(seed, () -> {});
        random = scheduler.random();
        Losses losses = scenario == Scenario.LOSSES ? Losses.draw(random) : null;
        Joins joins = scenario == Scenario.JOINS ? Joins.draw(random) : null;
        if (joins != null) {
            options = Options.forJoins(random, joins);
        } else if (losses != null) {
            options = Options.forLosses(random, losses);
        } else if (scenario == Scenario.CHANGES) {
            options = Options.forChanges(random);
        } else if (scenario == Scenario.RETURNS) {
            options = Options.forReturningLeaders(random);
        } else {
            options = scenario == Scenario.STORM ? Options.storm(random) : Options.draw(random, ExtraLoad.draw(seed));
        }
        network = new SimNetwork(scheduler, options.faults().ordered(), bug);
        leases = new LeaseLedger(scheduler, options, clusters, journal);
        List<Member> initialMembers = new ArrayList<>();
        for (int i = 1; i <= options.members() && joins == null; i++) {
            initialMembers.add(member("m" + i, false));
        }
        initialMembers.sort((x, y) -> Long.compareUnsigned(x.id(), y.id()));
        clusterId =
                MemberIdentity.clusterId(initialMembers.stream().map(Member::id).toList());
        if (joins == null) {
            clusters.serves(clusterId);
        }
        world = new World(
                scheduler,
                network,
                options,
                clusters,
                journal,
                leases,
                bug,
                metrics,
                initialMembers,
                joins == null ? losses : new Losses(joins.size(), false, false, joins.beyondQuorum()),
                new Names(scheduler),
                () -> calm,
                false,
                true);
        diskFaults = losses == null ? null : new DiskFaults(this, scheduler, losses);
        joinFaults = joins == null ? null : new JoinFaults(this, world, joins);
        membershipFaults = joinFaults != null ? joinFaults : diskFaults;
        initialMembers.forEach(this::newMember);
        Workload workload = options.workload();
        for (int i = 0; i < workload.clients(); i++) {
            clients.add(new SimClient(i, this, world, history));
        }
        for (int i = 0; i < workload.holders(); i++) {
            holders.add(new LeaseHolder(this, world, new SimClient(clients.size() + i, this, world, history)));
        }
        for (int i = 0; i < workload.streams(); i++) {
            streams.add(new ChangingWatchers(this, world));
        }
        watchers.add(new SimWatcher(this, scheduler, SimClient.ALL_KEYS, SimClient.ALL_KEYS_END));
        watchers.add(new SimWatcher(this, scheduler, workload.keys().name(1), null));
        faults = new Faults(this, scheduler, network);
        administrator = new Administrator(this, scheduler);
        boolean hasty = options.faults().eager() || scenario == Scenario.CHANGES;
        operator = new Reconfigurations(this, scheduler, hasty ? SECOND / 4 : 3 * SECOND / 2);
    }

    /** Whether the plan lets damage hit so many voters that no quorum is left. */
    boolean mayLoseQuorum() {
        Losses losses = world.losses();
        return losses != null && losses.beyondQuorum();
    }

    static Member member(String name, boolean learner) {
        List<String> urls = List.of("http://" + name + ":2380");
        return new Member(MemberIdentity.memberId(urls, TOKEN), urls, learner, learner ? "" : name, List.of());
    }

    /** Creates a machine for a member that bootstraps the cluster or joins it. */
    SimMember newMember(Member member) {
        // A setting that differs between members must not change what they store.
        List<String> flags = List.of("--max-learners=" + (1 + (member.id() & 1)));
        if (joinFaults != null) {
            // The StatefulSet gives it the real list before it starts.
            flags = Options.joinFlags(member, List.of(member));
        } else if (diskFaults != null) {
            String name = member.learner() ? "replica" : member.name();
            flags = Options.repairFlags(true, true, name, member, world.initialMembers());
        }
        SimMember machine = newMachine(member, flags, () -> syncNanos(member.id()));
        members.put(member.id(), machine);
        return machine;
    }

    /** Creates a machine that no fault hits and no client uses. */
    SimMember newMachine(Member member, List<String> flags, LongSupplier syncNanos) {
        SplittableRandom own = random.split();
        double rate = 1 + (options.drift() == 0 ? 0 : (random.nextDouble() * 2 - 1) * options.drift());
        VirtualClock clock = new VirtualClock(scheduler::now, rate, random.nextLong(1000 * SECOND));
        return new SimMember(world, clusterId, member, options.config(flags, own), clock, own, syncNanos);
    }

    @Nullable
    SimMember machineOf(long member) {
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

    /** The limits, the last events and the state of the members, for the explanation of a failure. */
    private String trace() {
        StringBuilder text = new StringBuilder();
        members.values()
                .forEach(member ->
                        text.append(member).append(": ").append(member.limits()).append('\n'));
        text.append(scheduler.trace());
        for (SimMember member : members.values()) {
            SimProcess process = member.process();
            SimSupervision main = member.supervision();
            text.append('\n')
                    .append(member)
                    .append(": ")
                    .append(process != null ? process.raftStatus() : main != null ? main.waitingFor() : "down");
        }
        return text.toString();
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

    /** A fault that {@link #heal} cannot end lasts this long. */
    void disturbedFor(long nanos) {
        disturbedUntil = Math.max(disturbedUntil, now() + nanos);
    }

    /** Stops a disk until this time. */
    void stopDisk(SimMember member, long until) {
        stoppedDisks.put(member.address(), until);
    }

    @Nullable
    SimProcess anyProcess() {
        List<SimMember> running =
                members.values().stream().filter(SimMember::serves).toList();
        return running.isEmpty()
                ? null
                : running.get(random.nextInt(running.size())).process();
    }

    /** A member that considers itself the leader and is not paused, if there is one. */
    @Nullable
    SimProcess anyLeader() {
        return anyLeader(true);
    }

    /** @param awake whether paused members are excluded */
    @Nullable
    SimProcess anyLeader(boolean awake) {
        List<SimProcess> leaders = new ArrayList<>();
        for (SimMember member : members.values()) {
            SimProcess process = member.process();
            if (process != null && (process.isAwake() || !awake) && process.status.leader() == member.id()) {
                leaders.add(process);
            }
        }
        return leaders.isEmpty() ? null : leaders.get(random.nextInt(leaders.size()));
    }

    /**
     * The statistics of a run.
     *
     * @param unknown the number of operations that were neither answered nor refused
     * @param losses the number of power cuts in which a disk lost data
     * @param changes the number of acknowledged membership changes
     * @param snapshots the number of stores that members received
     * @param readPastReplaced the number of entries that leaders have read from files which also hold a replaced one
     *     with that index
     * @param compactions the number of acknowledged compactions
     * @param renewals the number of acknowledged renewals
     * @param locks how often the lock was taken
     * @param told the number of responses that watchers received
     * @param usersChecked how often authentication was enabled
     * @param refusals the number of rejected requests of the user without permissions
     * @param alarms the number of alarms cleared by the administrator
     * @param overdrawn the accounts of log and store, if a member has overdrawn them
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
            int readPastReplaced,
            int compactions,
            int renewals,
            int locks,
            int told,
            int usersChecked,
            int refusals,
            int alarms,
            int quotaRefusals,
            Set<MemoryUse> overdrawn,
            List<DiskFaults.Kind> inflicted,
            long replaced,
            boolean quorumLost,
            JoinFaults.Outcome joins,
            long digest) {}

    /** @throws AssertionError if any check fails */
    Outcome run() {
        return run(ROUNDS);
    }

    Outcome run(int rounds) {
        try {
            return runRounds(rounds);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + "\n" + this + "\nthe end of what happened:\n" + trace(), e);
        }
    }

    private Outcome runRounds(int rounds) {
        members.values().forEach(SimMember::start);
        if (joinFaults != null) {
            joinFaults.install();
        }
        Losses losses = world.losses();
        if (losses != null && losses.replica()) {
            addReplica();
        }
        clients.forEach(SimClient::start);
        holders.forEach(LeaseHolder::start);
        watchers.forEach(SimWatcher::start);
        streams.forEach(ChangingWatchers::start);
        if (options.workload().readMillisMax() > 0) {
            readEverywhere();
        }
        startFaults();
        administrator.start(options.extraLoad());
        if (options.reconfigures()) {
            operator.start();
        }
        if (options.compacts()) {
            compact();
        }
        defragment();
        scheduler.runUntil(scheduler.now() + (joinFaults == null ? FAULTS_NANOS : JOIN_FAULTS_NANOS));
        comeToRest();
        for (int round = 1; round < rounds && !quorumLost; round++) {
            resume();
            scheduler.runUntil(scheduler.now() + LATER_FAULTS_NANOS);
            comeToRest();
        }
        Outcome outcome = outcome();
        watchers.forEach(SimWatcher::leave);
        streams.forEach(ChangingWatchers::leave);
        IdleMemory.check(members(), scheduler);
        return outcome;
    }

    /** Adds a learner that serves clients and is never promoted. */
    private void addReplica() {
        Member replica = member("replica", true);
        SimMember machine = newMember(replica);
        for (int i = 0; i < ELECTIONS_SECONDS_MAX; i++) {
            scheduler.runUntil(scheduler.now() + SECOND);
            SimProcess leader = anyLeader();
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
        if (membershipFaults != null) {
            membershipFaults.start();
        }
        if (options.readsBack()) {
            returns = new ReturningLeaders(this, world);
            returns.start();
        }
    }

    private void resume() {
        scheduler.note("resume");
        quiet = false;
        watchers.forEach(watcher -> watcher.steady(false));
        faults = new Faults(this, scheduler, network);
        startFaults();
    }

    /** Whether all writes have stopped. */
    boolean isQuiet() {
        return quiet;
    }

    /** Ends all faults and then all requests, and checks that everything that was begun comes to its end. */
    private void comeToRest() {
        heal();
        scheduler.runUntil(Math.max(disturbedUntil, network.lateCallsEnd() + SECOND));
        if (membershipFaults != null && !awaitWhole(membershipFaults)) {
            quorumLost = true;
            quiet = true;
            checkHistory();
            return;
        }
        // Without pre-vote, candidates that cannot win disrupt the elections of those that can, for some time.
        for (int i = 0; i < ELECTIONS_SECONDS_MAX && anyLeader() == null; i++) {
            settleMembership();
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        scheduler.runUntil(scheduler.now() + HEAL_NANOS);
        settleMembership();
        // So far, clients may have reached only members that were removed without knowing it.
        for (int i = 0; i < ANSWER_SECONDS_MAX && !hasAnswered(); i++) {
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        quiet = true;
        // All leases expire, and every request is answered or times out. Rest must last, since messages may be on their
        // way.
        long since = now();
        long backlogEnd = Agreement.highestMatch(this);
        for (int steps = 0, rested = 0; rested < 2; steps++) {
            long committedBefore = clusters.serving().committedIndex();
            scheduler.runUntil(now() + SECOND / 2);
            settleMembership();
            String unrest = unrest();
            rested = unrest == null ? rested + 1 : 0;
            if (operator.hasRiskedQuorum() && anyLeader() == null) {
                quorumLost = true;
                checkHistory();
                return;
            }
            if (unrest != null && steps >= 2 * REST_SECONDS_MAX) {
                throw new AssertionError(unrest);
            }
            // A revocation cannot overtake the entries that a flood has left in the log. A new leader may drop them.
            backlogEnd = Math.min(backlogEnd, Agreement.highestMatch(this));
            if (clusters.serving().committedIndex() < backlogEnd) {
                since = now();
                // With tiny messages that takes long, so only the time in which nothing is committed counts.
                steps -= clusters.serving().committedIndex() > committedBefore ? 1 : 0;
            }
            leases.checkEnded(since);
        }
        Agreement.followers(this).forEach(process -> process.checks.atRest());
        Progress.check(Agreement.followers(this), clients.get(0), scheduler);
        checkHistory();
    }

    /** What has not come to its end yet; null if all has. */
    private @Nullable String unrest() {
        for (SimMember member : members.values()) {
            SimProcess process = member.process();
            String open = process == null ? null : process.requests.anyOpen();
            if (open != null) {
                return "liveness: " + member + " has not answered " + open;
            }
            String unfinished = process == null ? null : process.checks.unfinished();
            if (unfinished != null) {
                return unfinished;
            }
        }
        String disagreement = Agreement.violation(this);
        if (disagreement != null) {
            return disagreement;
        }
        if (!hasAnswered()) {
            return "liveness: no request was completed";
        }
        return Stream.concat(
                        watchers.stream().map(watcher -> watcher.missing(journal)),
                        streams.stream().map(ChangingWatchers::missing))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    /** Reads at every member, without waiting for answers. So reads follow all writes and all faults closely. */
    private void readEverywhere() {
        long nanosMax = 1_000_000 * options.workload().readMillisMax() / members.size();
        scheduler.after(random.nextLong(nanosMax), "reader", () -> {
            SimProcess process = calm ? null : anyProcess();
            if (process != null) {
                process.services.read(Conversions.unheard());
            }
            readEverywhere();
        });
    }

    /** Waits for all repairs. Returns false if they wait for a quorum that is lost. */
    private boolean awaitWhole(MembershipFaults losses) {
        for (int seconds = 0; !losses.isWhole(); seconds++) {
            if (seconds >= HOPELESS_SECONDS && losses.isBeyondQuorum()) {
                return false;
            }
            if (seconds == REPAIRS_SECONDS_MAX) {
                throw new AssertionError("liveness: not whole after all faults have ended: "
                        + members().stream()
                                .filter(member -> !member.isRemoved() && !member.isWhole())
                                .toList());
            }
            // A long wait is cheaper without clients.
            quiet = seconds >= HOPELESS_SECONDS;
            scheduler.runUntil(scheduler.now() + SECOND);
        }
        quiet = false;
        return true;
    }

    private Outcome outcome() {
        return new Outcome(
                scheduler.events(),
                history.size(),
                history.stream().filter(Operation::isUnknown).count()
                        - clients.stream().mapToInt(SimClient::refused).sum(),
                clusters.serving().committedIndex(),
                clusters.serving().leaders(),
                network.lost(),
                members.values().stream()
                        .mapToLong(member -> member.disk().losses())
                        .sum(),
                operator.made(),
                network.snapshots(),
                clusters.serving().readPastReplaced(),
                compactions,
                leases.renewals(),
                leases.locks(),
                watchers.stream().mapToInt(SimWatcher::responses).sum(),
                administrator.enabled(),
                administrator.refusals(),
                administrator.lifted(),
                quotaRefusals(),
                clusters.serving().overdrawn(),
                diskFaults == null ? List.of() : diskFaults.happened(),
                members.values().stream()
                        .filter(machine -> machine.id() != machine.address())
                        .count(),
                quorumLost,
                joinFaults == null ? JoinFaults.Outcome.NONE : joinFaults.finish(),
                scheduler.digest());
    }

    /** Compacts the history of keys from time to time, sometimes completely. */
    private void compact() {
        scheduler.after(SECOND / 4 + random.nextLong(2 * SECOND), "compaction", () -> {
            SimProcess process = quiet ? null : anyProcess();
            if (process != null) {
                long revision =
                        Math.max(1, process.store.currentRevision() - random.nextInt(random.nextBoolean() ? 3 : 20));
                journal.compacting(revision);
                process.services.propose(
                        Conversions.compaction(revision),
                        Administrator.ROOT,
                        Completion.of(
                                answer -> {
                                    compactions++;
                                    journal.compacted(revision);
                                },
                                error -> {}));
            }
            compact();
        });
    }

    private void defragment() {
        scheduler.after(random.nextLong(20 * SECOND), "defragmentation", () -> {
            SimProcess process = calm ? null : anyProcess();
            if (process != null) {
                process.defragment();
            }
            defragment();
        });
    }

    private void heal() {
        scheduler.note("heal");
        watchers.forEach(watcher -> watcher.steady(true));
        calm = true;
        faults.stop();
        if (membershipFaults != null) {
            membershipFaults.stop();
        }
        if (returns != null) {
            returns.stop();
        }
        operator.stop();
        administrator.stop();
        network.healAll();
        network.become(SimNetwork.Faults.NONE);
        slowDisks.clear();
        stoppedDisks.clear();
        for (SimMember member : members()) {
            // The syncs that a slow disk has accepted keep their durations.
            disturbedFor(member.disk().freeAt() - now());
            restart(member);
        }
    }

    /** Starts machines for members that were added last, and stops members that were removed without learning of it. */
    private void settleMembership() {
        SimProcess newest = null;
        for (SimMember member : members.values()) {
            SimProcess process = member.process();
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

    /**
     * Whether a request has been completed. A prefix quota or a NOSPACE alarm may refuse every write of a run, and such
     * a write has no answer in the history. {@link Progress} still requires a write and a read of that cluster.
     */
    private boolean hasAnswered() {
        return history.stream().anyMatch(operation -> !operation.isUnknown())
                || quotaRefusals() > 0
                || members.values().stream()
                        .map(SimMember::process)
                        .anyMatch(process ->
                                process != null && !process.services.noSpace().isEmpty());
    }

    private int quotaRefusals() {
        return members.values().stream().mapToInt(SimMember::quotaRefusals).sum();
    }

    private void checkHistory() {
        List<Operation> all = new ArrayList<>(history);
        all.addAll(leases.expiries());
        if (quorumLost) {
            // No member answers a last read. Without one, the order would end before the last unanswered writes.
            Request.Range keys = new Request.Range(SimClient.ALL_KEYS, SimClient.ALL_KEYS_END);
            all.add(new Operation(-1, keys, now() + 1, now() + 2, journal.newestKeys()));
        }
        String wrong = HistoryCheck.check(
                all,
                List.of(),
                List.of(),
                Stream.concat(
                                Stream.of(journal.asWatcher()),
                                watchers.stream().flatMap(watcher -> watcher.watched().stream()))
                        .toList());
        if (wrong != null) {
            throw new AssertionError(wrong);
        }
    }

    @Override
    public String toString() {
        Object plan = joinFaults != null ? joinFaults.plan() : world.losses();
        return "seed " + seed + ", " + options + (plan == null ? "" : ", " + plan);
    }
}
