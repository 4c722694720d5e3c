package dev.cairn.transport.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.Names;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoText;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the addresses of a list of endpoints to one gRPC channel; the list may change. Unlike gRPC's own resolver,
 * it caches nothing and takes host names such as {@code etcd_1}. In TLS, each endpoint is verified by its own name.
 * Thread-safe. Hosts are resolved on gRPC's offload threads, with one lookup of all endpoints at a time.
 */
public final class EndpointResolver extends NameResolverProvider {
    private static final Logger LOG = LoggerFactory.getLogger(EndpointResolver.class);
    private static final String SCHEME = "cairn-endpoints";
    private static final Names NAMES = new SystemNames();

    private final boolean proxied;
    private final boolean unix;
    private volatile List<String> endpoints;
    private volatile @Nullable Resolver resolver;

    /**
     * @throws ConfigException if an endpoint is neither host and port nor a URL, or if Unix sockets and hosts are mixed
     */
    public EndpointResolver(List<String> endpoints) throws ConfigException {
        this(endpoints, false);
    }

    private EndpointResolver(List<String> endpoints, boolean proxied) throws ConfigException {
        this.proxied = proxied;
        this.endpoints = List.copyOf(endpoints);
        boolean anyUnix = false;
        boolean anyHost = false;
        for (String endpoint : endpoints) {
            boolean socket = url(endpoint).unixSocket();
            anyUnix |= socket;
            anyHost |= !socket;
        }
        if (anyUnix && anyHost) {
            throw new ConfigException("endpoints must be all unix sockets or all hosts: " + endpoints);
        }
        this.unix = anyUnix;
    }

    /** Returns the builder of a channel to one endpoint, through the JVM's proxy for HTTPS if it has one. */
    public static NettyChannelBuilder channelTo(String endpoint) throws ConfigException {
        return new EndpointResolver(List.of(endpoint), true).channel();
    }

    public static EtcdUrl url(String endpoint) throws ConfigException {
        return EtcdUrl.parse(endpoint.contains("://") || endpoint.startsWith("unix") ? endpoint : "http://" + endpoint);
    }

    public boolean unix() {
        return unix;
    }

    /** Returns the builder of the channel to these endpoints. */
    @SuppressWarnings("deprecation") // The replacement registers the resolver for the whole JVM.
    public NettyChannelBuilder channel() {
        return NettyChannelBuilder.forTarget(SCHEME + ":///members").nameResolverFactory(this);
    }

    public List<String> endpoints() {
        return endpoints;
    }

    /** Ignores endpoints whose type (Unix socket or host) differs from the initial endpoints. */
    public void update(List<String> now) {
        List<String> usable = new ArrayList<>();
        for (String endpoint : now) {
            try {
                if (url(endpoint).unixSocket() == unix) {
                    usable.add(endpoint);
                }
            } catch (ConfigException e) {
                // Members advertise what their operators configured; endpoints that cannot be dialled are skipped.
                continue;
            }
        }
        if (!usable.isEmpty() && !usable.equals(endpoints)) {
            endpoints = List.copyOf(usable);
            LOG.atInfo()
                    .setMessage("set etcd endpoints by autoSync")
                    .addKeyValue("endpoints", usable)
                    .log();
            Resolver current = resolver;
            if (current != null) {
                current.resolve();
            }
        }
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    @Override
    protected int priority() {
        return 5;
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
        return Set.of(unix ? DomainSocketAddress.class : InetSocketAddress.class);
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        if (!SCHEME.equals(target.getScheme())) {
            return null;
        }
        Resolver made = new Resolver(arguments);
        resolver = made;
        return made;
    }

    private final class Resolver extends NameResolver {
        private final NameResolver.Args arguments;
        private volatile @Nullable Listener2 listener;

        @GuardedBy("this")
        private boolean running;

        @GuardedBy("this")
        private boolean again;

        Resolver(NameResolver.Args arguments) {
            this.arguments = arguments;
        }

        @Override
        public String getServiceAuthority() {
            return "members";
        }

        @Override
        public void start(Listener2 told) {
            listener = told;
            resolve();
        }

        @Override
        public void refresh() {
            resolve();
        }

        void resolve() {
            Executor offload = arguments.getOffloadExecutor();
            synchronized (this) {
                if (running || offload == null) {
                    again = true;
                    return;
                }
                running = true;
            }
            offload.execute(this::lookUp);
        }

        private void lookUp() {
            Listener2 told = listener;
            List<EquivalentAddressGroup> groups = new ArrayList<>();
            String error = "no endpoints";
            for (String endpoint : endpoints) {
                try {
                    groups.add(group(url(endpoint)));
                } catch (UnknownNameException | ConfigException | IOException e) {
                    error = String.valueOf(e.getMessage());
                }
            }
            StatusOr<List<EquivalentAddressGroup>> found = groups.isEmpty()
                    ? StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(error))
                    : StatusOr.fromValue(groups);
            if (told != null) {
                arguments
                        .getSynchronizationContext()
                        .execute(() -> told.onResult2(ResolutionResult.newBuilder()
                                .setAddressesOrError(found)
                                .build()));
            }
            boolean once;
            synchronized (this) {
                running = false;
                once = again;
                again = false;
            }
            if (once) {
                resolve();
            }
        }

        private EquivalentAddressGroup group(EtcdUrl url) throws UnknownNameException, IOException {
            if (url.unixSocket()) {
                return new EquivalentAddressGroup(
                        new DomainSocketAddress(url.host()),
                        Attributes.newBuilder()
                                .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, "localhost")
                                .build());
            }
            String authority = GoText.joinHostPort(url.host(), url.port());
            boolean parsed = hasUriHost(authority);
            SocketAddress proxy = proxied && parsed
                    ? arguments.getProxyDetector().proxyFor(InetSocketAddress.createUnresolved(url.host(), url.port()))
                    : null;
            List<SocketAddress> addresses = new ArrayList<>();
            if (proxy != null) {
                addresses.add(proxy);
            } else {
                for (InetAddress address : NAMES.addresses(url.host())) {
                    addresses.add(new InetSocketAddress(address, url.port()));
                }
            }
            // If gRPC cannot split an authority, it expects a certificate for all of it.
            return new EquivalentAddressGroup(
                    addresses,
                    Attributes.newBuilder()
                            .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, parsed ? authority : url.host())
                            .build());
        }

        private static boolean hasUriHost(String authority) {
            try {
                return new URI("//" + authority).getHost() != null;
            } catch (URISyntaxException e) {
                return false;
            }
        }

        @Override
        public void shutdown() {
            listener = null;
        }
    }
}
