package dev.cairn.storage.snapshot;

import com.google.protobuf.UnsafeByteOperations;
import dev.cairn.crypto.Digests;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.store.StoreExports;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One backup that is being sent to a client. Confined to the backup thread, except {@link #close}.
 *
 * <p>States: opening, planning (computing the length), sending, ended. Each call of {@link #work} does a limited part
 * and returns what the stream waits for. Chunks are generated only while the transport accepts them.
 */
final class SnapshotStream implements AutoCloseable {
    /** The payload of a message, as in etcd. */
    static final int CHUNK_BYTES = 32 << 10;

    /** This many messages are generated and sent together, so that the event loop is woken once for all. */
    static final int CHUNKS_AT_ONCE = 16;

    /** How long the thread works on one stream before it serves the next. */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);

    /** The state after a time slice. */
    enum Progress {
        MORE_TO_DO,
        WAITS_FOR_CLIENT,
        ENDED
    }

    private final StoreExports store;
    private final String storageVersion;
    private final long bootstrapId;
    private final LongFunction<ResponseHeader> headers;
    private final ServerCallStreamObserver<SnapshotResponse> call;
    private final MessageDigest digest;
    private final long startedNanos = System.nanoTime();
    private @Nullable DatabaseSource source;

    /** Has the revision of the snapshot. */
    private ResponseHeader header = ResponseHeader.getDefaultInstance();

    private boolean planned;
    private boolean sent;
    private long remaining;

    /** Bytes that are generated and not sent yet. Messages share the array, so it is not used again. */
    private ByteBuffer chunks = ByteBuffer.allocate(0);

    /** Set once by any thread. */
    private volatile boolean closed;

    SnapshotStream(
            StoreExports store,
            String storageVersion,
            long bootstrapId,
            LongFunction<ResponseHeader> headers,
            ServerCallStreamObserver<SnapshotResponse> call) {
        this.store = store;
        this.storageVersion = storageVersion;
        this.bootstrapId = bootstrapId;
        this.headers = headers;
        this.call = call;
        this.digest = Digests.sha256();
    }

    Progress work() {
        if (closed || call.isCancelled()) {
            release();
            return Progress.ENDED;
        }
        try {
            return slice();
        } catch (StoreImage.LostException e) {
            return fail(Status.ABORTED, e);
        } catch (RuntimeException e) {
            return fail(Status.INTERNAL, e);
        }
    }

    private Progress slice() {
        DatabaseSource open = source;
        if (open == null) {
            StoreImage image = store.image();
            header = headers.apply(image.revision());
            open = DatabaseSource.forBackup(image, storageVersion, bootstrapId);
            source = open;
        }
        long end = System.nanoTime() + SLICE_NANOS;
        while (!planned) {
            planned = open.plan();
            if (System.nanoTime() - end > 0 && !planned) {
                return Progress.MORE_TO_DO;
            }
            if (planned) {
                remaining = open.bytes();
                LOG.atInfo()
                        .setMessage("sending database snapshot to client")
                        .addKeyValue("total-bytes", remaining)
                        .log();
            }
        }
        while (call.isReady()) {
            // If the transport were asked after each message, the two threads would wake each other for each.
            do {
                send(open);
            } while (chunks.hasRemaining());
            if (sent) {
                return Progress.ENDED;
            }
            if (System.nanoTime() - end > 0) {
                return Progress.MORE_TO_DO;
            }
        }
        return Progress.WAITS_FOR_CLIENT;
    }

    private void send(DatabaseSource from) {
        SnapshotResponse.Builder message =
                SnapshotResponse.newBuilder().setHeader(header).setVersion(storageVersion);
        if (remaining == 0) {
            LOG.info("sending database sha256 checksum to client");
            // The last message is the digest of all data before it.
            call.onNext(message.setBlob(UnsafeByteOperations.unsafeWrap(digest.digest()))
                    .build());
            call.onCompleted();
            sent = true;
            release();
            LOG.atInfo()
                    .setMessage("successfully sent database snapshot to client")
                    .addKeyValue("total-bytes", from.bytes())
                    .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos) + "ms")
                    .log();
            return;
        }
        if (!chunks.hasRemaining()) {
            generate(from);
        }
        int length = Math.min(CHUNK_BYTES, chunks.remaining());
        message.setBlob(UnsafeByteOperations.unsafeWrap(chunks.array(), chunks.position(), length));
        chunks.position(chunks.position() + length);
        remaining -= length;
        call.onNext(message.setRemainingBytes(remaining).build());
    }

    private void generate(DatabaseSource from) {
        chunks = ByteBuffer.allocate((int) Math.min(CHUNKS_AT_ONCE * CHUNK_BYTES, remaining));
        from.fill(chunks);
        if (chunks.hasRemaining()) {
            throw new IllegalStateException(remaining + " bytes of the snapshot are missing");
        }
        digest.update(chunks.flip().array());
    }

    private Progress fail(Status status, RuntimeException cause) {
        release();
        LOG.atWarn()
                .setMessage("failed to send database snapshot")
                .setCause(cause)
                .log();
        if (!call.isCancelled()) {
            call.onError(
                    status.withDescription(cause.getMessage()).withCause(cause).asRuntimeException());
        }
        return Progress.ENDED;
    }

    private void release() {
        DatabaseSource open = source;
        if (open != null) {
            open.close();
        }
    }

    long startedNanos() {
        return startedNanos;
    }

    /** Whether everything has been sent. */
    boolean isSent() {
        return sent;
    }

    /** The client has disconnected. The next time slice ends the stream. Any thread. */
    @Override
    public void close() {
        closed = true;
    }
}
