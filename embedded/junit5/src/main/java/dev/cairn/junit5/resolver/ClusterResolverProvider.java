package dev.cairn.junit5.resolver;

import dev.cairn.junit5.EtcdCluster;
import dev.cairn.junit5.EtcdClusterExtension;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Resolves gRPC targets of the form {@code cluster://NAME}, as jetcd-test does. Stateless. */
public final class ClusterResolverProvider extends NameResolverProvider {
    private static final String SCHEME = "cluster";

    /** For the service loader. */
    public ClusterResolverProvider() {}

    @Override
    protected boolean isAvailable() {
        return true;
    }

    /** Below that of gRPC's resolver for DNS, because the highest priority also decides the default scheme. */
    @Override
    protected int priority() {
        return 4;
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        return SCHEME.equals(target.getScheme()) ? new Resolver(String.valueOf(target.getAuthority())) : null;
    }

    /** Confined to the channel's synchronization context. */
    private static final class Resolver extends NameResolver {
        private final String name;
        private @Nullable Listener listener;

        Resolver(String name) {
            this.name = name;
        }

        @Override
        public String getServiceAuthority() {
            return name;
        }

        @Override
        public void start(Listener2 started) {
            listener = started;
            refresh();
        }

        @Override
        public void refresh() {
            Listener to = Objects.requireNonNull(listener);
            EtcdCluster cluster = EtcdClusterExtension.cluster(name);
            if (cluster == null) {
                to.onError(Status.UNAVAILABLE.withDescription("no EtcdClusterExtension runs a cluster named " + name));
                return;
            }
            to.onAddresses(
                    cluster.clientUris().stream()
                            .map(uri -> new EquivalentAddressGroup(new InetSocketAddress(uri.getHost(), uri.getPort())))
                            .toList(),
                    Attributes.EMPTY);
        }

        @Override
        public void shutdown() {
            // It holds nothing.
        }
    }
}
