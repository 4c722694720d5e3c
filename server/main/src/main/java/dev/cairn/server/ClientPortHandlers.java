package dev.cairn.server;

import com.google.protobuf.ByteString;
import dev.cairn.admin.diagnosis.DiagnosisText;
import dev.cairn.config.ConsoleMode;
import dev.cairn.config.ServerConfig;
import dev.cairn.console.ConsoleHandler;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.api.Completion;
import dev.cairn.member.membership.Replica;
import dev.cairn.member.thread.Watchdog;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.RangeResult;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.telemetry.metrics.GrpcMetrics;
import dev.cairn.telemetry.metrics.Metrics;
import dev.cairn.transport.gateway.Gateway;
import dev.cairn.transport.http.HealthHandlers;
import dev.cairn.transport.http.HealthSource;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import dev.cairn.transport.net.ClientPort;
import dev.cairn.transport.profile.ProfileHandlers;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** The content of the client port: the member's gRPC services, health and reflection, and the operational pages. */
final class ClientPortHandlers {
    private static final String COMMON_NAME_REFUSED =
            "CommonName of client sending a request against gateway will be ignored and not used as expected\n";

    /** The key that health checks read. */
    private static final RangeRequest HEALTH_KEY = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("health"))
            .setLimit(1)
            .build();

    private final ServerConfig config;
    private final EtcdServer server;
    private final Metrics metrics;
    private final HealthMeter healthMeter;

    ClientPortHandlers(ServerConfig config, EtcdServer server, Metrics metrics) {
        this.config = config;
        this.server = server;
        this.metrics = metrics;
        healthMeter = new HealthMeter(metrics);
    }

    ClientPort.Content content() {
        List<ServerServiceDefinition> services = new ArrayList<>(server.services());
        services.add(server.healthService());
        services.add(ProtoReflectionServiceV1.newInstance().bindService());
        services.replaceAll(server.tracing()::traced);
        GrpcMetrics calls = metrics.grpc(services, config.extensiveMetrics());
        Router pages = pages(Router.guarded(config.corsOrigins(), config.hostWhitelist()));
        StatusHandlers.addVersion(pages, () -> PeerPortHandlers.versions(server.cluster()));
        StatusHandlers.addVariables(pages, new DebugVariables(server.raft(), commandLine())::read);
        if (config.servesProfiles()) {
            new ProfileHandlers(server.profiler(), commandLine()).addTo(pages);
        }
        if (config.enableGrpcGateway()) {
            addGateway(pages, services, calls);
        }
        if (config.console() != ConsoleMode.OFF) {
            pages.under(
                    ConsoleHandler.PREFIX,
                    new ConsoleHandler(config, new Gateway(services, calls, ClientPort.messageBytesMax(config), true)));
        }
        V2Api v2 = server.v2Api();
        if (v2 != null) {
            v2.addTo(pages);
        }
        return new ClientPort.Content(services, List.of(), calls, server.audited(pages), metricsPages());
    }

    /** Only these URLs respond while a member that has just started waits for a quorum. */
    private Router metricsPages() {
        Router router = pages(Router.plain());
        router.get(
                "/diagnosis",
                request -> server.diagnosis()
                        .diagnose(Diagnosis.Detail.PUBLIC)
                        .thenApply(diagnosis -> HttpResponse.plain(200, DiagnosisText.of(diagnosis))));
        return router;
    }

    private void addGateway(Router router, List<ServerServiceDefinition> services, GrpcMetrics calls) {
        router.alias(Gateway.OLD_PREFIX, Gateway.PREFIX);
        router.under(Gateway.PREFIX, new Gateway(services, calls, ClientPort.messageBytesMax(config)));
        if (config.clientCertAuth()) {
            router.refuse(request ->
                    request.path().startsWith(Gateway.PREFIX) && server.authEnabled() && namesUser(request.connection())
                            ? HttpResponse.plain(400, COMMON_NAME_REFUSED)
                            : null);
        }
    }

    /** Whether the client's certificate has a common name, which would identify a user over gRPC. */
    private static boolean namesUser(@Nullable HttpConnection connection) {
        String name = connection == null ? null : PeerCertificate.commonName(connection.session());
        return name != null && !name.isEmpty();
    }

    private static List<String> commandLine() {
        try {
            // ProcessHandle truncates long command lines.
            return List.of(Files.readString(Path.of("/proc/self/cmdline")).split("\0"));
        } catch (IOException e) {
            return ProcessHandle.current().info().commandLine().stream().toList();
        }
    }

    /** The pages that the metrics URLs serve too. */
    private Router pages(Router router) {
        StatusHandlers.addMetrics(router, () -> metrics.scrape(server.profiler()));
        new HealthHandlers(new Health(), healthMeter).addTo(router);
        return router;
    }

    private final class Health implements HealthSource {
        @Override
        public Set<Alarm> alarms() {
            return HealthHandlers.alarms(
                    server.alarms().isActive(AlarmType.NOSPACE), server.alarms().isActive(AlarmType.CORRUPT));
        }

        @Override
        public boolean hasLeader() {
            return server.status().hasLeader();
        }

        @Override
        public boolean isLearner() {
            return server.status().isLearner();
        }

        @Override
        public boolean needsAudit() {
            return config.audit().sync();
        }

        @Override
        public boolean isAuditBlocked() {
            return server.audit().isBlocked();
        }

        @Override
        public boolean isReplica() {
            return config.replica();
        }

        @Override
        public Optional<Duration> excessiveLag() {
            return Optional.ofNullable(server.replica())
                    .filter(Replica::isLagging)
                    .map(Replica::lag);
        }

        @Override
        public CompletionStage<?> read(boolean linearizable) {
            long begun = System.nanoTime();
            CompletableFuture<RangeResult> done = new CompletableFuture<>();
            done.whenComplete((result, failure) ->
                    healthMeter.rangeDone(failure == null, System.nanoTime() - begun, result != null));
            Watchdog.Stall stall = server.stall();
            if (stall != null && (linearizable || stall.deadlock())) {
                done.completeExceptionally(new IllegalStateException(stall.text()));
            } else if (linearizable) {
                server.reads()
                        .awaitRound(Completion.of(
                                index -> readLater(done), error -> done.completeExceptionally(error.asException())));
            } else {
                readLater(done);
            }
            return done;
        }

        /** Not on the event loop, because a read may have to wait for the disk. */
        private void readLater(CompletableFuture<RangeResult> done) {
            try {
                server.probes().execute(() -> readKey(done));
            } catch (RejectedExecutionException e) {
                done.completeExceptionally(EtcdError.TOO_MANY_REQUESTS.asException());
            }
        }

        /** It does not matter whether the key exists. */
        private void readKey(CompletableFuture<RangeResult> done) {
            try {
                done.complete(server.store().range(HEALTH_KEY));
            } catch (KvException | RuntimeException e) {
                done.completeExceptionally(e);
            }
        }
    }
}
