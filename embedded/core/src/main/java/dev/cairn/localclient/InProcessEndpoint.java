package dev.cairn.localclient;

import dev.cairn.clientcore.port.CallStream;
import dev.cairn.clientcore.port.Endpoint;
import dev.cairn.clientcore.port.UndecodedResponse;
import dev.cairn.mvcc.KvException;
import dev.cairn.proto.EtcdError;
import dev.cairn.transport.calls.SentResponse;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.InProcessPort;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A member in this JVM, as the client sees it. Thread-safe.
 *
 * @param quorumCheck does not block. Runs its argument if a quorum confirms that the member is up to date
 */
public record InProcessEndpoint(InProcessPort port, Consumer<Runnable> quorumCheck, Duration electionTimeout)
        implements Endpoint {
    /** The others have elected a new leader by then. */
    private static final int SILENT_ELECTION_TIMEOUTS = 2;

    @Override
    public <Q, R> CallStream<Q> start(
            MethodDescriptor<Q, R> method,
            Metadata headers,
            Q request,
            boolean repeatable,
            CallStream.Listener<R> listener) {
        return new Stream<>(port.start(method, headers, request, new ClientStream.Listener<R>() {
            @Override
            public void onResponse(SentResponse<R> response) {
                listener.onReply(new StoredReply<>(response));
            }

            @Override
            public void onClose(Status status) {
                listener.onClose(translate(status));
            }
        }));
    }

    /** Says in etcd's terms what the member's own status or exception means. */
    private static Status translate(Status status) {
        if (ClientStream.NOT_SERVING.equals(status.getDescription())) {
            return status.withDescription(CallStream.NOT_SERVING);
        }
        return isCompaction(status.getCause()) ? EtcdError.COMPACTED.status().withCause(status.getCause()) : status;
    }

    private static boolean isCompaction(@Nullable Throwable failure) {
        return failure != null && (failure instanceof KvException || isCompaction(failure.getCause()));
    }

    @Override
    public void checkQuorum(Runnable onConfirmed) {
        quorumCheck.accept(onConfirmed);
    }

    @Override
    public Duration silenceMax() {
        return electionTimeout.multipliedBy(SILENT_ELECTION_TIMEOUTS);
    }

    private record Stream<Q>(ClientStream<Q> call) implements CallStream<Q> {
        @Override
        public void offer(Q request) {
            call.offer(request);
        }

        @Override
        public void next() {
            call.next();
        }

        @Override
        public void cancel() {
            call.cancel();
        }
    }

    private record StoredReply<R>(SentResponse<R> response) implements UndecodedResponse<R> {
        @Override
        public boolean isLong() {
            return response.isLong();
        }

        @Override
        public R read(long bytesMax) {
            try {
                return response.read(bytesMax);
            } catch (StatusRuntimeException e) {
                throw translate(e.getStatus()).asRuntimeException();
            }
        }

        @Override
        public void discard() {
            response.discard();
        }
    }
}
