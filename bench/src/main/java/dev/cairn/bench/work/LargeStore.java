package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.kubernetes.ClusterObjects;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Pods;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Waiting;
import java.io.IOException;

/**
 * A store of pods, half live and half history. Compares puts and gets with those at a thirtieth of its size. Then kills
 * the server and starts it again, with as much of its files in the page cache as fits there.
 */
record LargeStore(Heading heading, int megabytes) implements Scenario {
    static final Figure PUT_GROWTH = Figure.of("put p99 to that at 1 GB", "");
    static final Figure GET_GROWTH = Figure.of("get p99 to that at 1 GB", "");

    private static final Figure PUT = Figure.of("put p99", "ms");
    private static final Figure GET = Figure.of("get p99", "ms");
    private static final Figure FILLING = Figure.of("filling", "s");
    private static final Figure PEAK = Figure.of("peak RSS", "MiB");
    private static final Figure FILE = Figure.of("file", "GB");
    private static final int SMALL_SHARE = 30;
    private static final int PER_SECOND = 500;

    /** After filling. Both servers delete the log of the load at their next purge, which runs every 30 s. */
    private static final int SETTLE_SECONDS = 33;

    private long pods(Plan plan) {
        return Math.max(SMALL_SHARE * Pods.PER_TXN, plan.count(megabytes) * 1_000_000L / 2 / Pods.BYTES);
    }

    @Override
    public double seconds(Plan plan) {
        return 2 * pods(plan) / Pods.FILLED_PER_SECOND + 6 * (plan.clientWarmUp() + plan.open());
    }

    @Override
    public Sample run(Run run) throws IOException {
        long pods = pods(run.plan());
        long few = pods / SMALL_SHARE;
        try (Members members = run.start(setting())) {
            grow(members, 0, few);
            // As a warm-up; otherwise the large store would have the advantage of compiled code.
            p99(run, members, Requests.alternately(Pods.put(few), Pods.get(few)));
            double smallPut = p99(run, members, Pods.put(few));
            double smallGet = p99(run, members, Pods.get(few));
            long began = System.nanoTime();
            grow(members, few, pods);
            Sample sample = new Sample().add(FILLING, (System.nanoTime() - began) / 1e9);
            double put = p99(run, members, Pods.put(pods));
            double get = p99(run, members, Pods.get(pods));
            return sample.add(PUT, put)
                    .add(PUT_GROWTH, put / smallPut)
                    .add(GET, get)
                    .add(GET_GROWTH, get / smallGet)
                    .add(FILE, members.first().storeFileBytes() / 1e9)
                    .add(Figures.OWN, members.ownMebibytes())
                    .add(PEAK, members.first().usage().peakMebibytes())
                    .add(Restart.READ, restartMillis(members));
        }
    }

    private static void grow(Members members, long from, long to) throws IOException {
        Pods.create(members, from, to);
        Preload.puts(members, to - from, Pods.PER_TXN, number -> ClusterObjects.pod(from + number, 1));
        Preload.untilSnapshot(members);
        Waiting.pauseSeconds(SETTLE_SECONDS);
    }

    private static double p99(Run run, Members members, OpenLoop.Request request) throws IOException {
        try (OpenLoop load = new OpenLoop(members, 1, request)) {
            return run.steadily(load, PER_SECOND).p99WithoutFailure();
        }
    }

    private static double restartMillis(Members members) throws IOException {
        Server server = members.first();
        server.kill();
        server.awaitEnd();
        server.start();
        Restart.get(members, ByteString.copyFromUtf8(ClusterObjects.podKey(0)));
        return (System.nanoTime() - server.launchedAtNanos()) / 1e6;
    }
}
