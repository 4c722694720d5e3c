package dev.cairn.bench.work;

import com.google.protobuf.ByteString;
import dev.cairn.bench.load.InFlightLimit;
import dev.cairn.bench.process.Members;
import dev.cairn.bench.process.Waiting;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Grants many leases as fast as possible and never renews them. Some leases have a key; a watcher of these keys
 * measures how long after its expiration each lease is revoked. Leases that still exist one minute after the last
 * expiration are counted with the time until then. An overloaded server rejects some grants. A server that revokes the
 * first leases while it still grants others may become so slow that granting all of them would take a quarter of an
 * hour; therefore no more are requested after one minute.
 *
 * @param leases the number of leases to grant, if one minute suffices
 * @param ttlSeconds of each lease
 */
record Leases(Heading heading, int leases, int ttlSeconds) implements Workload {
    static final Figure GRANTS = new Figure(Figures.THROUGHPUT.name(), "grants/s", true);
    static final Figure LAG = Figure.of("revocation lag, p99", "s");
    private static final Figure GRANTED = Figure.of("leases granted", "");
    private static final Figure REFUSED = Figure.of("refused grants", "");
    private static final Figure MEDIAN_LAG = Figure.of("revocation lag, median", "s");
    private static final Figure LEFT = Figure.of("not revoked a minute later", "%");
    private static final Figure WHOLE_CPU = Figure.of("CPU with revocations", "s");

    private static final int IN_FLIGHT_MAX = 1000;
    private static final int LEASES_OF_CPU = 100_000;
    private static final int WITH_KEY_MAX = 1000;
    private static final double GRANT_SECONDS_MAX = 60;
    private static final double WAIT_SECONDS = 60;
    private static final double GRANTS_PER_SECOND = 15_000;
    private static final int NONE = -1;
    private static final String PREFIX = "lease/";
    private static final String PREFIX_END = "lease0";

    @Override
    public double seconds(Plan plan) {
        return Plan.AROUND_SECONDS
                + Math.min(GRANT_SECONDS_MAX, plan.count(leases) / GRANTS_PER_SECOND)
                + ttlSeconds
                + WAIT_SECONDS;
    }

    @Override
    public Sample run(Run run) throws IOException {
        int count = run.plan().count(leases);
        try (Members members = run.start(setting())) {
            ManagedChannel channel = members.open(0);
            ManagedChannel watching = members.open(0);
            try {
                return new LeaseRun(members, channel, count).measure(watching);
            } finally {
                channel.shutdownNow();
                watching.shutdownNow();
            }
        }
    }

    /** One run. The watcher's thread records when leases were revoked, the channel's threads when they were granted. */
    private final class LeaseRun implements StreamObserver<WatchResponse> {
        private final Members members;
        private final ManagedChannel channel;
        private final int count;
        /**
         * One in this many leases has a key. The keys are numbered, and the number is the index in the arrays below.
         */
        private final int every;

        /** When each lease expires; 0 if the lease has no key because a request failed. */
        private final AtomicLongArray dueNanos;

        /** When each lease was revoked; 0 if it has not been. */
        private final AtomicLongArray goneNanos;

        private final AtomicLong refused = new AtomicLong();
        private final CountDownLatch watched = new CountDownLatch(1);
        private final CountDownLatch gone;
        private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

        LeaseRun(Members members, ManagedChannel channel, int count) {
            this.members = members;
            this.channel = channel;
            this.count = count;
            every = Math.max(1, count / WITH_KEY_MAX);
            dueNanos = new AtomicLongArray(count / every);
            goneNanos = new AtomicLongArray(count / every);
            gone = new CountDownLatch(count / every);
        }

        Sample measure(ManagedChannel watching) throws IOException {
            WatchCreateRequest all = WatchCreateRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(PREFIX))
                    .setRangeEnd(ByteString.copyFromUtf8(PREFIX_END))
                    .build();
            WatchGrpc.newStub(watching)
                    .watch(this)
                    .onNext(WatchRequest.newBuilder().setCreateRequest(all).build());
            Waiting.until("the watcher to be created", () -> watched.getCount() == 0);
            double cpu = members.cpuSeconds();
            long began = System.nanoTime();
            int asked = grant();
            double grantSeconds = (System.nanoTime() - began) / 1e9;
            double granted = members.cpuSeconds();
            awaitGone();
            long end = System.nanoTime();
            List<Double> lags = new ArrayList<>();
            int left = 0;
            for (int i = 0; i < goneNanos.length(); i++) {
                if (dueNanos.get(i) == 0) {
                    continue;
                }
                boolean isLeft = goneNanos.get(i) == 0;
                left += isLeft ? 1 : 0;
                lags.add(Math.max(0, (isLeft ? end : goneNanos.get(i)) - dueNanos.get(i)) / 1e9);
            }
            if (lags.isEmpty()) {
                throw new IOException("no key was attached to a lease");
            }
            double leases = asked - refused.get();
            return new Sample()
                    .add(GRANTS, leases / grantSeconds)
                    .add(GRANTED, leases)
                    .add(REFUSED, refused.get())
                    .add(Figures.CPU, (granted - cpu) * LEASES_OF_CPU / leases)
                    .add(MEDIAN_LAG, Quantiles.percentile(lags, 50))
                    .add(LAG, Quantiles.percentile(lags, 99))
                    .add(LEFT, 100.0 * left / lags.size())
                    .add(WHOLE_CPU, members.cpuSeconds() - cpu)
                    .add(Figures.RESIDENT, members.residentMebibytes())
                    .add(Figures.ANONYMOUS, members.anonymousMebibytes());
        }

        /** @return how many were requested within the time limit */
        private int grant() throws IOException {
            LeaseGrpc.LeaseStub lease = LeaseGrpc.newStub(channel);
            InFlightLimit inFlight = new InFlightLimit(IN_FLIGHT_MAX);
            InFlightLimit keys = new InFlightLimit(WITH_KEY_MAX);
            long end = System.nanoTime() + (long) (GRANT_SECONDS_MAX * 1e9);
            int asked = 0;
            for (; asked < count && System.nanoTime() < end; asked++) {
                int key = asked % every == 0 && asked / every < dueNanos.length() ? asked / every : NONE;
                LeaseGrantRequest request = LeaseGrantRequest.newBuilder()
                        .setID(asked + 1L)
                        .setTTL(ttlSeconds)
                        .build();
                if (key == NONE) {
                    lease.leaseGrant(request, inFlight.next(granted -> {}, error -> refused.incrementAndGet()));
                } else {
                    StreamObserver<PutResponse> attached = keys.next(put -> {}, error -> withoutKey(key));
                    lease.leaseGrant(request, inFlight.next(granted -> attach(granted, key, attached), error -> {
                        refused.incrementAndGet();
                        attached.onError(error);
                    }));
                }
            }
            inFlight.awaitAll();
            keys.awaitAll();
            for (int key = (asked + every - 1) / every; key < dueNanos.length(); key++) {
                withoutKey(key);
            }
            return asked;
        }

        private void attach(LeaseGrantResponse granted, int key, StreamObserver<PutResponse> attached) {
            dueNanos.set(key, System.nanoTime() + TimeUnit.SECONDS.toNanos(granted.getTTL()));
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(PREFIX + key))
                    .setLease(granted.getID())
                    .build();
            KVGrpc.newStub(channel).put(put, attached);
        }

        /** Without a key the revocation cannot be observed, so it is not awaited. */
        private void withoutKey(int key) {
            dueNanos.set(key, 0);
            gone.countDown();
        }

        /** Waits until all leases have been revoked, but at most one minute after the last expiration. */
        private void awaitGone() throws IOException {
            try {
                if (!gone.await(ttlSeconds + (long) WAIT_SECONDS, TimeUnit.SECONDS)) {
                    return;
                }
            } catch (InterruptedException e) {
                throw Waiting.interrupted(e);
            }
            Throwable first = failure.get();
            if (first != null) {
                throw new IOException("watcher failed", first);
            }
        }

        @Override
        public void onNext(WatchResponse answer) {
            watched.countDown();
            for (Event event : answer.getEventsList()) {
                if (event.getType() == Event.EventType.DELETE) {
                    String key = event.getKv().getKey().toStringUtf8();
                    goneNanos.set(Integer.parseInt(key.substring(PREFIX.length())), System.nanoTime());
                    gone.countDown();
                }
            }
        }

        @Override
        public void onError(Throwable error) {
            if (gone.getCount() > 0) {
                failure.compareAndSet(null, error);
                // Releases the waiting thread, which reports the failure.
                while (gone.getCount() > 0) {
                    gone.countDown();
                }
            }
        }

        @Override
        public void onCompleted() {
            onError(new IOException("watch stream closed by server"));
        }
    }
}
