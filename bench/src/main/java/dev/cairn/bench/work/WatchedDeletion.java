package dev.cairn.bench.work;

import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.process.Members;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** One request deletes many keys, and each watcher of one stream watches them all. Repeated with twice the keys. */
record WatchedDeletion(Heading heading, int keys, int watchers) implements Workload {
    static final Figure CPU = Figure.of("CPU", "s");

    /** 2 if the cost is linear, 4 if it is quadratic. */
    static final Figure GROWTH = Figure.of("factor of the CPU for twice the keys", "");

    /** An estimate for all rounds; the mean of both servers. */
    private static final double SECONDS = 12;

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(keys);
        try (Members members = run.start(setting())) {
            if (!run.plan().cold()) {
                deletionCpuSeconds(members, count);
            }
            double cpu = deletionCpuSeconds(members, count);
            double doubled = deletionCpuSeconds(members, 2 * count);
            return new Sample().add(CPU, cpu).add(GROWTH, cpu > 0 ? doubled / cpu : Double.NaN);
        }
    }

    private double deletionCpuSeconds(Members members, int count) throws IOException {
        Preload.keys(members, count);
        ManagedChannel channel = members.open(0);
        try (Watchers all = new Watchers(Keys.key(0), Keys.key(count), watchers)) {
            all.create(members, 1, watchers, true);
            double before = members.cpuSeconds();
            KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(2, TimeUnit.MINUTES)
                    .deleteRange(DeleteRangeRequest.newBuilder()
                            .setKey(Keys.key(0))
                            .setRangeEnd(Keys.key(count))
                            .build());
            all.awaitAll(count);
            return members.cpuSeconds() - before;
        } finally {
            channel.shutdownNow();
        }
    }
}
