package dev.cairn.bench.work;

import dev.cairn.bench.load.Keys;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Server;
import dev.cairn.bench.process.Setting;
import dev.cairn.bench.process.Waiting;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutResponse;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Repeatedly takes the leader from a cluster of three. Measures the time from then to the first put that one of the
 * remaining members acknowledges. A client sends a put every few milliseconds, without waiting for earlier ones.
 *
 * @param times the number of losses in one run
 */
record FailOver(Heading heading, Loss loss, int times) implements Workload {
    /** How the leader is lost. */
    enum Loss {
        /** The process is killed, and the kernel closes its connections. */
        PROCESS,
        /** The process is frozen, so that the others notice only its silence. */
        MACHINE
    }

    static final Figure MEDIAN = Figure.of("fail-over", "ms");
    private static final Figure LONGEST = Figure.of("longest fail-over", "ms");

    private static final long EVERY_MILLIS = 5;
    private static final long GIVE_UP_SECONDS = 10;
    private static final double ONE_SECONDS = 4;

    @Override
    public Setting setting() {
        return Setting.THREE_MEMBERS;
    }

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + plan.count(times) * ONE_SECONDS;
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting())) {
            List<Double> millis = new ArrayList<>();
            for (int i = 0; i < run.plan().count(times); i++) {
                millis.add(failOver(members));
            }
            return new Sample().add(MEDIAN, Quantiles.median(millis)).add(LONGEST, Quantiles.percentile(millis, 100));
        }
    }

    /** When this returns, all members are running again. */
    private double failOver(Members members) throws IOException {
        Server leader = members.leader();
        List<ManagedChannel> others = new ArrayList<>();
        try {
            for (Server server : members.all()) {
                if (server != leader) {
                    ManagedChannel channel = members.open(server);
                    others.add(channel);
                    Waiting.until(
                            "connections to be established", () -> channel.getState(true) == ConnectivityState.READY);
                }
            }
            AtomicLong acknowledged = new AtomicLong();
            if (loss == Loss.MACHINE) {
                leader.freeze();
            }
            long lost = System.nanoTime();
            if (loss == Loss.PROCESS) {
                leader.kill();
            }
            for (int i = 0; acknowledged.get() == 0; i++) {
                if (System.nanoTime() - lost > TimeUnit.MINUTES.toNanos(1)) {
                    throw new IOException("remaining members acknowledge no put");
                }
                KVGrpc.newStub(others.get(i % others.size()))
                        .withDeadlineAfter(GIVE_UP_SECONDS, TimeUnit.SECONDS)
                        .put(Keys.put(i), new First(acknowledged));
                Waiting.pause(EVERY_MILLIS);
            }
            return (acknowledged.get() - lost) / 1e6;
        } finally {
            others.forEach(ManagedChannel::shutdownNow);
            leader.kill();
            leader.awaitEnd();
            leader.start();
            members.awaitAgreement();
        }
    }

    private record First(AtomicLong acknowledged) implements StreamObserver<PutResponse> {
        @Override
        public void onNext(PutResponse answer) {
            acknowledged.compareAndSet(0, System.nanoTime());
        }

        @Override
        public void onError(Throwable noLeader) {
            // Expected while there is no leader.
        }

        @Override
        public void onCompleted() {
            // The response was handled in onNext.
        }
    }
}
