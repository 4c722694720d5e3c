package dev.cairn.transport.calls;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The methods of some services, for calls that reach them without gRPC's transport. Immutable. */
public final class MethodTable {
    private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

    public MethodTable(List<ServerServiceDefinition> services) {
        for (ServerServiceDefinition service : services) {
            for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                methods.put(method.getMethodDescriptor().getFullMethodName(), method);
            }
        }
    }

    /** @throws IllegalStateException if no service has the method */
    @SuppressWarnings("unchecked") // The name of a method determines its request type.
    public <Q> ServerMethodDefinition<Q, ?> require(MethodDescriptor<Q, ?> method) {
        ServerMethodDefinition<?, ?> found = methods.get(method.getFullMethodName());
        if (found == null) {
            throw new IllegalStateException("missing service for method " + method.getFullMethodName());
        }
        return (ServerMethodDefinition<Q, ?>) found;
    }
}
