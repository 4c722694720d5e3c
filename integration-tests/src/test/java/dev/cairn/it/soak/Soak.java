package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.operations.FileDamage;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rounds of a soak. In each, all workloads run and a fault occurs. Then all writes stop, and everything must come
 * to an end without further help: calls, locks, leases, events. Confined to the test's thread.
 */
final class Soak implements AutoCloseable {
    /** The member that is never restarted, so that a leak would show. */
    static final int SURVIVOR = 0;

    private static final long TICK_MILLIS = 100;

    private enum Fault {
        NONE,
        KILL,
        TERMINATE,
        PAUSE,
        ISOLATE,
        CUT_ONE_WAY,
        DAMAGE_STORE,
        DAMAGE_LOG,
        EMPTY_DISK,
    }

    private static final List<Fault> LOSSES = List.of(Fault.DAMAGE_STORE, Fault.DAMAGE_LOG, Fault.EMPTY_DISK);

    private final SoakCluster members;
    private final SplittableRandom random;
    private final Observations seen = new Observations();
    private final KeyVersions history = new KeyVersions();
    private final Workloads workloads = new Workloads();
    private final List<SoakWatchers> streams = new ArrayList<>();
    private final SoakWatchers slowStream;
    private final SoakClient operator;
    private final MemberRepairs repairs;
    private final ScheduledExecutorService ticks = Executors.newSingleThreadScheduledExecutor();

    /** Everything up to this revision is checked. */
    private long checked = 1;

    private int rounds;
    private volatile boolean working;

    Soak(SoakCluster members, long seed) {
        this.members = members;
        random = new SplittableRandom(seed);
        operator = new SoakClient(members, seen, random.split());
        List<String> many = Stream.concat(Stream.of(Workloads.HOT), Workloads.RARE_KEYS.stream())
                .toList();
        for (int i = 0; i < SoakCluster.COUNT; i++) {
            streams.add(
                    new SoakWatchers("the stream at m" + i, members.connect(i).connection(), many, seen, events -> {}));
        }
        streams.add(new SoakWatchers("the history", members.connect(1).connection(), List.of("/"), seen, history::add));
        slowStream = new SoakWatchers(
                "the slow stream", members.connect(SURVIVOR).connection(), List.of("/"), seen, events -> {});
        streams.add(slowStream);
        workloads.prepare(operator);
        repairs = new MemberRepairs(operator);
        var ignored = ticks.scheduleWithFixedDelay(
                () -> streams.forEach(SoakWatchers::tick), 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    void runRound() {
        // Even the shortest soak has a repair.
        List<Fault> faults = rounds == 1 ? LOSSES : List.of(Fault.values());
        Fault fault = faults.get(random.nextInt(faults.size()));
        workloads.beginRound(checked, rounds++ % 3 == 1);
        slowStream.slow(true);
        working = true;
        List<Thread> clients = startClients();
        try {
            endure(1000, 4000);
            fault = suffer(fault);
            endure(2000, 4000);
        } finally {
            working = false;
        }
        slowStream.slow(false);
        long stopped = System.nanoTime();
        clients.forEach(Uninterruptibles::joinUninterruptibly);
        checkProgress();
        System.out.printf(
                "soak: round %d with %s is checked up to revision %d, %d ms after its planned end%n",
                rounds, fault, checked, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stopped));
    }

    private List<Thread> startClients() {
        List<Thread> threads = new ArrayList<>();
        for (Workloads.Workload workload : workloads.all()) {
            for (int i = 0; i < workload.threads(); i++) {
                SoakClient client = new SoakClient(members, seen, random.split());
                threads.add(new Thread(() -> work(workload, client), "soak-" + workload.name()));
            }
        }
        threads.forEach(Thread::start);
        return threads;
    }

    private void work(Workloads.Workload workload, SoakClient client) {
        try {
            while (working || workloads.isBulkDue()) {
                client.attempt(() -> workload.step().accept(client));
                long think = client.random.nextInt(workload.thinkMillisMax());
                for (; think > 0 && (working || workloads.isBulkDue()); think -= TICK_MILLIS) {
                    Uninterruptibles.sleepUninterruptibly(Math.min(think, TICK_MILLIS), TimeUnit.MILLISECONDS);
                }
            }
        } catch (RuntimeException | AssertionError e) {
            seen.found(new AssertionError(workload.name() + ": " + e.getMessage(), e));
        }
    }

    /** Returns the fault that has occurred: a member that may not repair itself again yet is only killed. */
    private Fault suffer(Fault wanted) {
        int member = random.nextInt(SoakCluster.COUNT);
        int other = (member + 1 + random.nextInt(SoakCluster.COUNT - 1)) % SoakCluster.COUNT;
        int victim = member == SURVIVOR ? other : member;
        ServerProcess mortal = members.process(victim);
        Fault fault = LOSSES.contains(wanted) && !repairs.isAllowed(victim) ? Fault.KILL : wanted;
        seen.count("fault: " + fault);
        switch (fault) {
            case NONE -> {}
            case KILL, DAMAGE_LOG, EMPTY_DISK -> mortal.kill();
            case TERMINATE ->
                assertThat(mortal.terminate(SoakCluster.LIMIT))
                        .as(mortal::logTail)
                        .isZero();
            case PAUSE -> members.process(member).signal("STOP");
            case ISOLATE -> members.network.isolate(member);
            case CUT_ONE_WAY -> members.network.cut(member, other);
            case DAMAGE_STORE -> mortal.signal("STOP");
        }
        endure(1500, 6000);
        switch (fault) {
            case NONE -> {}
            case KILL, TERMINATE -> mortal.start();
            case PAUSE -> members.process(member).signal("CONT");
            case ISOLATE, CUT_ONE_WAY -> members.network.heal();
            case DAMAGE_STORE -> {
                FileDamage.RECORDS.inflict(mortal.dataDirectory());
                mortal.signal("CONT");
            }
            case DAMAGE_LOG -> {
                FileDamage.LOG.inflict(mortal.dataDirectory());
                mortal.start();
            }
            case EMPTY_DISK -> mortal.withoutData().start();
        }
        if (LOSSES.contains(fault)) {
            eventually("the repair of m" + victim, () -> repairs.checkRepaired(victim));
        }
        return fault;
    }

    /** Any duration is suitable: the test is about phases of arbitrary length. */
    private void endure(int millisMin, int millisMax) {
        Uninterruptibles.sleepUninterruptibly(random.nextInt(millisMin, millisMax), TimeUnit.MILLISECONDS);
    }

    private void checkProgress() {
        eventually(
                "the end of all leases that are not renewed",
                () -> assertThat(workloads.haveLeasesEnded(operator)).isTrue());
        for (int i = 0; i < SoakCluster.COUNT; i++) {
            int member = i;
            eventually("a read at m" + i, () -> operator.list(operator.at(member), Workloads.HOT, 0));
        }
        long revision = seen.returned();
        eventually("all revisions", () -> assertThat(history.newest()).isGreaterThanOrEqualTo(revision));
        streams.forEach(stream -> eventually("all events", () -> stream.checkComplete(history, checked, revision)));
        eventually(
                "equal hashes",
                () -> assertThat(IntStream.range(0, SoakCluster.COUNT)
                                .mapToObj(member -> hash(member, revision))
                                .distinct())
                        .hasSize(1));
        eventually("the same members", repairs::checkNoOthers);
        seen.checkClaims(history);
        workloads.checkRound(history, checked, revision);
        streams.forEach(stream -> stream.forget(revision));
        history.forgetBefore(revision);
        checked = revision;
    }

    private String hash(int member, long revision) {
        HashKVResponse response = operator.at(member).hashKv(revision);
        return response.getHash() + " after the compaction at " + response.getCompactRevision();
    }

    private void eventually(String what, Runnable check) {
        await(what)
                .atMost(SoakCluster.LIMIT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(200))
                .pollInSameThread()
                .failFast(() -> {
                    members.checkRunning();
                    seen.checkFindings();
                })
                .untilAsserted(() -> assertThat(operator.attempt(check))
                        .as("the calls succeed")
                        .isTrue());
    }

    /** How often each call, failure and fault has occurred. */
    Map<String, AtomicLong> counts() {
        return seen.counts();
    }

    @Override
    public void close() {
        ticks.shutdownNow();
    }
}
