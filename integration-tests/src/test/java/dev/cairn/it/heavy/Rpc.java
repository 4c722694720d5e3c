package dev.cairn.it.heavy;

import com.google.common.reflect.ClassPath;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.cairn.proto.EtcdError;
import io.grpc.ServiceDescriptor;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * A row of the table of all RPCs and interfaces. Immutable.
 *
 * @param name the service and the method, with a slash between them
 * @param streams whether the responses may go on without an end
 */
record Rpc(String name, Api api, boolean streams, Function<Arguments, Request> request) {

    /** A request of HTTP. If {@code staysOpen}, the client could send further messages, so the body does not end. */
    record Request(String verb, String path, ByteString body, boolean staysOpen) {}

    /** Returns each method of each generated service on each interface that has it, and the verbs of the v2 API. */
    static List<Rpc> all() throws IOException, ReflectiveOperationException {
        Map<String, String> paths = gatewayPaths();
        List<Rpc> all = new ArrayList<>();
        for (Class<?> generated : services()) {
            var service = (ServiceDescriptor)
                    generated.getMethod("getServiceDescriptor").invoke(null);
            var schema = (ProtoServiceDescriptorSupplier) service.getSchemaDescriptor();
            for (MethodDescriptor method : schema.getServiceDescriptor().getMethods()) {
                String name = service.getName() + "/" + method.getName();
                all.add(of(name, Api.GRPC, method, "/" + name));
                all.add(of(name, Api.GRPC_PROXY, method, "/" + name));
                if (paths.containsKey(name)) {
                    all.add(of(name, Api.JSON_HTTP1, method, paths.get(name)));
                    all.add(of(name, Api.JSON_HTTP2, method, paths.get(name)));
                }
            }
        }
        for (Api api : List.of(Api.V2_HTTP1, Api.V2_HTTP2)) {
            all.add(v2("get", api, "GET", "?recursive=true&quorum=true"));
            all.add(v2("wait", api, "GET", "?recursive=true&wait=true&stream=true"));
            all.add(v2("set", api, "PUT", "/%d"));
            all.add(v2("append", api, "POST", "-queue"));
            all.add(v2("delete", api, "DELETE", "/%d"));
        }
        all.sort(Comparator.comparing(Rpc::name));
        return all;
    }

    private static List<Class<?>> services() throws IOException {
        List<Class<?>> services = new ArrayList<>(List.of(HealthGrpc.class, ServerReflectionGrpc.class));
        ClassPath.from(Rpc.class.getClassLoader())
                .getTopLevelClassesRecursive(EtcdError.class.getPackageName())
                .stream()
                .filter(type -> type.getName().endsWith("Grpc"))
                .forEach(type -> services.add(type.load()));
        return services;
    }

    /** The descriptors have no paths, so they come from the gateway's own table, which is not public. */
    private static Map<String, String> gatewayPaths() throws ReflectiveOperationException {
        Method routes = Class.forName("dev.cairn.transport.gateway.Routes").getDeclaredMethod("all");
        routes.setAccessible(true);
        Map<String, String> paths = new TreeMap<>();
        new TreeMap<>((Map<?, ?>) routes.invoke(null))
                .forEach((path, method) ->
                        paths.put(((io.grpc.MethodDescriptor<?, ?>) method).getFullMethodName(), (String) path));
        return paths;
    }

    private static Rpc of(String name, Api api, MethodDescriptor method, String path) {
        return new Rpc(name, api, method.isServerStreaming(), arguments -> {
            ByteString body = api.isGrpc() ? arguments.framed(method) : arguments.json(method);
            return new Request("POST", path, body, method.isClientStreaming());
        });
    }

    private static Rpc v2(String name, Api api, String verb, String suffix) {
        return new Rpc("v2/" + name, api, name.equals("wait"), arguments -> {
            String path = StoredKeys.V2_DIRECTORY + suffix.formatted(arguments.keyNumber());
            return new Request(verb, path, Arguments.LONG_FORM, false);
        });
    }

    String service() {
        return name.substring(0, name.indexOf('/'));
    }
}
