package dev.cairn.rpc.concurrency;

import com.google.protobuf.ByteString;
import dev.cairn.loops.DelayedTasks;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Grant;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.rpc.Caller;
import dev.cairn.transport.calls.MethodTable;
import dev.cairn.transport.calls.SentResponse;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.InProcessPort;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes inner calls to the services that clients use. Confined to the event loop of the outer call.
 */
public final class LocalCalls implements MemberCalls {
    /** For the lease of a waiting call. Two renewals may fail before it expires. */
    public static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(Session.TTL_SECONDS / 3);

    /** The services for inner calls of all callers. Thread-safe. */
    public static final class Services {
        private final MethodTable methods;
        private final Access access;
        private final DelayedTasks renewals;

        /**
         * @param services without interceptors: the outer call has passed them already, and its context identifies the
         *     caller
         * @param access with which those services check their callers
         */
        public Services(List<ServerServiceDefinition> services, Access access, DelayedTasks renewals) {
            this.access = access;
            this.renewals = renewals;
            this.methods = new MethodTable(services);
        }

        /** Creates inner calls for the call that the current thread is processing. */
        public MemberCalls ofCurrentCaller() {
            return new LocalCalls(this, Caller.current().eventLoop(), Caller.forInnerCalls());
        }
    }

    private final Services services;
    private final Executor eventLoop;
    private final Context context;
    private final InProcessPort port;

    private LocalCalls(Services services, Executor eventLoop, Context context) {
        this.services = services;
        this.eventLoop = eventLoop;
        this.context = context;
        this.port = new InProcessPort(services.methods, eventLoop, context);
    }

    @Override
    public <Q, R> void call(MethodDescriptor<Q, R> method, Q request, InnerCallListener<R> reply) {
        AtomicReference<R> received = new AtomicReference<>();
        Consumer<Status> onClosed = status -> {
            R response = received.get();
            if (!status.isOk()) {
                reply.fail(status);
            } else if (response == null) {
                reply.fail(Status.INTERNAL.withDescription("the call completed without a response"));
            } else {
                reply.complete(response);
            }
        };
        new Receiver<>(method, request, received::set, onClosed).next();
    }

    @Override
    public Watch watch(WatchCreateRequest request, WatchListener listener) {
        WatchRequest create =
                WatchRequest.newBuilder().setCreateRequest(request).build();
        return new Receiver<>(WatchGrpc.getWatchMethod(), create, listener::onResponse, listener::onClosed);
    }

    @Override
    public Runnable keepAlive(long lease) {
        Keeper keeper = new Keeper(lease);
        keeper.renewLater();
        return keeper::stop;
    }

    @Override
    public void renew(long lease) {
        new Keeper(lease).renew();
    }

    @Override
    public Runnable followPermission(ByteString key, Consumer<Status> lost) {
        Grant grant = services.access.follow(Caller.credentialsIn(context), review -> {
            EtcdError refusal = review.refusalToWrite(key);
            if (refusal != null) {
                lost.accept(refusal.status());
            }
        });
        // The permission may have been lost since the key was written.
        grant.reviewLater();
        return grant::close;
    }

    /** May be called on any thread. Returns false if the event loop has stopped, and with it the outer call. */
    private boolean post(Runnable task) {
        try {
            eventLoop.execute(context.wrap(task));
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Moves the events of one call to the event loop. The call starts when its first response is requested. */
    private final class Receiver<Q, R> implements ClientStream.Listener<R>, Watch {
        private final MethodDescriptor<Q, R> method;
        private final Q request;
        private final Consumer<R> onMessage;
        private final Consumer<Status> onClosed;
        private @Nullable ClientStream<Q> stream;
        private boolean ended;

        Receiver(MethodDescriptor<Q, R> method, Q request, Consumer<R> onMessage, Consumer<Status> onClosed) {
            this.method = method;
            this.request = request;
            this.onMessage = onMessage;
            this.onClosed = onClosed;
        }

        @Override
        public void next() {
            if (stream != null) {
                stream.next();
            } else if (!ended) {
                stream = port.start(method, new Metadata(), request, this);
            }
        }

        @Override
        public void cancel() {
            ended = true;
            if (stream != null) {
                stream.cancel();
            }
        }

        @Override
        public void onResponse(SentResponse<R> response) {
            if (!post(() -> deliver(response))) {
                response.discard();
            }
        }

        private void deliver(SentResponse<R> response) {
            if (ended) {
                response.discard();
                return;
            }
            R message;
            try {
                message = response.read(Long.MAX_VALUE);
            } catch (StatusRuntimeException e) {
                cancel();
                onClosed.accept(e.getStatus());
                return;
            }
            onMessage.accept(message);
        }

        @Override
        public void onClose(Status status) {
            post(() -> {
                if (!ended) {
                    ended = true;
                    onClosed.accept(status);
                }
            });
        }
    }

    /**
     * Keeps one lease alive. At any time either one renewal is in flight or one is scheduled. Confined to the event
     * loop.
     */
    private final class Keeper {
        private final long lease;
        private DelayedTasks.Handle scheduled = () -> false;
        private @Nullable Receiver<?, ?> renewal;
        private boolean stopped;

        Keeper(long lease) {
            this.lease = lease;
        }

        void renewLater() {
            scheduled = services.renewals.schedule(() -> post(() -> {
                if (!stopped) {
                    renew();
                    renewLater();
                }
            }));
        }

        void renew() {
            endRenewal();
            var request = LeaseKeepAliveRequest.newBuilder().setID(lease).build();
            renewal = new Receiver<>(LeaseGrpc.getLeaseKeepAliveMethod(), request, renewed -> endRenewal(), end -> {});
            renewal.next();
        }

        void stop() {
            stopped = true;
            scheduled.cancel();
            endRenewal();
        }

        private void endRenewal() {
            if (renewal != null) {
                renewal.cancel();
                renewal = null;
            }
        }
    }
}
