package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.config.ConfigException;
import dev.cairn.memory.MemoryCap;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.peers.PeerClient;
import dev.cairn.peers.PeerNetwork;
import dev.cairn.peers.PeerRoutes;
import dev.cairn.proto.Namespace;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proxy.rpc.MemberChannels.Traffic;
import dev.cairn.telemetry.metrics.GrpcMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.eventloop.EventLoops;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.listen.ClientPort;
import io.grpc.Channel;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Assembles the gRPC proxy: the services of its port and its background tasks. Thread-safe once constructed. */
public final class GrpcProxy implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcProxy.class);
    private static final Duration READ_RETRY_DELAY = Duration.ofSeconds(1);
    private static final Duration READ_LIMIT = Duration.ofSeconds(10);

    private final Settings settings;
    private final EventLoop loop;
    private final MemberChannels members;
    private final ResponseMeter meter;
    private final @Nullable Upstream self;
    private final LeaderMonitor leader;
    private final List<ServerServiceDefinition> services;
    private final Metrics metrics = new Metrics();
    private final GrpcMetrics calls;
    private final ProxyHandlers pages;

    /**
     * The settings of the proxy.
     *
     * @param members how to connect to the members
     * @param self how to connect to the proxy itself at its advertised address; null without an address
     * @param advertised address; empty for none
     * @param prefix under which proxies register their addresses; empty to disable registration
     * @param ttlSeconds how long a registration remains after its proxy has stopped
     * @param namespace prefix of all client keys; empty for none
     * @param ordered whether reads must never return an older revision than before
     * @param logged whether calls are logged
     * @param autoSync interval of updating the endpoints from the member list; zero for never
     */
    public record Settings(
            Upstream.Settings members,
            Upstream.@Nullable Settings self,
            String advertised,
            String prefix,
            long ttlSeconds,
            String namespace,
            boolean ordered,
            boolean logged,
            Duration autoSync) {}

    /** @throws ConfigException if an endpoint is invalid */
    public GrpcProxy(Settings settings, EventLoops loops, MemoryPlan memory) throws ConfigException {
        this.settings = settings;
        this.loop = loops.group().next();
        this.meter = new ResponseMeter(
                memory.account(MemoryUse.RESPONSES), loop, !settings.namespace().isEmpty());
        this.members = new MemberChannels(settings.members(), loops, meter);
        this.self = settings.self() == null ? null : new Upstream(settings.self(), loops, meter);
        Channel channel = members.of(Traffic.CALLS);
        this.leader = new LeaderMonitor(channel, loop);
        Namespace namespace =
                settings.namespace().isEmpty() ? null : new Namespace(ByteString.copyFromUtf8(settings.namespace()));
        Kv kv = new MemberKv(channel);
        if (settings.ordered()) {
            kv = new MonotonicKv(channel, () -> members.endpoints().size());
            awaitMembers(kv);
        }
        if (namespace != null) {
            kv = new NamespacedKv(kv, namespace);
        }
        Renewals renewals =
                new Renewals(members.of(Traffic.RENEWALS), MemoryCap.PROXIED_RENEWALS.of(memory.heapBytes()));
        RegisteredProxies proxies = null;
        if (!settings.prefix().isEmpty()) {
            ProxyNames.ProxyAddress place = new ProxyNames.ProxyAddress(settings.advertised(), ProxyNames.host());
            new Registration(kv, channel, renewals, loop, settings.prefix(), place, settings.ttlSeconds()).open();
            proxies = new RegisteredProxies(kv, channel, loop, namespace, settings.prefix());
            proxies.open();
        }
        MemberList list = new MemberList(channel, settings.advertised(), proxies);
        services = new ArrayList<>();
        services.add(new KvProxy(kv, meter, metrics.proxy, memory.account(MemoryUse.CACHE)).bind());
        SharedWatches watches = new SharedWatches(members.of(Traffic.WATCHES), loop, namespace, metrics.proxy, memory);
        services.add(new WatchProxy(watches, kv, leader).bind());
        services.add(new LeaseProxy(channel, renewals, leader, namespace).bind(members.of(Traffic.RENEWALS), meter));
        services.add(PassThroughService.of(
                ClusterGrpc.getServiceDescriptor(),
                channel,
                Map.of(ClusterGrpc.getMemberListMethod().getFullMethodName(), list.method())));
        services.add(PassThroughService.of(MaintenanceGrpc.getServiceDescriptor(), channel, Map.of()));
        services.add(PassThroughService.of(AuthGrpc.getServiceDescriptor(), channel, Map.of()));
        var electedLeader = meter.reading(ElectionGrpc.getLeaderMethod(), channel, UnaryOperator.identity());
        services.add(PassThroughService.of(
                ElectionGrpc.getServiceDescriptor(),
                channel,
                Map.of(ElectionGrpc.getLeaderMethod().getFullMethodName(), electedLeader)));
        services.add(PassThroughService.of(LockGrpc.getServiceDescriptor(), channel, Map.of()));
        calls = metrics.grpc(services, false);
        metrics.cairn.showAccounts(memory);
        List<String> endpoints = members.endpoints();
        Executor scrapes = loops.threads().newPool("etcd-scrape", 1);
        pages = new ProxyHandlers(
                kv,
                self == null ? null : self.channel(),
                new PeerClient(new PeerNetwork(
                        loops.group(),
                        loops.tcpClient(),
                        loops.unixClient(),
                        loops.lookups(),
                        settings.members().tls()::forHttp,
                        PeerRoutes.DIRECT,
                        loops.names(),
                        loops.dials())),
                () -> metrics.scrape(scrapes),
                endpoints.get((int) Math.floorMod(System.nanoTime(), (long) endpoints.size())));
        leader.open();
        if (!settings.autoSync().isZero() && !settings.autoSync().isNegative()) {
            long nanos = settings.autoSync().toNanos();
            loop.scheduleWithFixedDelay(this::syncEndpoints, nanos, nanos, TimeUnit.NANOSECONDS);
        }
    }

    /** Reads must not return a revision older than the cluster's revision at the start. */
    private static void awaitMembers(Kv kv) {
        LOG.info("waiting for linearized read from cluster to recover ordering");
        while (true) {
            CompletableFuture<ByteString> read = new CompletableFuture<>();
            RangeRequest request = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("_"))
                    .setKeysOnly(true)
                    .build();
            ProxiedCaller.NOBODY.runApart(() -> kv.range(request, new StreamObserver<>() {
                @Override
                public void onNext(ByteString response) {
                    read.complete(response);
                }

                @Override
                public void onError(Throwable error) {
                    read.completeExceptionally(error);
                }

                @Override
                public void onCompleted() {
                    // The response was handled in onNext.
                }
            }));
            try {
                read.get(READ_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
                return;
            } catch (ExecutionException | TimeoutException e) {
                LOG.atWarn()
                        .setMessage("ordering recovery failed, retrying in 1s")
                        .addKeyValue("error", e.getMessage())
                        .log();
                if (!pause()) {
                    return;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private static boolean pause() {
        try {
            TimeUnit.NANOSECONDS.sleep(READ_RETRY_DELAY.toNanos());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void syncEndpoints() {
        ProxiedCaller.NOBODY.runApart(() -> ClusterGrpc.newStub(members.of(Traffic.CALLS))
                .withDeadlineAfter(READ_LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .memberList(MemberListRequest.getDefaultInstance(), new StreamObserver<>() {
                    @Override
                    public void onNext(MemberListResponse response) {
                        members.update(response.getMembersList().stream()
                                .filter(member -> !member.getName().isEmpty() && !member.getIsLearner())
                                .map(Member::getClientURLsList)
                                .flatMap(List::stream)
                                .toList());
                    }

                    @Override
                    public void onError(Throwable error) {
                        LOG.atInfo()
                                .setMessage("Auto sync endpoints failed.")
                                .addKeyValue("error", error.getMessage())
                                .log();
                    }

                    @Override
                    public void onCompleted() {
                        // The response was handled in onNext.
                    }
                }));
    }

    /**
     * The services and pages of the port.
     *
     * @param more adds pages to the client port
     */
    public ClientPort.Content content(java.util.function.Consumer<Router> more) {
        Router clientHandlers = Router.plain();
        pages.addTo(clientHandlers);
        more.accept(clientHandlers);
        Router metricsHandlers = Router.plain();
        pages.addTo(metricsHandlers);
        List<ServerInterceptor> interceptors = new ArrayList<>();
        if (settings.logged()) {
            interceptors.add(new CallLog());
        }
        interceptors.add(new ProxiedCaller.ServerSide());
        interceptors.add(meter);
        interceptors.add(new MemberCallMemory());
        return new ClientPort.Content(services, interceptors, calls, clientHandlers, metricsHandlers);
    }

    @Override
    public void close() {
        leader.close();
        members.close();
        if (self != null) {
            self.close();
        }
    }
}
