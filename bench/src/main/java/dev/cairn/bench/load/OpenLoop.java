package dev.cairn.bench.load;

import dev.cairn.bench.process.Channels;
import dev.cairn.bench.process.Waiting;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests at a steady rate, whether or not earlier ones have been answered. The latency of each request is
 * measured from the time at which it was due. A server that stalls is therefore charged for all requests that it
 * delayed, whereas a closed loop would send nothing during the stall.
 *
 * <p>One thread sends the requests; responses are counted on the threads of the connections. All connections are
 * established before the first request is due.
 */
public final class OpenLoop implements AutoCloseable {
    /** Sends one request and reports its completion to the observer. */
    public interface Request {
        void send(ManagedChannel channel, long number, StreamObserver<Object> answer);
    }

    /**
     * The results of a run.
     *
     * @param nanos the latencies of all requests, including failed ones
     * @param failed the number of failed requests
     * @param failure the cause of the first failure; null if there was none
     */
    public record Answers(
            Histogram nanos, long failed, @Nullable Throwable failure) {
        public double millis(double percentile) {
            return nanos.getValueAtPercentile(percentile) / 1e6;
        }

        /** @throws IOException if any request failed */
        public Histogram withoutFailure() throws IOException {
            if (failure != null) {
                throw new IOException(failed + " requests failed, the first one as follows", failure);
            }
            return nanos;
        }
    }

    private static final long DRAIN_SECONDS = 300;
    private static final long HIGHEST_NANOS = TimeUnit.SECONDS.toNanos(DRAIN_SECONDS);
    private static final int DIGITS = 3;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Request request;

    /** Returns when all connections are established. */
    public OpenLoop(Channels to, int connections, Request request) throws IOException {
        this.request = request;
        for (int i = 0; i < connections; i++) {
            channels.add(to.open(i));
        }
        for (ManagedChannel channel : channels) {
            Waiting.until("connections to be established", () -> channel.getState(true) == ConnectivityState.READY);
        }
    }

    /**
     * Returns when all requests have been answered.
     *
     * @throws IOException if some are still unanswered five minutes after the last one was due
     */
    public Answers run(double perSecond, double seconds) throws IOException {
        Run run = new Run(perSecond, Math.max(1, (long) (perSecond * seconds)));
        run.ask();
        return run.answers();
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    private final class Run {
        private final double perSecond;
        private final long requests;
        private final Histogram nanos = new ConcurrentHistogram(HIGHEST_NANOS, DIGITS);
        /**
         * The number of unanswered requests, plus one while requests are being sent, so that it reaches zero only at
         * the end.
         */
        private final AtomicLong open = new AtomicLong(1);

        private final CountDownLatch answered = new CountDownLatch(1);
        private final AtomicLong failed = new AtomicLong();
        private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

        Run(double perSecond, long requests) {
            this.perSecond = perSecond;
            this.requests = requests;
        }

        void ask() {
            long began = System.nanoTime();
            for (long i = 0; i < requests; i++) {
                long due = began + (long) (i / perSecond * 1e9);
                for (long early = due - System.nanoTime(); early > 0; early = due - System.nanoTime()) {
                    LockSupport.parkNanos(early);
                }
                open.incrementAndGet();
                request.send(channels.get((int) (i % channels.size())), i, new Answer(this, due));
            }
            close();
        }

        void close() {
            if (open.decrementAndGet() == 0) {
                answered.countDown();
            }
        }

        Answers answers() throws IOException {
            try {
                if (!answered.await(DRAIN_SECONDS, TimeUnit.SECONDS)) {
                    throw new IOException(open.get() + " requests without a response");
                }
            } catch (InterruptedException e) {
                throw Waiting.interrupted(e);
            }
            return new Answers(nanos, failed.get(), failure.get());
        }
    }

    private record Answer(Run run, long due) implements StreamObserver<Object> {
        @Override
        public void onNext(Object answer) {
            // Counted on completion.
        }

        @Override
        public void onError(Throwable error) {
            run.failure.compareAndSet(null, error);
            run.failed.incrementAndGet();
            onCompleted();
        }

        @Override
        public void onCompleted() {
            run.nanos.recordValue(Math.clamp(System.nanoTime() - due, 0, HIGHEST_NANOS));
            run.close();
        }
    }
}
