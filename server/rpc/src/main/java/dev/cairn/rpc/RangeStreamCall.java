package dev.cairn.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.request.ResponseHeaders;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.RangeReader;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.serving.WireMessage;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One {@code RangeStream}: reads a range in chunks at one revision. Each chunk is read only after the transport has
 * accepted the previous one, so a slow client holds one chunk of memory and no open read transaction.
 *
 * <p>States: waiting for the read gate or for memory (both without a reader), streaming, ended. At the beginning,
 * {@link #start} and {@link #drain} may run on different threads, so both take the lock. {@link #drain} sends while the
 * transport is ready, and is called again when it becomes ready.
 */
final class RangeStreamCall {
    /** As in etcd, the first chunk is small, because the size of the key-values is not known yet. */
    private static final int FIRST_CHUNK_KEYS = 10;

    private final Object lock = new Object();
    private final ServerCallStreamObserver<WireMessage> call;
    private final ResponseHeaders headers;
    private final long requestBytesMax;
    private final ResponseAttempts attempts;

    /** Null before the start, and while a chunk is built or waits for memory. {@link #drain} then does nothing. */
    @GuardedBy("lock")
    private @Nullable RangeReader reader;

    @GuardedBy("lock")
    private BooleanSupplier stale = () -> false;

    @GuardedBy("lock")
    private int chunkKeys;

    @GuardedBy("lock")
    private boolean ended;

    private RangeStreamCall(
            RangeRequest request,
            ServerCallStreamObserver<WireMessage> call,
            ResponseHeaders headers,
            long requestBytesMax,
            ResponseLanes otherCallers) {
        this.attempts = new ResponseAttempts(call, Caller.current(), otherCallers);
        this.call = call;
        this.headers = headers;
        this.requestBytesMax = requestBytesMax;
        // A negative limit means no limit. As in etcd, the chunk then has no limit either.
        this.chunkKeys = request.getLimit() < 0 ? Integer.MAX_VALUE : FIRST_CHUNK_KEYS;
    }

    /** Must be called before the service's method returns, because grpc-java accepts no handlers afterwards. */
    static RangeStreamCall open(
            RangeRequest request,
            ServerCallStreamObserver<WireMessage> call,
            ResponseHeaders headers,
            long requestBytesMax,
            ResponseLanes otherCallers) {
        RangeStreamCall stream = new RangeStreamCall(request, call, headers, requestBytesMax, otherCallers);
        call.setOnReadyHandler(stream::drain);
        // grpc-java's onNext throws for a cancelled call unless it has a cancel handler. The chunk would then never
        // reach the transport, which closes it and returns its memory. There is nothing else to free.
        call.setOnCancelHandler(() -> {});
        return stream;
    }

    /** The error for a request that cannot be streamed; null if it can. */
    static @Nullable EtcdError check(RangeRequest request) {
        boolean byKey = request.getSortTarget() == RangeRequest.SortTarget.KEY;
        boolean unsorted = request.getSortOrder() == RangeRequest.SortOrder.NONE;
        boolean ascending = request.getSortOrder() == RangeRequest.SortOrder.ASCEND;
        // A sort target without an order sorts too. etcd accepts it, and then skips or repeats keys.
        if (!byKey || !(unsorted || ascending)) {
            return EtcdError.RANGE_STREAM_SORT;
        }
        boolean filtered = request.getMinModRevision() != 0
                || request.getMaxModRevision() != 0
                || request.getMinCreateRevision() != 0
                || request.getMaxCreateRevision() != 0;
        return filtered ? EtcdError.RANGE_STREAM_FILTERS : null;
    }

    /** @param isStale called at the end: whether the caller's permissions have changed since they were checked */
    void start(RangeReader opened, BooleanSupplier isStale) {
        synchronized (lock) {
            reader = opened;
            stale = isStale;
        }
        drain();
    }

    void drain() {
        synchronized (lock) {
            RangeReader source = reader;
            if (source == null) {
                return;
            }
            try {
                while (reader != null && !ended && !call.isCancelled() && call.isReady()) {
                    attemptChunk(source);
                }
            } catch (StatusRuntimeException e) {
                ended = true;
                Calls.refuse(call, e);
            }
        }
    }

    private void attemptChunk(RangeReader source) {
        synchronized (lock) {
            reader = null;
        }
        ResponseAttempts.Attempt chunk = memory -> {
            synchronized (lock) {
                sendChunk(source, memory);
            }
        };
        attempts.run(chunk, () -> resume(source));
    }

    /** Repeats the chunk that found no memory even if the transport is not ready, because its ticket is granted. */
    private void resume(RangeReader source) {
        attemptChunk(source);
        drain();
    }

    private WireMessage lastChunk(RangeReader source, RangeResult piece, ResponseReservation memory)
            throws KvException {
        try {
            return KvResponses.chunk(
                    headers.header(source.revision()), piece.counted(source.count(), source.more()), memory);
        } catch (KvException e) {
            piece.close();
            throw e;
        }
    }

    @GuardedBy("lock")
    private void sendChunk(RangeReader source, ResponseReservation memory) throws KvException {
        FailPoint.BEFORE_RANGE_STREAM_CHUNK.hit();
        RangeResult piece = source.next(chunkKeys, memory);
        memory.trim();
        ended = !source.hasNext();
        WireMessage chunk = ended ? lastChunk(source, piece, memory) : KvResponses.chunk(null, piece, memory);
        long bytes = chunk.size();
        call.onNext(chunk);
        reader = source;
        if (ended && stale.getAsBoolean()) {
            Calls.refuse(call, EtcdError.AUTH_OLD_REVISION);
        } else if (ended) {
            call.onCompleted();
        } else if (bytes < requestBytesMax / 2) {
            chunkKeys = (int) Math.min(2L * chunkKeys, Integer.MAX_VALUE);
        } else if (bytes > requestBytesMax * 2) {
            chunkKeys = Math.max(1, chunkKeys / 2);
        }
    }
}
