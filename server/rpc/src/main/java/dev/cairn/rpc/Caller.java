package dev.cairn.rpc;

import dev.cairn.member.access.CallerIdentity;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.serving.ConnectionMemory;
import dev.cairn.serving.MessageReserver;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.gateway.HttpOrigin;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a call's client as the call shows it: the token in its metadata, the certificate of its connection,
 * and the event loop of its connection, on which the call's state can be used without a lock. There is one for each
 * call, in its {@link Context}. Code that continues a call on another thread passes the caller on as a value.
 * Immutable.
 */
public final class Caller {
    /** The metadata key of the token from gRPC clients. */
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** The metadata key of the token for calls that come from HTTP. */
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** Marks calls that the gateway makes for its clients: the gateway's certificate does not identify them. */
    private static final Metadata.Key<String> GATEWAY =
            Metadata.Key.of("grpcgateway-accept", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<Caller> CURRENT = Context.key("dev.cairn.caller");

    private final CallerIdentity credentials;

    private final @Nullable SocketAddress connection;
    private final @Nullable ResponseLanes lanes;
    private final boolean inner;

    Caller(CallerIdentity credentials) {
        this(credentials, null, null, false);
    }

    private Caller(
            CallerIdentity credentials,
            @Nullable SocketAddress connection,
            @Nullable ResponseLanes lanes,
            boolean inner) {
        this.lanes = lanes;
        this.inner = inner;
        this.connection = connection;
        this.credentials = credentials;
    }

    /** The caller of the call that the current thread is processing. */
    public static Caller current() {
        Caller caller = currentOrNull();
        if (caller == null) {
            throw new IllegalStateException("no caller in the context of the call");
        }
        return caller;
    }

    /** Like {@link #current}, but null when the current thread is not processing a call. */
    static @Nullable Caller currentOrNull() {
        return CURRENT.get();
    }

    /** A context for inner calls that do not belong to a client's call, with the credentials to use. */
    public static Context inContext(CallerIdentity credentials) {
        return Context.ROOT.withValue(CURRENT, new Caller(credentials));
    }

    /**
     * A context for the inner calls of the current call, which may go on after its token has expired. It is not
     * cancelled with that call, because cleanup calls must still work then.
     */
    public static Context forInnerCalls() {
        Caller outer = current();
        return Context.current()
                .fork()
                .withValue(CURRENT, new Caller(outer.credentials.lasting(), outer.connection, null, true));
    }

    /** The credentials of the caller in a context that has one. */
    public static CallerIdentity credentialsIn(Context context) {
        return Objects.requireNonNull(CURRENT.get(context), "caller").credentials;
    }

    /** The event loop of the call's connection. */
    public Executor eventLoop() {
        return credentials.executor();
    }

    /** The client's address, which identifies the connection; null for a call of the member itself. */
    @Nullable
    SocketAddress connection() {
        return connection;
    }

    /** Where the responses of the connection wait for memory; null if no port counts them. */
    @Nullable
    ResponseLanes lanes() {
        return lanes;
    }

    /** Creates the reserver for the generated responses of this call. */
    public MessageReserver newReserver() {
        return new MessageReserver(lanes, eventLoop());
    }

    /** Whether the call is a step of another one, which may hold memory while it waits for the response. */
    boolean isInner() {
        return inner;
    }

    /** The credentials that the call contains. */
    CallerIdentity credentials() {
        return credentials;
    }

    /** Stores the caller of each call in its context. Thread-safe. */
    public static final class Interceptor implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
            ConnectionMemory memory = call.getAttributes().get(ConnectionMemory.KEY);
            Caller caller = new Caller(
                    new CallerIdentity(
                            tokenIn(metadata),
                            identifyingSession(call.getAttributes(), metadata),
                            call.getAttributes().get(CallAttributes.EVENT_LOOP)),
                    call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR),
                    memory == null ? null : memory.responseLanes(),
                    false);
            return Contexts.interceptCall(Context.current().withValue(CURRENT, caller), call, metadata, next);
        }

        private static @Nullable SSLSession identifyingSession(Attributes attributes, Metadata metadata) {
            HttpOrigin origin = attributes.get(HttpOrigin.KEY);
            if (origin != null) {
                return origin.console() ? origin.session() : null;
            }
            SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
            return session == null || metadata.containsKey(GATEWAY) ? null : session;
        }

        private static @Nullable String tokenIn(Metadata metadata) {
            String token = first(metadata, TOKEN);
            return token == null ? first(metadata, AUTHORIZATION) : token;
        }

        /** The first of several values counts, as in etcd. {@link Metadata#get} returns the last. */
        private static @Nullable String first(Metadata metadata, Metadata.Key<String> key) {
            Iterable<String> values = metadata.getAll(key);
            return values == null ? null : values.iterator().next();
        }
    }
}
