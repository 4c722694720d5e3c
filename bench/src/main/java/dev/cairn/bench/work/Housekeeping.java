package dev.cairn.bench.work;

import dev.cairn.bench.load.CountedAnswers;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Waiting;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import io.grpc.ManagedChannel;
import java.io.IOException;

/**
 * A snapshot, a compaction of all but the last version of each key, and a defragmentation, one after the other, on a
 * store with a long history and while puts and gets are sent at a steady rate. The same requests are measured
 * beforehand without these operations, as a baseline: the disks of shared machines stall for a moment every few
 * seconds, which must not be attributed to a compaction that takes two minutes.
 *
 * @param versions the total number of versions of all keys
 */
record Housekeeping(Heading heading, int versions) implements Scenario {
    static final Chore SNAPSHOT = new Chore("snapshot");
    static final Chore COMPACTION = new Chore("compaction");
    static final Chore DEFRAGMENTATION = new Chore("defragmentation");

    private static final int VERSIONS_PER_KEY = 50;
    private static final int KEYS_MIN = 100;
    private static final int PER_SECOND = 1000;
    private static final int CONNECTIONS = 10;
    private static final double LONG_MILLIS = 50;

    /** Long enough to include the stalls that the machine has every few seconds. */
    private static final double USUAL_SECONDS = 60;

    /**
     * Requests are measured for at least this long, since a disk completes some of the work after the operation has
     * returned.
     */
    private static final double WATCHED_SECONDS = 20;

    private static final Figure USUAL_P99 = Figure.of("p99 without housekeeping", "ms");
    private static final Figure USUAL_LONGEST = Figure.of("longest without housekeeping", "ms");
    private static final Figure USUAL_LONG = Figure.of("requests over 50 ms in a minute without housekeeping", "");

    /** The figures of one of the three operations. */
    record Chore(Figure took, Figure cpu, Figure p99, Figure longest, Figure slow, Figure beyond, Figure failed) {
        Chore(String name) {
            this(
                    Figure.of(name + " took", "s"),
                    Figure.of(name + ", CPU meanwhile", "s"),
                    Figure.of(name + ", p99", "ms"),
                    Figure.of(name + ", longest", "ms"),
                    Figure.of(name + ", requests over 50 ms", ""),
                    Figure.of(name + ", requests over 50 ms beyond the usual", ""),
                    Figure.of(name + ", failed requests", ""));
        }
    }

    private interface Action {
        void run() throws IOException;
    }

    @Override
    public double seconds(Plan plan) {
        // Real etcd needs about twelve seconds to compact a million versions, and a few seconds to defragment.
        double chores = plan.count(versions) / 60_000.0;
        return Plan.AROUND_SECONDS
                + Preload.seconds(plan.count(versions))
                + plan.warmUpSeconds()
                + (USUAL_SECONDS + 2 * WATCHED_SECONDS) / plan.share()
                + chores;
    }

    @Override
    public Sample run(Run run) throws IOException {
        Plan plan = run.plan();
        int count = plan.count(versions);
        int keys = Math.max(KEYS_MIN, count / VERSIONS_PER_KEY);
        try (Members members = run.start(setting())) {
            long last = Preload.puts(members, count, number -> Keys.put(number % keys));
            ManagedChannel channel = members.open(0);
            OpenLoop.Request request = Requests.alternately(Requests.put(), Requests.get(false));
            try (OpenLoop load = new OpenLoop(members, CONNECTIONS, request)) {
                if (!plan.cold()) {
                    load.run(PER_SECOND, plan.warmUpSeconds()).withoutFailure();
                }
                Sample sample = new Sample();
                Usual usual = Usual.measure(load, USUAL_SECONDS / plan.share());
                usual.addTo(sample);
                Watch watch = new Watch(sample, members, load, usual, WATCHED_SECONDS / plan.share());
                watch.during(SNAPSHOT, () -> CountedAnswers.snapshot(channel));
                watch.during(
                        COMPACTION, () -> KVGrpc.newBlockingStub(channel).compact(Requests.physicalCompaction(last)));
                watch.during(
                        DEFRAGMENTATION,
                        () -> MaintenanceGrpc.newBlockingStub(channel)
                                .defragment(DefragmentRequest.getDefaultInstance()));
                return sample.add(Figures.RESIDENT, members.residentMebibytes())
                        .add(Figures.OWN, members.ownMebibytes());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** The baseline: the latencies of the same requests without housekeeping. */
    private record Usual(OpenLoop.Answers answers) {
        static Usual measure(OpenLoop load, double seconds) throws IOException {
            OpenLoop.Answers answers = load.run(PER_SECOND, seconds);
            answers.withoutFailure();
            return new Usual(answers);
        }

        /** The expected number of slow requests among this many requests. */
        double longOf(long requests) {
            return (double) answers.longerThan(LONG_MILLIS)
                    * requests
                    / answers.nanos().getTotalCount();
        }

        void addTo(Sample sample) {
            sample.add(USUAL_P99, answers.millis(99))
                    .add(USUAL_LONGEST, answers.millis(100))
                    .add(USUAL_LONG, longOf(PER_SECOND * 60));
        }
    }

    /**
     * Measures how the operations affect the requests.
     *
     * @param seconds the minimum duration of a measurement
     */
    private record Watch(Sample sample, Members members, OpenLoop load, Usual usual, double seconds) {
        void during(Chore chore, Action action) throws IOException {
            double cpu = members.cpuSeconds();
            OpenLoop.Running running = load.start(PER_SECOND);
            long began = System.nanoTime();
            action.run();
            long took = System.nanoTime() - began;
            Waiting.pause((long) Math.max(0, seconds * 1e3 - took / 1e6));
            OpenLoop.Answers answers = running.end();
            cpu = members.cpuSeconds() - cpu;
            long slow = answers.longerThan(LONG_MILLIS);
            sample.add(chore.took(), took / 1e9)
                    .add(chore.cpu(), cpu)
                    .add(chore.p99(), answers.millis(99))
                    .add(chore.longest(), answers.millis(100))
                    .add(chore.slow(), slow)
                    .add(chore.beyond(), slow - usual.longOf(answers.nanos().getTotalCount()))
                    // A server that stalls for long rejects requests that it cannot complete in time.
                    .add(chore.failed(), answers.failed());
        }
    }
}
