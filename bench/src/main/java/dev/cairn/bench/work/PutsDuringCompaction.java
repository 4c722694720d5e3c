package dev.cairn.bench.work;

import dev.cairn.bench.kubernetes.ClusterObjects;
import dev.cairn.bench.load.InFlightLimit;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.Preload;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Members;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/**
 * Clients put pods as fast as they are answered, first alone and then while a long history is compacted. The second
 * measurement ends with the compaction, or after the same time as the first.
 *
 * @param versions the number of small versions in the history
 */
record PutsDuringCompaction(Heading heading, int versions) implements Scenario {
    static final Figure RATE = new Figure("puts to those before", "", true);
    static final Figure SLOW = Figure.of("requests over 50 ms beyond the usual", "");

    private static final Figure BEFORE = new Figure("puts before", "1/s", true);
    private static final int PODS = 10_000;
    private static final int CLIENTS = 32;
    private static final double SECONDS = 20;
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private record Rate(long puts, long slow, double seconds) {
        double perSecond() {
            return puts / seconds;
        }
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS
                + Preload.seconds(plan.count(versions))
                + plan.warmUpSeconds()
                + 2 * SECONDS / plan.share();
    }

    @Override
    public Sample run(Run run) throws IOException {
        Plan plan = run.plan();
        List<PutRequest> pods = LongStream.range(0, plan.count(PODS))
                .mapToObj(pod -> ClusterObjects.pod(pod, 0))
                .toList();
        try (Members members = run.start(setting())) {
            long last = Preload.puts(members, plan.count(versions), number -> Keys.put(number % Keys.SPACE));
            ManagedChannel channel = members.open(0);
            try {
                put(channel, pods, plan.warmUpSeconds(), () -> false);
                Rate before = put(channel, pods, SECONDS / plan.share(), () -> false);
                Future<?> compaction = KVGrpc.newFutureStub(channel).compact(Requests.physicalCompaction(last));
                Rate during = put(channel, pods, SECONDS / plan.share(), compaction::isDone);
                return new Sample()
                        .add(RATE, during.perSecond() / before.perSecond())
                        .add(BEFORE, before.perSecond())
                        .add(SLOW, during.slow() - before.slow() * during.seconds() / before.seconds());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static Rate put(ManagedChannel channel, List<PutRequest> pods, double seconds, BooleanSupplier ended)
            throws IOException {
        KVGrpc.KVStub kv = KVGrpc.newStub(channel);
        InFlightLimit inFlight = new InFlightLimit(CLIENTS);
        AtomicLong slow = new AtomicLong();
        long began = System.nanoTime();
        int puts = 0;
        do {
            AtomicLong sent = new AtomicLong();
            StreamObserver<PutResponse> answer =
                    inFlight.next(response -> slow.addAndGet(System.nanoTime() - sent.get() > SLOW_NANOS ? 1 : 0));
            sent.set(System.nanoTime());
            kv.put(pods.get(puts++ % pods.size()), answer);
        } while (System.nanoTime() - began < seconds * 1e9 && !ended.getAsBoolean());
        inFlight.awaitAll();
        return new Rate(puts, slow.get(), (System.nanoTime() - began) / 1e9);
    }
}
