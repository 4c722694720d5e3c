package dev.cairn.etcdutl;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdClientBuilder;
import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.config.GoSyntax;
import dev.cairn.config.PasswordFile;
import dev.cairn.crypto.tls.Certificates;
import dev.cairn.crypto.tls.DialTls;
import dev.cairn.crypto.tls.TlsFile;
import dev.cairn.crypto.tls.TlsPath;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.gotext.GoErrors;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.transport.dial.EndpointResolver;
import dev.cairn.transport.dial.LoginSession;
import dev.cairn.transport.eventloop.EventLoops;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import java.io.Console;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which etcdctl reaches a cluster, and calls with them. Confined to the main thread. */
final class ClusterConnection {

    @Option(
            names = "--endpoints",
            paramLabel = "URLS",
            defaultValue = "${env:ETCDCTL_ENDPOINTS:-127.0.0.1:2379}",
            description = "Members to try, separated by commas (default: ETCDCTL_ENDPOINTS, or 127.0.0.1:2379).")
    private String endpoints = "";

    @Option(names = "--cacert", paramLabel = "FILE", description = "Authorities of the members' certificates.")
    private String authorities = variable("CACERT");

    @Option(names = "--cert", paramLabel = "FILE", description = "Client certificate.")
    private String certificate = variable("CERT");

    @Option(names = "--key", paramLabel = "FILE", description = "Key of the client certificate.")
    private String key = variable("KEY");

    @Option(names = "--insecure-skip-tls-verify", description = "Accept any certificate of a member.")
    private boolean trustsAll = GoSyntax.isTrue(variable("INSECURE_SKIP_TLS_VERIFY"));

    @Option(names = "--user", paramLabel = "NAME[:PASSWORD]", description = "User; asks for a missing password.")
    private String user = variable("USER");

    @Option(names = "--password", description = "Password of the user.")
    private String password = variable("PASSWORD");

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "File with the password of the user. Takes precedence over --password.")
    private String passwordFile = "";

    @Option(
            names = "--command-timeout",
            paramLabel = "DURATION",
            description = "Limit for each call (default: 5m; 7s for doctor and member, 30s for undo).")
    private Optional<Duration> timeout = Optional.empty();

    private final Duration defaultLimit;
    private final Map<String, EndpointResolver> resolvers = new HashMap<>();
    private @Nullable LoginSession session;
    private @Nullable EventLoops loops;

    ClusterConnection() {
        this(Duration.ofMinutes(5));
    }

    ClusterConnection(Duration defaultLimit) {
        this.defaultLimit = defaultLimit;
    }

    private static String variable(String name) {
        return System.getenv().getOrDefault("ETCDCTL_" + name, "");
    }

    List<String> endpoints() {
        return Stream.of(endpoints.split(",", -1)).map(String::strip).toList();
    }

    Duration limit() throws ConfigException {
        Duration limit = timeout.orElse(defaultLimit);
        if (limit.compareTo(Duration.ZERO) <= 0) {
            throw new ConfigException("--command-timeout must be positive");
        }
        return limit;
    }

    boolean hasOwnLimit() {
        return timeout.isPresent();
    }

    boolean hasUser() {
        return !user.isEmpty();
    }

    /** Calls the first member that is available. */
    <R> R call(Function<AdminGrpc.AdminBlockingStub, R> request) throws IOException, ConfigException, CommandException {
        return callFirst(endpoints(), AdminGrpc::newBlockingStub, request);
    }

    /** As {@link #call(Function)}, but goes on to the cluster's replicas if the endpoint is etcd. */
    <R> R callCairn(Function<AdminGrpc.AdminBlockingStub, R> request)
            throws IOException, ConfigException, CommandException {
        try {
            return call(request);
        } catch (StatusRuntimeException e) {
            List<String> replicas = e.getStatus().getCode() == Status.Code.UNIMPLEMENTED ? learners() : List.of();
            if (replicas.isEmpty()) {
                throw e;
            }
            return callFirst(replicas, AdminGrpc::newBlockingStub, request);
        }
    }

    /**
     * The client URLs of the cluster's learners; empty if they cannot be listed. A login that has TLS is never sent
     * without it.
     */
    List<String> learners() throws IOException, ConfigException {
        boolean needsTls = url(endpoints().getFirst()).tls();
        try {
            return callFirst(
                            endpoints(),
                            ClusterGrpc::newBlockingStub,
                            members -> members.memberList(MemberListRequest.getDefaultInstance()))
                    .getMembersList()
                    .stream()
                    .filter(member -> member.getIsLearner())
                    .flatMap(member -> member.getClientURLsList().stream())
                    .filter(url -> url.startsWith(needsTls ? "https://" : "http"))
                    .toList();
        } catch (CommandException | StatusRuntimeException e) {
            return List.of();
        }
    }

    /** The Java client, with these options. The caller closes it. */
    EtcdClient client() throws IOException, ConfigException, CommandException {
        List<String> urls = new ArrayList<>();
        boolean hasTls = false;
        for (String endpoint : endpoints()) {
            urls.add(url(endpoint).text());
            hasTls |= url(endpoint).tls();
        }
        EtcdClientBuilder builder =
                EtcdClient.builder().endpoints(urls.toArray(String[]::new)).timeout(limit());
        if (hasTls) {
            builder.sslContext(tls()::context);
        }
        if (hasUser()) {
            AuthenticateRequest login = login();
            builder.user(login.getName(), login.getPassword());
        }
        return builder.connect();
    }

    <S extends AbstractStub<S>, R> R callFirst(
            List<String> members, Function<Channel, S> service, Function<S, R> request)
            throws IOException, ConfigException, CommandException {
        List<String> failures = new ArrayList<>();
        for (String endpoint : members) {
            ManagedChannel channel = open(endpoint);
            try {
                return call(channel, service, request);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                    throw e;
                }
                failures.add(endpoint + ": " + reasonWithMend(endpoint, e.getStatus()));
            } finally {
                channel.shutdownNow();
            }
        }
        throw new CommandException(String.join("; ", failures), CommandException.FAILURE);
    }

    private String reasonWithMend(String endpoint, Status failure) throws ConfigException {
        // A status without a cause is the member's own response, so TLS has worked.
        TlsTrouble trouble =
                failure.getCause() == null ? TlsTrouble.NONE : TlsTrouble.of(url(endpoint), hasCertificate(), failure);
        return (trouble == TlsTrouble.NONE ? "" : trouble.mend() + ": ") + reason(failure);
    }

    <R> R call(ManagedChannel channel, Function<AdminGrpc.AdminBlockingStub, R> request)
            throws ConfigException, CommandException {
        return call(channel, AdminGrpc::newBlockingStub, request);
    }

    /** Logs in first if there is a user. */
    <S extends AbstractStub<S>, R> R call(ManagedChannel channel, Function<Channel, S> service, Function<S, R> request)
            throws ConfigException, CommandException {
        Duration limit = limit();
        return session()
                .call(
                        channel,
                        limit,
                        asUser -> request.apply(service.apply(asUser).withDeadlineAfter(limit)));
    }

    /** No time limit runs while a person types the password. */
    private synchronized LoginSession session() throws CommandException {
        if (session == null) {
            session = new LoginSession(hasUser() ? login() : null);
        }
        return session;
    }

    private AuthenticateRequest login() throws CommandException {
        if (!passwordFile.isEmpty()) {
            try {
                password = PasswordFile.read(Path.of(passwordFile));
            } catch (IOException e) {
                throw new CommandException(Main.reason(e), CommandException.FAILURE);
            }
        }
        int colon = user.indexOf(':');
        if (password.isEmpty() && colon >= 0) {
            return AuthenticateRequest.newBuilder()
                    .setName(user.substring(0, colon))
                    .setPassword(user.substring(colon + 1))
                    .build();
        }
        if (password.isEmpty()) {
            Console terminal = System.console();
            char[] typed = terminal == null ? null : terminal.readPassword("Password: ");
            if (typed == null) {
                throw new CommandException("--user needs --password or a terminal", CommandException.BAD_ARGUMENTS);
            }
            password = new String(typed);
        }
        return AuthenticateRequest.newBuilder()
                .setName(user)
                .setPassword(password)
                .build();
    }

    EtcdUrl url(String endpoint) throws ConfigException {
        if (endpoint.contains("@") && !endpoint.startsWith("unix")) {
            throw new ConfigException("an endpoint must not contain a user or a password; use --user");
        }
        String scheme = authorities.isEmpty() && certificate.isEmpty() && !trustsAll ? "http://" : "https://";
        return EndpointResolver.url(
                (EndpointResolver.hasScheme(endpoint) ? endpoint : scheme + endpoint).replaceFirst("/$", ""));
    }

    boolean hasCertificate() {
        return !certificate.isEmpty();
    }

    /** Empty unless the client certificate is readable and has expired. Members only say that they refuse it. */
    Optional<String> expiredCertificate() {
        if (!hasCertificate()) {
            return Optional.empty();
        }
        try {
            X509Certificate own = Certificates.in(TlsFile.read(TlsPath.of("cert", Path.of(certificate))))
                    .getFirst();
            try {
                own.checkValidity();
                return Optional.empty();
            } catch (CertificateExpiredException e) {
                return Optional.of("the certificate of --cert has expired at "
                        + own.getNotAfter().toInstant() + "; renew it");
            }
        } catch (IOException | CertificateException e) {
            return Optional.empty();
        }
    }

    /** Whether the latest channel to the endpoint has got no address yet. */
    boolean lacksAddress(String endpoint) {
        EndpointResolver resolver = resolvers.get(endpoint);
        return resolver != null && !resolver.hasResolved();
    }

    /** The caller shuts the channel down. */
    ManagedChannel open(String endpoint) throws IOException, ConfigException {
        EtcdUrl url = url(endpoint);
        EndpointResolver resolver = EndpointResolver.of(url.text());
        resolvers.put(endpoint, resolver);
        NettyChannelBuilder builder = url.unixSocket() ? resolver.channel(loops()) : resolver.channel();
        if (!url.tls()) {
            return builder.usePlaintext().build();
        }
        return builder.sslContext(tls().forRpc()).build();
    }

    /** They end with the process. */
    private EventLoops loops() {
        if (loops == null) {
            loops = EventLoops.open();
        }
        return loops;
    }

    /** Asks for the anonymous diagnosis, which needs no quorum. A member has it at one of two places. */
    Diagnosis diagnose(String endpoint) throws IOException, ConfigException, UnknownNameException {
        try {
            return earlyRequest(endpoint).send();
        } catch (ConnectException e) {
            throw e;
        } catch (IOException notEarly) {
            ManagedChannel channel = open(endpoint);
            try {
                return AdminGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(limit())
                        .diagnose(NoArguments.getDefaultInstance());
            } catch (StatusRuntimeException e) {
                throw new IOException(reason(e.getStatus()), e);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    EarlyDiagnosisRequest earlyRequest(String endpoint) throws IOException, ConfigException {
        EtcdUrl url = url(endpoint);
        return new EarlyDiagnosisRequest(url, url.tls() ? tls() : null, limit());
    }

    private DialTls tls() throws IOException {
        return DialTls.builder()
                .identity(TlsPath.of("cert", certificate), TlsPath.of("key", key))
                .authorities(TlsPath.of("cacert", authorities))
                .verifies(!trustsAll)
                .build();
    }

    static String reason(Status status) {
        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
            return "the endpoint is etcd, a proxy or an older Cairn, which lack this call";
        }
        Throwable cause = status.getCause();
        if (cause instanceof ClosedChannelException) {
            return "the other side has closed the connection";
        }
        if (cause != null && cause.getMessage() != null) {
            return GoErrors.text(cause);
        }
        return Objects.requireNonNullElse(
                status.getDescription(), status.getCode().name());
    }
}
