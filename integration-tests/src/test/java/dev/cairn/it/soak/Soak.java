package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.proto.etcdserverpb.HashKVResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rounds of a soak. In each, all workloads run and two disturbances occur at once. Then all writes stop, and
 * everything must come to an end without further help: calls, locks, leases, events. Confined to the test's thread.
 */
final class Soak implements AutoCloseable {
    /** The member that is never restarted, so that a leak would show. */
    static final int SURVIVOR = 0;

    private static final long TICK_MILLIS = 100;

    private final SoakCluster members;
    private final SplittableRandom random;
    private final Observations seen = new Observations();
    private final KeyVersions history = new KeyVersions();
    private final Workloads workloads = new Workloads();
    private final List<SoakWatchers> streams = new ArrayList<>();
    private final SoakWatchers slowStream;
    private final SoakClient operator;
    private final MemberRepairs repairs;
    private final Disturbances disturbances;
    private final KeptLeases leases;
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
        disturbances = new Disturbances(members, workloads, repairs, this::newClient);
        leases = new KeptLeases(members, operator);
        var ignored = ticks.scheduleWithFixedDelay(
                () -> streams.forEach(SoakWatchers::tick), 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private synchronized SoakClient newClient() {
        return new SoakClient(members, seen, random.split());
    }

    void runRound(List<Disturbance> pair) {
        Map<Disturbance, Integer> victims = victimsOf(pair);
        System.out.println("soak: round " + ++rounds + " with " + victims);
        workloads.beginRound(checked);
        leases.beginRound();
        slowStream.slow(true);
        working = true;
        List<Thread> clients = startClients();
        try {
            endure(500, 1500);
            Parallel.forEach(pair, each -> each.action.inflict(disturbances, victims.getOrDefault(each, SURVIVOR)));
            endure(500, 1500);
        } finally {
            working = false;
        }
        slowStream.slow(false);
        clients.forEach(Uninterruptibles::joinUninterruptibly);
        seen.expectNoSpace(false);
        checkProgress();
        leases.check(cutOff(victims));
    }

    /** A disturbance that takes a process has it to itself, and spares the survivor. */
    private Map<Disturbance, Integer> victimsOf(List<Disturbance> pair) {
        Map<Disturbance, Integer> victims = new EnumMap<>(Disturbance.class);
        List<Integer> free =
                new ArrayList<>(IntStream.range(0, SoakCluster.COUNT).boxed().toList());
        for (Disturbance each : pair) {
            if (each.target.takesProcess()) {
                victims.put(each, free.remove(random.nextInt(SURVIVOR + 1, free.size())));
            }
        }
        pair.forEach(each -> victims.putIfAbsent(each, free.get(random.nextInt(free.size()))));
        return victims;
    }

    private static Set<Integer> cutOff(Map<Disturbance, Integer> victims) {
        Set<Integer> found = new HashSet<>();
        victims.forEach((disturbance, member) -> {
            if (disturbance.target != Disturbance.Target.ANY) {
                found.add(member);
            }
            if (disturbance == Disturbance.CUT_ONE_WAY) {
                found.add((member + 1) % SoakCluster.COUNT);
            }
        });
        return found;
    }

    private List<Thread> startClients() {
        List<Thread> threads = new ArrayList<>();
        for (Workloads.Workload workload : workloads.all()) {
            for (int i = 0; i < workload.threads(); i++) {
                SoakClient client = newClient();
                threads.add(new Thread(() -> work(workload, client), "soak-" + workload.name()));
            }
        }
        threads.forEach(Thread::start);
        return threads;
    }

    private void work(Workloads.Workload workload, SoakClient client) {
        try {
            while (working) {
                client.attempt(() -> workload.step().accept(client));
                long think = client.random.nextInt(workload.thinkMillisMax());
                for (; think > 0 && working; think -= TICK_MILLIS) {
                    Uninterruptibles.sleepUninterruptibly(Math.min(think, TICK_MILLIS), TimeUnit.MILLISECONDS);
                }
            }
        } catch (RuntimeException | AssertionError e) {
            seen.found(new AssertionError(workload.name() + ": " + e.getMessage(), e));
        }
    }

    /** Any duration is suitable: the test is about phases of arbitrary length. */
    private void endure(int millisMin, int millisMax) {
        Uninterruptibles.sleepUninterruptibly(newClient().random.nextInt(millisMin, millisMax), TimeUnit.MILLISECONDS);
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
        leases.close();
    }
}
