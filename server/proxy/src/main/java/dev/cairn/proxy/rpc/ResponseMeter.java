package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.memory.FillLevel;
import dev.cairn.memory.MemoryAccount;
import dev.cairn.memory.MemoryQueue;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.proto.EtcdError;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.WireMessage;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Counts the responses of members while they arrive, and ends a call whose response does not fit. It intercepts the
 * calls of clients, each of which gets an {@link ArrivingResponse}, and the calls to members. Thread-safe.
 */
final class ResponseMeter implements ServerInterceptor, ClientInterceptor {
    /** A response that is parsed is also held as objects, and encoded again. */
    private static final int PARSED_COPIES = 4;

    /**
     * gRPC keeps the buffers of the socket until a message is complete. Each may hold four frames, of which the others
     * may belong to reads that have been abandoned.
     */
    private static final int PINNED_COPIES = 4;

    /** The time for which a member may keep the ticket of a read unused. It doubles, so that slow reads end too. */
    private static final long SILENCE_MILLIS = 5000;

    private static final Context.Key<ArrivingResponse> CURRENT = Context.key("dev.cairn.proxy.response");

    private final ResponseLanes otherCallers;
    private final ScheduledExecutorService timer;
    private final boolean parsesKeys;

    /** @param parsesKeys whether the proxy parses the responses of {@code KV}, as it must for a namespace */
    ResponseMeter(MemoryAccount responses, ScheduledExecutorService timer, boolean parsesKeys) {
        this.otherCallers = ResponseLanes.ofOtherCallers(responses);
        this.timer = timer;
        this.parsesKeys = parsesKeys;
    }

    /** The memory of the response to the current call of a client. */
    static ArrivingResponse current() {
        return Objects.requireNonNull(CURRENT.get());
    }

    /** Passes encoded responses on to the current client, with the memory in which they have arrived. */
    static StreamObserver<ByteString> sending(StreamObserver<WireMessage> reply) {
        ArrivingResponse arriving = current();
        return UnaryResponse.to(reply, response -> reply.onNext(arriving.toMessage(response)));
    }

    /** Serves a method that changes nothing by the same method of the members. Its calls wait for memory. */
    <Q> ServerMethodDefinition<Q, WireMessage> reading(
            MethodDescriptor<Q, ?> method, Channel members, UnaryOperator<ByteString> conversion) {
        MethodDescriptor<Q, ByteString> raw = RawResponses.method(method);
        return ServerMethodDefinition.create(
                WireMessage.method(method), ServerCalls.asyncUnaryCall((request, reply) -> {
                    StreamObserver<ByteString> client = sending(reply);
                    this.<ByteString>read(
                            attempt -> ClientCalls.asyncUnaryCall(
                                    members.newCall(raw, CallOptions.DEFAULT), request, attempt),
                            UnaryResponse.to(client, response -> client.onNext(conversion.apply(response))));
                }));
    }

    /** Makes a call that changes nothing for the current client, and makes it again if it has to wait for memory. */
    <A> void read(Consumer<StreamObserver<A>> call, StreamObserver<A> reply) {
        read(call, reply, SILENCE_MILLIS);
    }

    private <A> void read(Consumer<StreamObserver<A>> call, StreamObserver<A> reply, long silenceMillis) {
        ArrivingResponse arriving = current();
        ProxiedCaller caller = ProxiedCaller.current();
        Runnable again = Context.current().wrap(() -> {
            read(call, reply, 2 * silenceMillis);
            watchSilence(arriving, silenceMillis);
        });
        arriving.beginRead();
        call.accept(new UnaryResponse<>(reply) {
            @Override
            public void onNext(A response) {
                reply.onNext(response);
            }

            @Override
            public void onError(Throwable error) {
                if (!arriving.awaitMemory(() -> caller.execute(again))) {
                    super.onError(error);
                }
            }
        });
    }

    private void watchSilence(ArrivingResponse arriving, long millis) {
        Runnable check = () -> {
            if (arriving.trimIfSilent()) {
                watchSilence(arriving, millis);
            }
        };
        timer.schedule(check, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        ConnectionMemory connection = call.getAttributes().get(ConnectionMemory.KEY);
        ArrivingResponse arriving =
                new ArrivingResponse(connection == null ? otherCallers : connection.responseLanes());
        Context.current().addListener(ended -> arriving.end(), Runnable::run);
        return Contexts.interceptCall(Context.current().withValue(CURRENT, arriving), call, headers, next);
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new MeteredCall<>(method, options, next);
    }

    /** One call to a member, including gRPC's retries. */
    private final class MeteredCall<Q, A> extends ForwardingClientCall<Q, A> {
        private final boolean single;

        /** Streams and the proxy's own calls hold a response only until they have passed it on. */
        private final boolean ownsMemory;

        private final ArrivingResponse arriving;
        private final int copies;
        private final ClientCall<Q, A> call;
        private volatile boolean overflowed;

        MeteredCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            single = method.getType().serverSendsOneMessage();
            ownsMemory = !single || CURRENT.get() == null;
            arriving = ownsMemory ? new ArrivingResponse(otherCallers) : current();
            copies = RawResponses.areUsedBy(method) && !parsesKeys ? 1 : PARSED_COPIES;
            call = next.newCall(method, options.withStreamTracerFactory(new ClientStreamTracer.Factory() {
                @Override
                public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
                    return new Tracer();
                }
            }));
        }

        /**
         * The members' limit for requests bounds the messages of a stream. They are not refused for their length,
         * because a watch would request the same message again for ever.
         */
        private long countOf(long wireBytes) {
            MemoryAccount account = otherCallers.account();
            if (!single) {
                return ResponseReservation.countOfBuffers(account, wireBytes);
            }
            // A read that takes all the room that lists share arrives without others.
            long pinnedBytes = arriving.isRead() && wireBytes > MemoryQueue.SHORT_BYTES
                    ? Math.min(PINNED_COPIES * wireBytes, FillLevel.ORDINARY.of(account.capacityAtRest()))
                    : 0;
            return Math.max(copies * wireBytes, pinnedBytes);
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
                            if (!overflowed) {
                                if (ownsMemory) {
                                    arriving.tryResize(0);
                                }
                                super.onMessage(message);
                            }
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            if (ownsMemory) {
                                arriving.end();
                            }
                            super.onClose(overflowed ? EtcdError.RESPONSE_TOO_LARGE.status() : status, trailers);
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
            }

            @Override
            public void inboundWireSize(long more) {
                bytes += more;
                if (!overflowed && !arriving.tryResize(countOf(bytes))) {
                    overflowed = true;
                    call.cancel("the proxy has no room for the response", null);
                }
            }
        }
    }
}
