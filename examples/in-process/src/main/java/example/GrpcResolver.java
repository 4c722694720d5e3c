package example;

import com.google.gson.Gson;
import com.google.gson.annotations.SerializedName;
import dev.cairn.client.EtcdClient;
import dev.cairn.client.KeyValue;
import dev.cairn.client.Page;
import dev.cairn.client.Query;
import dev.cairn.client.Watch;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lets grpc-java call {@code etcd:///services/shop}. The instances are in the format of Go's {@code naming/endpoints},
 * which the starter for Spring writes too. Register it with {@code NameResolverRegistry.getDefaultRegistry()}.
 */
public final class GrpcResolver extends NameResolverProvider {
    private final EtcdClient client;

    private record Endpoint(@SerializedName("Addr") String address) {}

    public GrpcResolver(EtcdClient client) {
        this.client = client;
    }

    @Override
    public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        return getDefaultScheme().equals(target.getScheme())
                ? new Service(target.getPath().substring(1), arguments)
                : null;
    }

    @Override
    public String getDefaultScheme() {
        return "etcd";
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 1;
    }

    /** One malformed value must not hide the other instances. */
    private static Stream<EquivalentAddressGroup> addressOf(KeyValue instance) {
        try {
            URI address = URI.create(
                    "//" + new Gson().fromJson(instance.value(), Endpoint.class).address());
            return Stream.of(new EquivalentAddressGroup(new InetSocketAddress(address.getHost(), address.getPort())));
        } catch (RuntimeException e) {
            System.getLogger("example").log(System.Logger.Level.WARNING, "skipping " + instance.key(), e);
            return Stream.empty();
        }
    }

    /** gRPC calls it in the synchronization context, and expects the listener to be called there. */
    private final class Service extends NameResolver {
        private final String name;
        private final Args arguments;
        private Listener2 listener;
        private Watch<Page> watch;

        Service(String name, Args arguments) {
            this.name = name;
            this.arguments = arguments;
        }

        @Override
        public String getServiceAuthority() {
            return name.substring(name.lastIndexOf('/') + 1);
        }

        @Override
        public void start(Listener2 given) {
            listener = given;
            refresh();
        }

        /** gRPC calls this after a failure, with a pause. */
        @Override
        public void refresh() {
            if (watch != null && !watch.ended().isDone()) {
                return;
            }
            watch = client.observe(Query.prefix(name + "/"))
                    .forEach(page -> report(StatusOr.fromValue(page.keyValues().stream()
                            .flatMap(GrpcResolver::addressOf)
                            .toList())));
            watch.ended().exceptionally(failure -> {
                report(StatusOr.fromStatus(Status.UNAVAILABLE.withCause(failure)));
                return null;
            });
        }

        private void report(StatusOr<List<EquivalentAddressGroup>> addresses) {
            ResolutionResult result =
                    ResolutionResult.newBuilder().setAddressesOrError(addresses).build();
            arguments.getSynchronizationContext().execute(() -> listener.onResult2(result));
        }

        @Override
        public void shutdown() {
            if (watch != null) {
                watch.close();
            }
        }
    }
}
