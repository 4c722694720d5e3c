package dev.cairn.rpc.concurrency;

import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.rpc.Caller;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Makes inner calls as {@link LocalCall}s to the services that clients use. Confined to the event loop of the outer
 * call.
 */
public final class LocalCalls implements MemberCalls {
    /** The services for inner calls of all callers. Thread-safe. */
    public static final class Services {
        private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();
        private final Renewals renewals;

        /**
         * @param services without interceptors: the outer call has passed them already, and its context identifies the
         *     caller
         */
        public Services(List<ServerServiceDefinition> services, Renewals renewals) {
            this.renewals = renewals;
            for (ServerServiceDefinition service : services) {
                for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                    methods.put(method.getMethodDescriptor().getFullMethodName(), method);
                }
            }
        }

        /** Creates inner calls for the call that the current thread is processing. */
        public MemberCalls ofCurrentCaller() {
            // A forked context, because cleanup calls must still work after the outer call was cancelled.
            return new LocalCalls(
                    this, Caller.current().eventLoop(), Context.current().fork());
        }

        @SuppressWarnings("unchecked") // The method name determines the request type.
        private <Q> ServerMethodDefinition<Q, ?> definition(MethodDescriptor<Q, ?> method) {
            ServerMethodDefinition<?, ?> found = methods.get(method.getFullMethodName());
            if (found == null) {
                throw new IllegalArgumentException("unknown method " + method.getFullMethodName());
            }
            return (ServerMethodDefinition<Q, ?>) found;
        }
    }

    private final Services services;
    private final Executor eventLoop;
    private final Context context;

    private LocalCalls(Services services, Executor eventLoop, Context context) {
        this.services = services;
        this.eventLoop = eventLoop;
        this.context = context;
    }

    @Override
    public <Q, R> void call(MethodDescriptor<Q, R> method, Q request, Reply<R> reply) {
        LocalCall<Q, ?, R> call = open(method, new UnaryListener<>(reply));
        call.send(request);
        call.halfClose();
    }

    @Override
    public Watch watch(WatchCreateRequest request, WatchListener listener) {
        LocalCall<WatchRequest, ?, WatchResponse> call =
                open(WatchGrpc.getWatchMethod(), new LocalCall.Listener<WatchResponse>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        listener.onResponse(response);
                    }

                    @Override
                    public void onClosed(Status status) {
                        listener.onClosed(status);
                    }
                });
        call.send(WatchRequest.newBuilder().setCreateRequest(request).build());
        return new Watch() {
            @Override
            public void next() {
                call.next();
            }

            @Override
            public void cancel() {
                call.cancel();
            }
        };
    }

    @Override
    public Runnable keepAlive(long lease) {
        Keeper keeper = new Keeper(lease);
        keeper.renewLater();
        return keeper::stop;
    }

    private <Q, R> LocalCall<Q, ?, R> open(MethodDescriptor<Q, R> method, LocalCall.Listener<R> listener) {
        return open(services.definition(method), method, listener);
    }

    private <Q, S, R> LocalCall<Q, S, R> open(
            ServerMethodDefinition<Q, S> definition, MethodDescriptor<Q, R> method, LocalCall.Listener<R> listener) {
        return LocalCall.open(definition, method, eventLoop, context, listener);
    }

    private static final class UnaryListener<R> implements LocalCall.Listener<R> {
        private final Reply<R> reply;
        private @Nullable R answer;

        UnaryListener(Reply<R> reply) {
            this.reply = reply;
        }

        @Override
        public void onMessage(R message) {
            answer = message;
        }

        @Override
        public void onClosed(Status status) {
            R response = answer;
            if (!status.isOk()) {
                reply.fail(status);
            } else if (response == null) {
                reply.fail(Status.INTERNAL.withDescription("the call completed without a response"));
            } else {
                reply.complete(response);
            }
        }
    }

    /**
     * Keeps one lease alive. At any time either one renewal is in flight or one is scheduled. Confined to the event
     * loop.
     */
    private final class Keeper implements LocalCall.Listener<LeaseKeepAliveResponse> {
        private final long lease;
        private Runnable leaveQueue = () -> {};
        private @Nullable LocalCall<LeaseKeepAliveRequest, ?, LeaseKeepAliveResponse> renewal;
        private boolean stopped;

        Keeper(long lease) {
            this.lease = lease;
        }

        void renewLater() {
            leaveQueue = services.renewals.enter(this::renewOnLoop);
        }

        /** Called on the housekeeping thread. */
        private void renewOnLoop() {
            try {
                eventLoop.execute(this::renew);
            } catch (RejectedExecutionException e) {
                // The event loops have stopped, and with them the waiting call.
                leaveQueue = () -> {};
            }
        }

        private void renew() {
            if (stopped) {
                return;
            }
            endRenewal();
            LocalCall<LeaseKeepAliveRequest, ?, LeaseKeepAliveResponse> call =
                    open(LeaseGrpc.getLeaseKeepAliveMethod(), this);
            renewal = call;
            call.send(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
            renewLater();
        }

        void stop() {
            stopped = true;
            leaveQueue.run();
            endRenewal();
        }

        @Override
        public void onMessage(LeaseKeepAliveResponse renewed) {
            endRenewal();
        }

        @Override
        public void onClosed(Status status) {
            renewal = null;
        }

        private void endRenewal() {
            if (renewal != null) {
                renewal.cancel();
                renewal = null;
            }
        }
    }
}
