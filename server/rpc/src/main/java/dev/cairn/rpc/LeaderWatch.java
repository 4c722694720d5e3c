package dev.cairn.rpc;

import dev.cairn.member.api.EtcdError;
import dev.cairn.member.api.MemberStatus;
import dev.cairn.transport.net.EventLoops;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * Ends streams that require a leader if there has been none at several checks in a row. Reconnecting a stream costs
 * more than repeating a refused request, so a single election does not end streams.
 *
 * <p>A stalled member counts as one without a leader: it may still hear from the leader, but its clients hear nothing.
 *
 * <p>Thread-safe; {@link #check} is confined to one thread, which must not depend on the disk.
 */
public final class LeaderWatch {
    private static final int LOOKS_WITHOUT_LEADER = 3;

    private final MemberStatus status;
    private final BooleanSupplier stalled;
    private final Set<BoundCall<?, ?>> streams = ConcurrentHashMap.newKeySet();
    private int looksWithout;

    public LeaderWatch(MemberStatus status, BooleanSupplier stalled) {
        this.status = status;
        this.stalled = stalled;
    }

    /** Whether a call that requires a leader may begin. */
    boolean admits() {
        return status.hasLeader() && !stalled.getAsBoolean();
    }

    /** Checks whether there is a leader. To be called once per election timeout. */
    public void check() {
        looksWithout = status.hasLeader() ? 0 : looksWithout + 1;
        if (looksWithout >= LOOKS_WITHOUT_LEADER || stalled.getAsBoolean()) {
            streams.forEach(BoundCall::cut);
        }
    }

    <Q, R> ServerCall.Listener<Q> start(ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        Executor eventLoop = call.getAttributes().get(EventLoops.OF_CONNECTION);
        BoundCall<Q, R> bound = new BoundCall<>(call, eventLoop);
        bound.listener = next.startCall(bound, metadata);
        streams.add(bound);
        return bound.new Following();
    }

    /** The number of open streams that require a leader. */
    int streams() {
        return streams.size();
    }

    /** A stream that can be ended by the server. Its fields are confined to the event loop of its connection. */
    private final class BoundCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final Executor eventLoop;
        private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
        /** Written on the event loop. Handlers that respond on other threads read it too. */
        private volatile boolean ended;

        BoundCall(ServerCall<Q, R> call, Executor eventLoop) {
            super(call);
            this.eventLoop = eventLoop;
        }

        void cut() {
            eventLoop.execute(() -> {
                if (ended || isCancelled()) {
                    return;
                }
                ended = true;
                streams.remove(this);
                delegate().close(EtcdError.NO_LEADER.status(), new Metadata());
                // Makes the handler release what it holds for the stream.
                listener.onCancel();
            });
        }

        @Override
        public void sendMessage(R message) {
            if (!ended) {
                super.sendMessage(message);
            }
        }

        @Override
        public void close(Status ending, Metadata trailers) {
            if (!ended) {
                ended = true;
                streams.remove(this);
                super.close(ending, trailers);
            }
        }

        @Override
        public boolean isCancelled() {
            return ended || super.isCancelled();
        }

        private final class Following extends ForwardingServerCallListener<Q> {
            @Override
            protected ServerCall.Listener<Q> delegate() {
                return listener;
            }

            @Override
            public void onMessage(Q message) {
                if (!ended) {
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
                ended = true;
                streams.remove(BoundCall.this);
            }
        }
    }
}
