package dev.cairn.bench.work;

import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Waiting;
import io.grpc.StatusRuntimeException;
import java.io.IOException;

/**
 * Stops one follower of a cluster of three while clients write, then restarts it. Measures the time from its start
 * until it has applied everything that was in the leader's log at that time.
 *
 * @param puts the number of puts that the follower misses
 */
record CatchUp(Heading heading, int puts) implements Scenario {
    static final Figure TOOK = Figure.of("catching up", "s");
    private static final Figure CPU = Figure.of("CPU of the follower", "s");

    /** Makes the log entries large, but still numerous. */
    private static final int PUTS_PER_TXN = 10;

    @Override
    public Setting setting() {
        return Setting.THREE_MEMBERS;
    }

    @Override
    public double seconds(Plan plan) {
        return 2 * Plan.AROUND_SECONDS + PUTS_PER_TXN * Preload.seconds(plan.count(puts));
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting())) {
            Server leader = members.leader();
            Server follower = members.all().stream()
                    .filter(server -> server != leader)
                    .findFirst()
                    .orElseThrow();
            follower.stop();
            Preload.puts(
                    number -> members.open(leader),
                    run.plan().count(puts),
                    PUTS_PER_TXN,
                    number -> Keys.put(number % Keys.SPACE));
            long wanted = members.status(leader).getRaftIndex();
            follower.start();
            Waiting.until("the follower to catch up", () -> {
                try {
                    return members.status(follower).getRaftAppliedIndex() >= wanted;
                } catch (StatusRuntimeException notYet) {
                    return false;
                }
            });
            return new Sample()
                    .add(TOOK, (System.nanoTime() - follower.launchedAtNanos()) / 1e9)
                    .add(CPU, follower.usage().cpuSeconds());
        }
    }
}
