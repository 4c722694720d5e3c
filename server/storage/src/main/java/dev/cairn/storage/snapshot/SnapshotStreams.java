package dev.cairn.storage.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * All backups that are being sent to clients. Thread-safe; never blocks.
 *
 * <p>The executor has one thread. A stream is queued when it starts, when a time slice has left work to do, when its
 * transport is ready again, and when its client has disconnected, but it is in the queue at most once. So
 * {@link #STREAMS_MAX} bounds the queue. One backup is always possible, and further ones need room in the account of
 * responses.
 */
public final class SnapshotStreams {
    /** The largest number of concurrent backups. Further ones fail with {@code too many requests}. */
    public static final int STREAMS_MAX = 16;

    /** What a stream holds: a piece of the store, which ends with a whole record, its chunks and the small tables. */
    private static final int STREAM_BYTES = 4 << 20;

    /** How many bytes the transport may buffer before a stream pauses. */
    private static final int WAITING_BYTES_MAX = 16 * SnapshotStream.CHUNK_BYTES;

    private final SharedStore store;
    private final Supplier<String> storageVersion;
    private final LongSupplier bootstrapId;
    private final Executor executor;
    private final LongConsumer meter;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private int streams;

    /**
     * @param storageVersion returns the current etcd version of the storage schema
     * @param bootstrapId returns the bootstrap ID of the cluster; 0 for none
     * @param executor has one thread
     * @param meter receives the duration of each finished backup in nanoseconds
     */
    public SnapshotStreams(
            SharedStore store,
            Supplier<String> storageVersion,
            LongSupplier bootstrapId,
            Executor executor,
            LongConsumer meter) {
        this.store = store;
        this.storageVersion = storageVersion;
        this.bootstrapId = bootstrapId;
        this.executor = executor;
        this.meter = meter;
    }

    /**
     * Starts a backup. Must be called before the gRPC service method returns.
     *
     * @param headers returns the header for a revision
     */
    public void start(ServerCallStreamObserver<SnapshotResponse> call, LongFunction<ResponseHeader> headers) {
        if (!tryAdmit()) {
            call.onError(EtcdError.TOO_MANY_REQUESTS.asException());
            return;
        }
        Turn turn = new Turn(new SnapshotStream(store, storageVersion.get(), bootstrapId.getAsLong(), headers, call));
        call.setOnReadyThreshold(WAITING_BYTES_MAX);
        call.setOnReadyHandler(turn::want);
        call.setOnCancelHandler(() -> {
            turn.stream.close();
            turn.want();
        });
        turn.want();
    }

    private boolean tryAdmit() {
        MemoryAccount responses = store.responseMemory();
        synchronized (lock) {
            if (streams > 0) {
                if (streams == STREAMS_MAX || FillLevel.BULK.room(responses) < STREAM_BYTES) {
                    return false;
                }
                responses.take(STREAM_BYTES);
            }
            streams++;
            return true;
        }
    }

    private void onEnded() {
        synchronized (lock) {
            if (--streams > 0) {
                store.responseMemory().release(STREAM_BYTES);
            }
        }
    }

    /** Queues a stream and runs its time slices. */
    private final class Turn implements Runnable {
        final SnapshotStream stream;
        private final AtomicBoolean queued = new AtomicBoolean();
        private final AtomicBoolean ended = new AtomicBoolean();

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
                    endOnce();
                }
            }
        }

        private void endOnce() {
            if (!ended.getAndSet(true)) {
                onEnded();
            }
        }

        @Override
        public void run() {
            // Cleared before the transport is checked, so that a later change queues the stream again.
            queued.set(false);
            if (ended.get()) {
                return;
            }
            switch (stream.work()) {
                case MORE_TO_DO -> want();
                case WAITS_FOR_CLIENT -> {}
                case ENDED -> {
                    endOnce();
                    if (stream.isSent()) {
                        meter.accept(System.nanoTime() - stream.startedNanos());
                    }
                }
            }
        }
    }
}
