package dev.cairn.transport.calls;

import dev.cairn.serving.WireMessage;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Open streams that an interceptor can end against the will of their service. Thread-safe. */
public final class CuttableStreams {
    private final Set<BoundCall<?, ?>> streams = ConcurrentHashMap.newKeySet();

    public <Q, R> ServerCall.Listener<Q> start(ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        Executor eventLoop = call.getAttributes().get(CallAttributes.EVENT_LOOP);
        BoundCall<Q, R> bound = new BoundCall<>(call, eventLoop);
        bound.listener = next.startCall(bound, metadata);
        streams.add(bound);
        return bound.new Following();
    }

    public int size() {
        return streams.size();
    }

    /** Each stream ends before anything that its event loop is given later. */
    public void cutAll(Status status) {
        for (BoundCall<?, ?> stream : streams) {
            try {
                stream.cut(status);
            } catch (RejectedExecutionException e) {
                // The stream has ended with its member.
                streams.remove(stream);
            }
        }
    }

    /** A stream that can be ended by the server. Its listener is confined to the event loop of its connection. */
    private final class BoundCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final Executor eventLoop;
        private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};

        /** Handlers may close on other threads. Whoever sets this closes the call. */
        private final AtomicBoolean ended = new AtomicBoolean();

        BoundCall(ServerCall<Q, R> call, Executor eventLoop) {
            super(call);
            this.eventLoop = eventLoop;
        }

        void cut(Status status) {
            eventLoop.execute(() -> {
                if (isCancelled() || ended.getAndSet(true)) {
                    return;
                }
                streams.remove(this);
                delegate().close(status, new Metadata());
                // Makes the handler release what it holds for the stream.
                listener.onCancel();
            });
        }

        @Override
        public void sendMessage(R message) {
            if (ended.get()) {
                WireMessage.discard(message);
            } else {
                super.sendMessage(message);
            }
        }

        @Override
        public void close(Status ending, Metadata trailers) {
            if (!ended.getAndSet(true)) {
                streams.remove(this);
                super.close(ending, trailers);
            }
        }

        @Override
        public boolean isCancelled() {
            return ended.get() || super.isCancelled();
        }

        private final class Following extends ForwardingServerCallListener<Q> {
            @Override
            protected ServerCall.Listener<Q> delegate() {
                return listener;
            }

            @Override
            public void onMessage(Q message) {
                if (!ended.get()) {
                    super.onMessage(message);
                }
            }

            @Override
            public void onCancel() {
                end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                end();
                super.onComplete();
            }

            private void end() {
                ended.set(true);
                streams.remove(BoundCall.this);
            }
        }
    }
}
