package dev.cairn.server;

import dev.cairn.config.ConsoleMode;
import dev.cairn.config.ServerConfig;
import dev.cairn.console.ConsoleHandler;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.MemberCore;
import dev.cairn.member.Replication;
import dev.cairn.member.access.Access;
import dev.cairn.telemetry.metrics.GrpcMetrics;
import dev.cairn.transport.gateway.Gateway;
import dev.cairn.transport.http.HealthHandlers;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpResponse;
import dev.cairn.transport.http.Router;
import dev.cairn.transport.http.StatusHandlers;
import dev.cairn.transport.listen.ClientPort;
import dev.cairn.transport.profile.ProfileHandlers;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of the client port: the member's gRPC services, health and reflection, and the operational pages. */
record ClientPortHandlers(ServerResources resources, MemberCore core, MemberHealth health, List<Extension> extensions) {
    private static final String COMMON_NAME_REFUSED =
            "CommonName of client sending a request against gateway will be ignored and not used as expected\n";

    ClientPort.Content content(List<ServerServiceDefinition> ofMember, ServerServiceDefinition grpcHealth) {
        ServerConfig config = resources.config;
        Replication replication = core.replication();
        List<ServerServiceDefinition> services = new ArrayList<>(ofMember);
        services.add(grpcHealth);
        services.add(ProtoReflectionServiceV1.newInstance().bindService());
        services.replaceAll(resources.tracing::traced);
        GrpcMetrics calls = resources.metrics.grpc(services, config.extensiveMetrics());
        Router pages = pages(Router.withCors(config.corsOrigins()));
        StatusHandlers.addVersion(pages, () -> PeerPortHandlers.versions(replication.cluster()));
        StatusHandlers.addVariables(pages, new DebugVariables(replication.control())::read);
        if (config.servesProfiles()) {
            new ProfileHandlers(resources.pools.profiler).addTo(pages);
        }
        if (config.enableGrpcGateway()) {
            addGateway(pages, services, calls);
        }
        if (config.console() != ConsoleMode.OFF) {
            pages.under(ConsoleHandler.PREFIX, new ConsoleHandler(config, gateway(services, calls, true)));
            pages.any("/", ConsoleHandler::root);
        }
        // Only the metrics URLs respond while a member that has just started waits for a quorum.
        Router metricsPages = pages(Router.plain());
        HttpHandler intercepted = pages;
        for (Extension extension : extensions) {
            extension.addClientRoutes(pages);
            extension.addMetricsRoutes(metricsPages);
            intercepted = extension.intercept(intercepted);
        }
        return new ClientPort.Content(services, List.of(), calls, intercepted, metricsPages);
    }

    private void addGateway(Router router, List<ServerServiceDefinition> services, GrpcMetrics calls) {
        ServerConfig config = resources.config;
        Access access = core.accessControl().access();
        router.alias(Gateway.OLD_PREFIX, Gateway.PREFIX);
        router.under(Gateway.PREFIX, gateway(services, calls, false));
        if (config.clientCertAuth()) {
            router.refuse(request ->
                    request.path().startsWith(Gateway.PREFIX) && access.isOn() && namesUser(request.connection())
                            ? HttpResponse.plain(400, COMMON_NAME_REFUSED)
                            : null);
        }
    }

    private Gateway gateway(List<ServerServiceDefinition> services, GrpcMetrics calls, boolean console) {
        int messageBytesMax = ClientPort.messageBytesMax(resources.config);
        return new Gateway(
                services, calls, messageBytesMax, resources.host.loops().decoders(), console);
    }

    /** Whether the client's certificate has a common name, which would identify a user over gRPC. */
    private static boolean namesUser(@Nullable HttpConnection connection) {
        String name = connection == null ? null : PeerCertificate.commonName(connection.session());
        return name != null && !name.isEmpty();
    }

    /** The pages that the metrics URLs serve too. */
    private Router pages(Router router) {
        StatusHandlers.addMetrics(router, () -> resources.metrics.scrape(resources.pools.scrapes));
        new HealthHandlers(health, health).addTo(router);
        return router;
    }
}
