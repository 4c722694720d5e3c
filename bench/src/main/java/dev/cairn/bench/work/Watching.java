package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.load.InFlightLimit;
import dev.cairn.bench.load.Keys;
import dev.cairn.bench.load.OpenLoop;
import dev.cairn.bench.load.Requests;
import dev.cairn.bench.process.Members;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Many watchers of one key. First measures the latency from put to event at a steady rate. Then sends bursts of puts as
 * fast as they are answered, and measures the time until every watcher has received all their events.
 *
 * @param watchers that read their events, {@link Watchers#PER_STREAM} in each stream
 * @param slow watchers that do not read, each with its own stream
 * @param putsPerSecond the steady rate
 * @param burst the number of puts in a burst
 */
record Watching(Heading heading, int watchers, int slow, double putsPerSecond, int burst) implements Workload {
    static final Figure EVENTS = new Figure(Figures.THROUGHPUT.name(), "events/s", true);
    static final Figure CPU = Figures.CPU;
    static final Figure EVENT_P99 = Figure.of("event p99", "ms");
    private static final Figure EVENT_P50 = Figure.of("event p50", "ms");
    private static final Figure BURST = Figure.of("burst until seen by all", "ms");
    private static final Figure GROWTH = Figure.of("RSS growth", "MiB");
    private static final Figure OWN_GROWTH = Figure.of("anonymous memory growth", "MiB");

    private static final int CONNECTIONS = 10;

    /** The default of Go clients. Buffered bytes take memory of this JVM, for each watcher that does not read. */
    private static final int SLOW_WINDOW_BYTES = 64 << 10;

    private static final int IN_FLIGHT_MAX = 100;
    private static final int EVENTS_OF_CPU = 100_000;
    private static final ByteString KEY = ByteString.copyFromUtf8("watched");
    private static final ByteString REST_OF_VALUE = Keys.value(Keys.VALUE_BYTES - Long.BYTES);

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS + plan.warmUpSeconds() + plan.clientWarmUp() + plan.open() + plan.closed() + 5;
    }

    @Override
    public Sample run(Run run) throws IOException {
        try (Members members = run.start(setting());
                WatchRun watchRun = new WatchRun(run.plan(), members)) {
            return watchRun.measure();
        }
    }

    private final class WatchRun implements AutoCloseable {
        private final Plan plan;
        private final Members members;
        private final Watchers fast = new Watchers(KEY);
        private final Watchers idle = new Watchers(KEY);
        /** The number of puts since the watchers were created. */
        private final AtomicLong puts = new AtomicLong();

        private final ManagedChannel putting;

        WatchRun(Plan plan, Members members) {
            this.plan = plan;
            this.members = members;
            putting = members.open(0);
        }

        Sample measure() throws IOException {
            // A first burst without watchers, so that the measured growth is caused by the watchers and not by the
            // first puts.
            burst(plan.count(burst));
            puts.set(0);
            double resident = members.residentMebibytes();
            double own = members.anonymousMebibytes();
            fast.create(members, CONNECTIONS, watchers, true);
            idle.create(members.withWindow(SLOW_WINDOW_BYTES), CONNECTIONS, slow, false);
            if (!plan.cold()) {
                bursts(plan.warmUpSeconds());
            }
            steadily();
            Sample sample = new Sample().add(EVENT_P50, fast.millis(50)).add(EVENT_P99, fast.millis(99));
            double cpu = members.cpuSeconds();
            long began = System.nanoTime();
            long bursts = bursts(plan.closed());
            double seconds = (System.nanoTime() - began) / 1e9;
            double events = (double) bursts * plan.count(burst) * watchers;
            return sample.add(EVENTS, events / seconds)
                    .add(CPU, (members.cpuSeconds() - cpu) * EVENTS_OF_CPU / events)
                    .add(BURST, seconds * 1000 / bursts)
                    .add(GROWTH, members.residentMebibytes() - resident)
                    .add(OWN_GROWTH, members.anonymousMebibytes() - own)
                    .add(Figures.RESIDENT, members.residentMebibytes())
                    .add(Figures.ANONYMOUS, members.anonymousMebibytes());
        }

        /** @return the number of bursts; at least one */
        private long bursts(double seconds) throws IOException {
            long end = System.nanoTime() + (long) (seconds * 1e9);
            long bursts = 0;
            do {
                burst(plan.count(burst));
                fast.awaitAll(puts.get());
                bursts++;
            } while (System.nanoTime() < end);
            return bursts;
        }

        private void burst(int count) throws IOException {
            KVGrpc.KVStub kv = KVGrpc.newStub(putting);
            InFlightLimit inFlight = new InFlightLimit(IN_FLIGHT_MAX);
            for (int i = 0; i < count; i++) {
                StreamObserver<PutResponse> answer = inFlight.next();
                kv.put(next(), answer);
            }
            inFlight.awaitAll();
        }

        private void steadily() throws IOException {
            try (OpenLoop open = new OpenLoop(members, 1, Requests.put(number -> next()))) {
                if (plan.clientWarmUp() > 0) {
                    open.run(putsPerSecond, plan.clientWarmUp()).withoutFailure();
                    fast.awaitAll(puts.get());
                }
                fast.forgetTimes();
                open.run(putsPerSecond, plan.open()).withoutFailure();
            }
            fast.awaitAll(puts.get());
        }

        /** The value begins with the time of the put. */
        private PutRequest next() {
            puts.incrementAndGet();
            ByteString now = ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(0, System.nanoTime()));
            return PutRequest.newBuilder()
                    .setKey(KEY)
                    .setValue(now.concat(REST_OF_VALUE))
                    .build();
        }

        @Override
        public void close() {
            putting.shutdownNow();
            fast.close();
            idle.close();
        }
    }
}
