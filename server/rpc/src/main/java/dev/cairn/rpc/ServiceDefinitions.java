package dev.cairn.rpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import java.util.List;

/** Creates service descriptors in which some methods have custom marshallers. */
public final class ServiceDefinitions {
    private ServiceDefinitions() {}

    /** The generated descriptor, in which the given methods replace those of the same name. */
    static ServiceDescriptor describe(ServiceDescriptor generated, MethodDescriptor<?, ?>... own) {
        ServiceDescriptor.Builder service =
                ServiceDescriptor.newBuilder(generated.getName()).setSchemaDescriptor(generated.getSchemaDescriptor());
        List<MethodDescriptor<?, ?>> replacements = List.of(own);
        for (MethodDescriptor<?, ?> method : generated.getMethods()) {
            service.addMethod(replacements.stream()
                    .filter(r -> r.getFullMethodName().equals(method.getFullMethodName()))
                    .findFirst()
                    .orElse(method));
        }
        return service.build();
    }

    /** The service with another descriptor and handler for one of its methods. */
    public static <Q, R> ServerServiceDefinition replace(
            ServerServiceDefinition service, MethodDescriptor<Q, R> method, ServerCallHandler<Q, R> handler) {
        ServerServiceDefinition.Builder bound =
                ServerServiceDefinition.builder(describe(service.getServiceDescriptor(), method));
        service.getMethods().stream()
                .filter(each -> !each.getMethodDescriptor().getFullMethodName().equals(method.getFullMethodName()))
                .forEach(bound::addMethod);
        return bound.addMethod(method, handler).build();
    }
}
