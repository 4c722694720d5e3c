package dev.cairn.transport.dial;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.crypto.tls.FrameLogs;
import dev.cairn.dns.Names;
import dev.cairn.dns.SystemNames;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoText;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the addresses of a list of endpoints to one gRPC channel; the list may change. Unlike gRPC's own resolver,
 * it looks up at every refresh and takes host names such as {@code etcd_1}. In TLS, each endpoint is verified by its
 * own name. Thread-safe. Each endpoint is resolved on an offload thread of its own, so a slow name delays no other.
 */
public final class EndpointResolver extends NameResolverProvider {
    private static final Logger LOG = LoggerFactory.getLogger(EndpointResolver.class);
    private static final String SCHEME = "cairn-endpoints";
    private static final String NO_ENDPOINTS = "no endpoints";
    private static final Names NAMES = new SystemNames();

    private final boolean proxied;
    private final boolean unix;
    private volatile List<String> endpoints;
    private volatile @Nullable Resolver resolver;
    private volatile boolean resolved;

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

    /** Returns a resolver for one endpoint, which it reaches through the JVM's proxy for HTTPS if there is one. */
    public static EndpointResolver of(String endpoint) throws ConfigException {
        return new EndpointResolver(List.of(endpoint), true);
    }

    /** Whether any endpoint has ever had an address. */
    public boolean hasResolved() {
        return resolved;
    }

    public static EtcdUrl url(String endpoint) throws ConfigException {
        String url = hasScheme(endpoint) ? endpoint : "http://" + endpoint;
        // As in etcd, an endpoint without a host is on this machine.
        return EtcdUrl.parse(url.replaceFirst("^(https?://):", "$1localhost:"));
    }

    /** The URL of a Unix socket needs no slashes. */
    public static boolean hasScheme(String endpoint) {
        return endpoint.contains("://") || endpoint.matches("unixs?:.*");
    }

    /** Returns the builder of the channel to these endpoints. */
    @SuppressWarnings("deprecation") // The replacement registers the resolver for the whole JVM.
    public NettyChannelBuilder channel() {
        FrameLogs.silence();
        return NettyChannelBuilder.forTarget(SCHEME + ":///members").nameResolverFactory(this);
    }

    /**
     * Like {@link #channel()}, on these event loops. Only such a channel can reach Unix sockets. Its local ports do not
     * keep a member on this machine from binding them.
     */
    public NettyChannelBuilder channel(EventLoops loops) {
        NettyChannelBuilder builder = channel().eventLoopGroup(loops.group());
        // Netty would warn of the keep-alive option that gRPC sets for all sockets.
        return unix
                ? builder.channelType(loops.unixClient(), DomainSocketAddress.class)
                        .withOption(ChannelOption.SO_KEEPALIVE, null)
                : builder.channelType(loops.tcpClient(), InetSocketAddress.class)
                        .withOption(ChannelOption.SO_REUSEADDR, true);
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
                current.arguments.getSynchronizationContext().execute(current::refresh);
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

    /** Its state is confined to the synchronization context of the channel. */
    private final class Resolver extends NameResolver {
        private final NameResolver.Args arguments;
        private final Set<String> pending = new HashSet<>();

        /** An endpoint keeps its addresses while its lookups fail, because gRPC would close its connection. */
        private final Map<String, EquivalentAddressGroup> known = new HashMap<>();

        private @Nullable Listener2 listener;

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
            refresh();
        }

        @Override
        public void refresh() {
            if (listener == null) {
                return;
            }
            if (endpoints.isEmpty()) {
                publish(NO_ENDPOINTS);
            }
            for (String endpoint : endpoints) {
                if (pending.add(endpoint)) {
                    Objects.requireNonNull(arguments.getOffloadExecutor()).execute(() -> lookUp(endpoint));
                }
            }
        }

        private void lookUp(String endpoint) {
            Executor context = arguments.getSynchronizationContext();
            try {
                EquivalentAddressGroup group = group(url(endpoint));
                resolved = true;
                context.execute(() -> {
                    pending.remove(endpoint);
                    known.put(endpoint, group);
                    publish(NO_ENDPOINTS);
                });
            } catch (UnknownNameException | ConfigException | IOException e) {
                context.execute(() -> {
                    pending.remove(endpoint);
                    publish(String.valueOf(e.getMessage()));
                });
            }
        }

        /** @param error what the channel is told if no endpoint has an address, and no lookup is under way */
        private void publish(String error) {
            List<String> current = endpoints;
            known.keySet().retainAll(current);
            List<EquivalentAddressGroup> groups =
                    current.stream().map(known::get).filter(Objects::nonNull).toList();
            if (listener != null && (!groups.isEmpty() || pending.isEmpty())) {
                StatusOr<List<EquivalentAddressGroup>> found = groups.isEmpty()
                        ? StatusOr.fromStatus(Status.UNAVAILABLE.withDescription(error))
                        : StatusOr.fromValue(groups);
                listener.onResult2(
                        ResolutionResult.newBuilder().setAddressesOrError(found).build());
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
