package dev.cairn.proxy.rpc;

import dev.cairn.proto.EtcdError;
import dev.cairn.proxy.rpc.ResponseTurns.Ticket;
import dev.cairn.proxy.rpc.ResponseTurns.Verdict;
import dev.cairn.transport.calls.CallAttributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Reports the responses of members to {@link ResponseTurns} while they arrive, and carries out its verdicts. It
 * intercepts the calls of clients, each of which gets a ticket, and the calls to members. Thread-safe.
 */
final class ResponseMeter implements ServerInterceptor, ClientInterceptor {
    /** A message up to this length is not counted and never waits. The chunks of a snapshot are shorter. */
    private static final int FREE_BYTES = 48 << 10;

    private static final Context.Key<Ticket> TICKET = Context.key("dev.cairn.proxy.ticket");
    private static final Context.Key<Boolean> REPEATABLE = Context.keyWithDefault("dev.cairn.proxy.repeatable", false);

    /** Ends an abandoned read. It is recognized by identity, and reaches no client. */
    private static final Status POSTPONED = Status.ABORTED.withDescription("the read waits for memory");

    private final ResponseTurns turns;

    ResponseMeter(ResponseTurns turns) {
        this.turns = turns;
    }

    /** Makes a call that changes nothing for the current client, and makes it again if it has to wait for its turn. */
    static <A> void read(Consumer<StreamObserver<A>> call, StreamObserver<A> reply) {
        Context context = Context.current().withValue(REPEATABLE, true);
        Caller caller = Caller.current();
        context.run(() -> call.accept(new UnaryResponse<>(reply) {
            @Override
            public void onNext(A response) {
                reply.onNext(response);
            }

            @Override
            public void onError(Throwable error) {
                if (Status.fromThrowable(error) == POSTPONED) {
                    TICKET.get(context).awaitTurn(() -> caller.execute(context.wrap(() -> call.accept(this))));
                } else {
                    super.onError(error);
                }
            }
        }));
    }

    /** Counts a cached response for the current client. Returns false if there is no room for a copy of it. */
    static boolean admitCached(int bytes) {
        if (bytes <= FREE_BYTES) {
            return true;
        }
        Verdict verdict = TICKET.get().add(bytes, true);
        TICKET.get().received();
        return verdict == Verdict.RECEIVE;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Ticket ticket = turns.newTicket();
        Executor eventLoop = Objects.requireNonNull(call.getAttributes().get(CallAttributes.EVENT_LOOP));
        ServerCall<Q, A> metered = new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                super.close(status, trailers);
                // The port takes the response in an earlier task of this event loop.
                ticket.endOn(eventLoop);
            }
        };
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                Contexts.interceptCall(Context.current().withValue(TICKET, ticket), metered, headers, next)) {
            @Override
            public void onComplete() {
                ticket.end();
                super.onComplete();
            }

            @Override
            public void onCancel() {
                ticket.end();
                super.onCancel();
            }
        };
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new MeteredCall<>(method, options, next);
    }

    /** One call to a member, including gRPC's retries. */
    private final class MeteredCall<Q, A> extends ForwardingClientCall<Q, A> {
        /** Streams and the proxy's own calls hold a response only until they have passed it on. */
        private final boolean ownsTicket;

        private final Ticket ticket;
        private final boolean repeatable = REPEATABLE.get();
        private final ClientCall<Q, A> call;
        private volatile Verdict verdict = Verdict.RECEIVE;

        MeteredCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            if (method.getType().serverSendsOneMessage()) {
                ownsTicket = TICKET.get() == null;
                ticket = ownsTicket ? turns.newTicket() : TICKET.get();
            } else {
                ownsTicket = true;
                ticket = turns.newStreamTicket();
            }
            call = next.newCall(method, options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
                @Override
                public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                    return new Tracer();
                }
            }));
        }

        @Override
        protected ClientCall<Q, A> delegate() {
            return call;
        }

        @Override
        public void start(Listener<A> listener, Metadata headers) {
            call.start(
                    new ForwardingClientCallListener.SimpleForwardingClientCallListener<>(listener) {
                        @Override
                        public void onMessage(A message) {
                            // The rest of a message may arrive before the cancellation takes effect.
                            if (verdict == Verdict.RECEIVE) {
                                if (ownsTicket) {
                                    ticket.clear();
                                } else {
                                    ticket.received();
                                }
                                super.onMessage(message);
                            }
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (ownsTicket) {
                                ticket.end();
                            }
                            Status outcome = switch (verdict) {
                                case RECEIVE -> status;
                                case POSTPONE -> POSTPONED;
                                case REFUSE -> EtcdError.RESPONSE_TOO_LARGE.status();
                            };
                            super.onClose(outcome, trailers);
                        }
                    },
                    headers);
        }

        /** Confined to the event loop of the member's connection. */
        private final class Tracer extends ClientStreamTracer {
            private long bytes;

            @Override
            public void inboundMessage(int number) {
                bytes = 0;
                ticket.clear();
            }

            @Override
            public void inboundWireSize(long more) {
                bytes += more;
                if (bytes > FREE_BYTES && verdict == Verdict.RECEIVE) {
                    verdict = ticket.add(bytes - more > FREE_BYTES ? more : bytes, repeatable);
                    if (verdict != Verdict.RECEIVE) {
                        call.cancel("the proxy has no room for the response", null);
                    }
                }
            }
        }
    }
}
