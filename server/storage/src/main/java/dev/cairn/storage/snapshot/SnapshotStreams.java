package dev.cairn.storage.snapshot;

import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * All backups that are being sent to clients. Thread-safe; never blocks.
 *
 * <p>The executor has one thread. A stream is queued when it starts, when a time slice has left work to do, when its
 * transport is ready again, and when its client has disconnected, but it is in the queue at most once. So
 * {@link #STREAMS_MAX} bounds the queue and also the memory: each stream holds a piece of the store (1 MiB, or the
 * largest record if that is longer) and the small tables.
 */
public final class SnapshotStreams {
    /** The largest number of concurrent backups. Further ones fail with {@code too many requests}. */
    public static final int STREAMS_MAX = 16;

    /** How many bytes the transport may buffer before a stream pauses. */
    private static final int WAITING_BYTES_MAX = 16 * SnapshotStream.CHUNK_BYTES;

    private final MvccStore store;
    private final Supplier<String> storageVersion;
    private final LongSupplier founding;
    private final Executor executor;
    private final LongConsumer meter;
    private final AtomicInteger streams = new AtomicInteger();

    /**
     * @param storageVersion returns the current etcd version of the storage schema
     * @param founding returns the founding ID of the cluster; 0 for none
     * @param executor has one thread
     * @param meter receives the duration of each finished backup in nanoseconds
     */
    public SnapshotStreams(
            MvccStore store,
            Supplier<String> storageVersion,
            LongSupplier founding,
            Executor executor,
            LongConsumer meter) {
        this.store = store;
        this.storageVersion = storageVersion;
        this.founding = founding;
        this.executor = executor;
        this.meter = meter;
    }

    /** Starts a backup. Must be called before the gRPC service method returns. */
    public void start(ServerCallStreamObserver<SnapshotResponse> call) {
        if (streams.incrementAndGet() > STREAMS_MAX) {
            streams.decrementAndGet();
            call.onError(EtcdError.TOO_MANY_REQUESTS.asException());
            return;
        }
        Turn turn = new Turn(new SnapshotStream(store, storageVersion.get(), founding.getAsLong(), call));
        call.setOnReadyThreshold(WAITING_BYTES_MAX);
        call.setOnReadyHandler(turn::want);
        call.setOnCancelHandler(() -> {
            turn.stream.close();
            turn.want();
        });
        turn.want();
    }

    /** Queues a stream and runs its time slices. */
    private final class Turn implements Runnable {
        final SnapshotStream stream;
        private final AtomicBoolean queued = new AtomicBoolean();
        private boolean ended;

        Turn(SnapshotStream stream) {
            this.stream = stream;
        }

        void want() {
            if (queued.compareAndSet(false, true)) {
                try {
                    executor.execute(this);
                } catch (RejectedExecutionException e) {
                    // The server is closing. The call ends with its connection.
                    stream.close();
                }
            }
        }

        @Override
        public void run() {
            // Cleared before the transport is checked, so that a later change queues the stream again.
            queued.set(false);
            if (ended) {
                return;
            }
            switch (stream.work()) {
                case MORE_TO_DO -> want();
                case WAITS_FOR_CLIENT -> {}
                case ENDED -> {
                    ended = true;
                    streams.decrementAndGet();
                    if (stream.isSent()) {
                        meter.accept(System.nanoTime() - stream.startedNanos());
                    }
                }
            }
        }
    }
}
