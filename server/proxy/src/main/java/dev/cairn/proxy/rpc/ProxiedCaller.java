package dev.cairn.proxy.rpc;

import dev.cairn.transport.calls.CallAttributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The client on whose behalf the proxy calls members. Every call to a member made while serving a client's call carries
 * the client's metadata. Immutable.
 *
 * @param token empty if the client sent none
 * @param requiresLeader whether only a member that has a leader may serve the call
 * @param eventLoop of the client's connection; null for the proxy itself
 * @param connection the client's address; null for the proxy itself
 */
public record ProxiedCaller(
        String token,
        boolean requiresLeader,
        @Nullable Executor eventLoop,
        @Nullable SocketAddress connection) {
    /** The proxy itself. */
    public static final ProxiedCaller NOBODY = new ProxiedCaller("", false, null, null);

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> VERSION =
            Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<ProxiedCaller> CURRENT = Context.key("dev.cairn.proxy.caller");

    /** The caller whose call the current thread is serving. */
    static ProxiedCaller current() {
        ProxiedCaller caller = CURRENT.get();
        return caller == null ? NOBODY : caller;
    }

    /**
     * Runs a task on behalf of this caller, independently of the call that the current thread is serving: the task is
     * not cancelled with it.
     */
    void runApart(Runnable task) {
        Context.ROOT.withValue(CURRENT, this).run(task);
    }

    /** The caller for calls that several clients share: it is not bound to the connection of one client. */
    ProxiedCaller shared() {
        return new ProxiedCaller(token, false, null, null);
    }

    /** Runs a task on the event loop of the client's connection. */
    void execute(Runnable task) {
        Executor loop = eventLoop;
        if (loop == null) {
            task.run();
        } else {
            loop.execute(task);
        }
    }

    /** Stores the caller of each incoming call in its context. */
    static final class ServerSide implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            // The first of several values counts, as on a member.
            Iterable<String> tokens = headers.getAll(TOKEN);
            String token = tokens == null ? null : tokens.iterator().next();
            ProxiedCaller caller = new ProxiedCaller(
                    token == null ? "" : token,
                    "true".equals(headers.get(REQUIRE_LEADER)),
                    call.getAttributes().get(CallAttributes.EVENT_LOOP),
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
            return Contexts.interceptCall(Context.current().withValue(CURRENT, caller), call, headers, next);
        }
    }

    /** Adds the caller's metadata to each call to a member. */
    static final class ClientSide implements ClientInterceptor {
        private final String version;

        /** @param version of the client API */
        ClientSide(String version) {
            this.version = version;
        }

        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            ProxiedCaller caller = current();
            return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    headers.put(VERSION, version);
                    if (!caller.token().isEmpty()) {
                        headers.put(TOKEN, caller.token());
                    }
                    if (caller.requiresLeader()) {
                        headers.put(REQUIRE_LEADER, "true");
                    }
                    super.start(listener, headers);
                }
            };
        }
    }
}
