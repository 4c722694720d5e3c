package dev.cairn.client;

import dev.cairn.clientcore.BlockingClient;
import dev.cairn.clientcore.engine.ClientTime;
import dev.cairn.crypto.tls.ApplicationTls;
import dev.cairn.remote.MemberUrl;
import dev.cairn.remote.RemoteCluster;
import java.net.URI;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of a client of a remote cluster. A later call replaces what an earlier one has set. Not thread-safe.
 *
 * <pre>{@code
 * EtcdClient client = EtcdClient.builder()
 *         .endpoints("https://etcd-0:2379", "https://etcd-1:2379", "https://etcd-2:2379")
 *         .trustedCertificates(Path.of("ca.crt"))
 *         .user("shop", password)
 *         .connect();
 * }</pre>
 */
public final class EtcdClientBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(EtcdClientBuilder.class);

    private List<String> endpoints = List.of();
    private @Nullable Path authorities;
    private ApplicationTls.@Nullable Identity identity;
    private @Nullable Supplier<SSLContext> context;
    private @Nullable String tlsServerName;
    private boolean secureByDefault;
    private UnaryOperator<BlockingClient> login = UnaryOperator.identity();
    private @Nullable Duration timeout;
    private @Nullable Duration sessionTtl;
    private @Nullable Executor executor;
    private String keyPrefix = "";
    private boolean followsMembers;
    private long clusterId;

    EtcdClientBuilder() {}

    /**
     * Sets the members to use: {@code http://HOST:PORT}, {@code https://HOST:PORT} or {@code HOST:PORT}, also separated
     * by commas. The last form uses TLS if any TLS setting is given. The default port is 2379. Give all members, or a
     * name that resolves to all of them.
     */
    public EtcdClientBuilder endpoints(String... members) {
        endpoints = Stream.of(members)
                .flatMap(list -> Stream.of(list.split(",", -1)))
                .filter(member -> !member.isBlank())
                .toList();
        return this;
    }

    /** See {@link #endpoints(String...)}. */
    public EtcdClientBuilder endpoints(Collection<URI> members) {
        return endpoints(members.stream().map(URI::toString).toArray(String[]::new));
    }

    /**
     * Sets the PEM file with the authorities of the members' certificates. By default, the client trusts the same
     * authorities as the JVM. The file is read again for each new connection.
     */
    public EtcdClientBuilder trustedCertificates(Path file) {
        authorities = Objects.requireNonNull(file, "file");
        return this;
    }

    /**
     * Sets the PEM files with the client's certificate, followed by any intermediate ones, and with its unencrypted
     * key. They are read again for each new connection.
     */
    public EtcdClientBuilder certificate(Path certificateFile, Path keyFile) {
        identity = new ApplicationTls.Identity(
                Objects.requireNonNull(certificateFile, "certificateFile"), Objects.requireNonNull(keyFile, "keyFile"));
        return this;
    }

    /** Sets the TLS context, in place of PEM files. The members' names are checked in addition. */
    public EtcdClientBuilder sslContext(SSLContext fixed) {
        Objects.requireNonNull(fixed, "fixed");
        return sslContext(() -> fixed);
    }

    /**
     * Sets a supplier of the TLS context, which the client asks before each new connection. The supplier may block. See
     * also {@link #sslContext(SSLContext)}.
     */
    public EtcdClientBuilder sslContext(Supplier<SSLContext> current) {
        context = Objects.requireNonNull(current, "current");
        return this;
    }

    /**
     * Expects this name in the certificates of all members, in place of the hosts of their endpoints, as behind a
     * tunnel. The name is also sent to the members, in the handshake and as the authority of each call.
     *
     * @throws IllegalArgumentException if it is neither a host name nor an IPv4 address
     */
    public EtcdClientBuilder tlsServerName(String name) {
        if (!name.matches("[\\w-]+(\\.[\\w-]+)*")) {
            throw new IllegalArgumentException(
                    "invalid TLS server name \"" + name + "\": expected a host without a scheme or a port");
        }
        tlsServerName = name;
        return this;
    }

    /** Logs in as this user whenever the cluster demands it. */
    public EtcdClientBuilder user(String name, String password) {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(password, "password");
        login = client -> client.as(name, password);
        return this;
    }

    /**
     * Logs in like {@link #user}, but asks for the name and the password before each login, so that they can change
     * while the client runs. The supplier may block, but must not use this client. If it throws, that login fails as
     * {@code DENIED}.
     */
    public EtcdClientBuilder credentials(Supplier<Credentials> current) {
        Objects.requireNonNull(current, "current");
        login = client -> client.as(current);
        return this;
    }

    /**
     * Uses only the cluster with this ID. By default, the client uses the first cluster that answers, and follows when
     * another one replaces it at its endpoints, as after a restore.
     *
     * @param id unsigned, as {@code etcdctl endpoint status -w json} shows it
     * @throws IllegalArgumentException if the ID is 0
     */
    public EtcdClientBuilder clusterId(long id) {
        if (id == 0) {
            throw new IllegalArgumentException("no cluster has the ID 0");
        }
        clusterId = id;
        return this;
    }

    /** Puts this text before every key, including those of locks, and takes it from the keys that are read. */
    public EtcdClientBuilder keyPrefix(String prefix) {
        keyPrefix = Objects.requireNonNull(prefix, "prefix");
        return this;
    }

    /** See {@link EtcdClient#withTimeout}. */
    public EtcdClientBuilder timeout(Duration limit) {
        timeout = ClientTime.positive(limit);
        return this;
    }

    /** See {@link EtcdClient#withExecutor}. */
    public EtcdClientBuilder executor(Executor callbacks) {
        executor = Objects.requireNonNull(callbacks, "callbacks");
        return this;
    }

    /** See {@link EtcdClient#withSessionTtl}. */
    public EtcdClientBuilder sessionTtl(Duration ttl) {
        sessionTtl = ClientTime.positive(ttl);
        return this;
    }

    /**
     * Also uses the client URLs that the voting members advertise, as members come and go. This is off by default,
     * because such a URL may lead somewhere else from where the client runs.
     */
    public EtcdClientBuilder followMembers(boolean follows) {
        followsMembers = follows;
        return this;
    }

    /** Applies {@linkplain #environment(Map) etcdctl's variables} from the environment of this process. */
    public EtcdClientBuilder environment() {
        return environment(System.getenv());
    }

    /**
     * Applies those of etcdctl's variables that are set: {@code ETCDCTL_ENDPOINTS}, {@code ETCDCTL_CACERT}, {@code
     * ETCDCTL_CERT}, {@code ETCDCTL_KEY}, {@code ETCDCTL_USER}, {@code ETCDCTL_PASSWORD},
     * {@code ETCDCTL_COMMAND_TIMEOUT} and {@code ETCDCTL_INSECURE_TRANSPORT}. If no endpoint is set at all, it is
     * 127.0.0.1:2379.
     *
     * @throws IllegalArgumentException if a value is invalid, or a variable asks for what this client cannot do
     */
    public EtcdClientBuilder environment(Map<String, String> variables) {
        EtcdctlVariables etcdctl = new EtcdctlVariables(variables);
        if (endpoints.isEmpty()) {
            endpoints("127.0.0.1:2379");
        }
        etcdctl.applyTo(this);
        secureByDefault |= etcdctl.demandsTls();
        return this;
    }

    /**
     * Returns the client, which connects in the background. Close it when the application ends.
     *
     * @throws IllegalArgumentException if an endpoint is invalid, a TLS file cannot be used, or no endpoint would use
     *     the TLS settings
     */
    public EtcdClient connect() {
        if (endpoints.isEmpty()) {
            throw new IllegalArgumentException("no endpoint is set; call endpoints() or environment()");
        }
        boolean hasFiles = authorities != null || identity != null;
        if (hasFiles && context != null) {
            throw new IllegalArgumentException("set either PEM files or an SSLContext, not both");
        }
        boolean hasTls = hasFiles || context != null || tlsServerName != null;
        List<MemberUrl> urls = endpoints.stream()
                .map(text -> MemberUrl.parse(text, hasTls || secureByDefault))
                .distinct()
                .toList();
        if (hasTls) {
            if (urls.stream().noneMatch(MemberUrl::secure)) {
                throw new IllegalArgumentException(
                        "no endpoint would use the TLS settings; begin the endpoints with https://, or remove the"
                                + " settings");
            }
            urls.stream()
                    .filter(url -> !url.secure())
                    .forEach(url -> LOG.warn("{} does not use the TLS settings; for TLS, begin it with https://", url));
        }
        Supplier<SSLContext> tls = context != null
                ? context
                : hasFiles ? new ApplicationTls(authorities, identity) : EtcdClientBuilder::ofJvm;
        return RemoteCluster.connect(
                new RemoteCluster.Settings(urls, tls, keyPrefix, followsMembers, clusterId),
                tlsServerName,
                this::setUp);
    }

    private BlockingClient setUp(BlockingClient plain) {
        BlockingClient client = login.apply(plain);
        client = timeout == null ? client : client.withTimeout(timeout);
        client = executor == null ? client : client.withExecutor(executor);
        return sessionTtl == null ? client : client.withSessionTtl(sessionTtl);
    }

    private static SSLContext ofJvm() {
        try {
            return SSLContext.getDefault();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("the JVM's TLS settings are invalid: " + e.getCause(), e);
        }
    }
}
