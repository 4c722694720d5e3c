package dev.cairn.transport.listen;

import io.grpc.Context;
import io.grpc.HandlerRegistry;
import io.grpc.InternalServer;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The {@link Server} object that grpc-java's reflection service reads from the call's context. The service only asks it
 * for its services. Immutable.
 */
final class ReflectionServer extends Server {
    private final HandlerRegistry methods;

    private ReflectionServer(HandlerRegistry methods) {
        this.methods = methods;
    }

    /** Returns the context for all calls of these methods. */
    static Context context(HandlerRegistry methods) {
        return Context.ROOT.withValue(InternalServer.SERVER_CONTEXT_KEY, new ReflectionServer(methods));
    }

    @Override
    public List<ServerServiceDefinition> getServices() {
        return methods.getServices();
    }

    @Override
    public List<ServerServiceDefinition> getImmutableServices() {
        return methods.getServices();
    }

    @Override
    public List<ServerServiceDefinition> getMutableServices() {
        return List.of();
    }

    @Override
    public Server start() {
        throw notManaged();
    }

    @Override
    public Server shutdown() {
        throw notManaged();
    }

    @Override
    public Server shutdownNow() {
        throw notManaged();
    }

    @Override
    public boolean isShutdown() {
        return false;
    }

    @Override
    public boolean isTerminated() {
        return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        throw notManaged();
    }

    @Override
    public void awaitTermination() {
        throw notManaged();
    }

    private static UnsupportedOperationException notManaged() {
        return new UnsupportedOperationException("the listener is managed elsewhere");
    }
}
