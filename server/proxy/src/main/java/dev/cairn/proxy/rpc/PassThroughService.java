package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Forwards the calls of a service to members, message by message and without decoding. A message is requested only when
 * the receiving side is ready, so that a call holds one message in each direction, plus the buffers of the transports.
 * Stateless.
 */
final class PassThroughService {
    private PassThroughService() {}

    /**
     * A service whose methods are all forwarded, except for those with an implementation of their own.
     *
     * @param overrides by the full name of the method
     */
    static ServerServiceDefinition of(
            ServiceDescriptor service, Channel channel, Map<String, ServerMethodDefinition<?, ?>> overrides) {
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
        for (MethodDescriptor<?, ?> method : service.getMethods()) {
            ServerMethodDefinition<?, ?> responded = overrides.get(method.getFullMethodName());
            methods.add(responded == null ? passThrough(withRawMessages(method), channel) : responded);
        }
        ServiceDescriptor.Builder described = ServiceDescriptor.newBuilder(service.getName());
        methods.forEach(method -> described.addMethod(method.getMethodDescriptor()));
        ServerServiceDefinition.Builder definition = ServerServiceDefinition.builder(described.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }

    private static ServerMethodDefinition<byte[], byte[]> passThrough(
            MethodDescriptor<byte[], byte[]> method, Channel channel) {
        return ServerMethodDefinition.create(method, handler(method, channel));
    }

    private static MethodDescriptor<byte[], byte[]> withRawMessages(MethodDescriptor<?, ?> method) {
        return MethodDescriptor.<byte[], byte[]>newBuilder()
                .setType(method.getType())
                .setFullMethodName(method.getFullMethodName())
                .setRequestMarshaller(new Bytes())
                .setResponseMarshaller(new Bytes())
                .build();
    }

    /** Forwards each call of a method as one call to a member. */
    static <Q, A> ServerCallHandler<Q, A> handler(MethodDescriptor<Q, A> method, Channel channel) {
        return (client, headers) -> {
            ClientCall<Q, A> member = channel.newCall(method, CallOptions.DEFAULT);
            ToClient<Q, A> responses = new ToClient<>(client, member);
            member.start(responses, new Metadata());
            client.request(1);
            member.request(1);
            return new ToMember<>(client, member, responses);
        };
    }

    /** Confined to the event loop of the client's connection. */
    private static final class ToMember<Q, A> extends ServerCall.Listener<Q> {
        private final ServerCall<Q, A> client;
        private final ClientCall<Q, A> member;
        private final ToClient<Q, A> responses;

        ToMember(ServerCall<Q, A> client, ClientCall<Q, A> member, ToClient<Q, A> responses) {
            this.client = client;
            this.member = member;
            this.responses = responses;
        }

        @Override
        public void onMessage(Q message) {
            member.sendMessage(message);
            responses.wantRequest();
        }

        @Override
        public void onHalfClose() {
            member.halfClose();
        }

        @Override
        public void onCancel() {
            responses.cancelled = true;
            member.cancel("call cancelled by client", null);
            // If the member's connection has broken, gRPC frees the responses that it holds only when they are read.
            member.request(Integer.MAX_VALUE);
        }

        @Override
        public void onReady() {
            responses.clientIsReady();
        }
    }

    /** Runs on the event loop of the member's connection. The client's event loop also uses its guarded flags. */
    private static final class ToClient<Q, A> extends ClientCall.Listener<A> {
        private final ServerCall<Q, A> client;
        private final ClientCall<Q, A> member;

        @GuardedBy("this")
        private boolean wantsRequest;

        @GuardedBy("this")
        private boolean wantsResponse;

        private volatile boolean cancelled;
        private boolean headersSent;

        ToClient(ServerCall<Q, A> client, ClientCall<Q, A> member) {
            this.client = client;
            this.member = member;
        }

        @Override
        public void onMessage(A message) {
            if (cancelled) {
                return;
            }
            if (!headersSent) {
                headersSent = true;
                client.sendHeaders(new Metadata());
            }
            client.sendMessage(message);
            synchronized (this) {
                if (!client.isReady()) {
                    wantsResponse = true;
                    return;
                }
            }
            member.request(1);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            client.close(status, new Metadata());
        }

        @Override
        public void onReady() {
            synchronized (this) {
                if (!wantsRequest) {
                    return;
                }
                wantsRequest = false;
            }
            client.request(1);
        }

        /** Requests the next message of the client as soon as the member is ready for it. */
        void wantRequest() {
            synchronized (this) {
                if (!member.isReady()) {
                    wantsRequest = true;
                    return;
                }
            }
            client.request(1);
        }

        void clientIsReady() {
            synchronized (this) {
                if (!wantsResponse) {
                    return;
                }
                wantsResponse = false;
            }
            member.request(1);
        }
    }

    private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("failed to read message")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }
}
