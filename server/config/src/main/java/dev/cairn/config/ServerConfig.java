package dev.cairn.config;

import dev.cairn.memory.MemoryCap;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Immutable. The validated configuration of one member, with zero values replaced by their defaults. Accessors look
 * values up, so callers on hot paths should read them once at construction.
 */
public final class ServerConfig {
    private static final long QUOTA_BYTES_DEFAULT = 2L << 30;
    private static final long BATCH_LIMIT_DEFAULT = 10_000;
    private static final long COMPACTION_BATCH_LIMIT_DEFAULT = 1_000;
    private static final long AUTH_TOKEN_TTL_SECONDS_DEFAULT = 300;
    public static final long SNAPSHOT_CATCHUP_ENTRIES_DEFAULT = 5000;
    static final int BCRYPT_COST_DEFAULT = 10;
    static final int BCRYPT_COST_MIN = 4;
    static final int BCRYPT_COST_MAX = 31;
    private static final Duration BATCH_INTERVAL_DEFAULT = Duration.ofMillis(100);
    private static final Duration SMALL_BATCH_INTERVAL_DEFAULT = Duration.ofMillis(500);
    private static final Duration COMPACTION_SLEEP_DEFAULT = Duration.ofMillis(10);
    private static final Duration PROGRESS_NOTIFY_DEFAULT = Duration.ofMinutes(10);
    private static final Duration PROGRESS_NOTIFY_MIN = Duration.ofMillis(100);
    private static final Duration SLOW_REQUEST_DEFAULT = Duration.ofMillis(300);

    private final Values values;
    private final List<ConfigNotice> notices;
    private final FileSystem dataFiles;

    /** The memory budget of a member inside an application; 0 for a member that has its process to itself. */
    private final long budgetBytes;

    ServerConfig(Values values, List<ConfigNotice> notices) {
        this(values, notices, FileSystems.getDefault(), 0);
    }

    private ServerConfig(Values values, List<ConfigNotice> notices, FileSystem dataFiles, long budgetBytes) {
        this.budgetBytes = budgetBytes;
        this.dataFiles = dataFiles;
        this.values = values;
        this.notices = List.copyOf(notices);
    }

    /** The same configuration with the data and log directories in another file system. */
    public ServerConfig withDataIn(FileSystem files) {
        return new ServerConfig(values, notices, files, budgetBytes);
    }

    /** The same configuration for a member that shares its JVM, and takes this much of the heap for its own. */
    public ServerConfig embedded(long heapBytes) {
        return new ServerConfig(values, notices, dataFiles, heapBytes);
    }

    /** The same configuration without a listener for clients, which no flag can ask for. */
    public ServerConfig withoutClientPort() {
        return without(Options.LISTEN_CLIENT_URLS);
    }

    /** The same configuration without a listener for peers. */
    public ServerConfig withoutPeerPort() {
        return without(Options.LISTEN_PEER_URLS);
    }

    private ServerConfig without(Option<List<EtcdUrl>> listeners) {
        Values changed = values.copy();
        changed.put(listeners, List.of());
        return new ServerConfig(changed, notices, dataFiles, budgetBytes);
    }

    public boolean isEmbedded() {
        return budgetBytes > 0;
    }

    /** The size of the heap that the memory plan divides. */
    public long heapBytes() {
        return isEmbedded() ? budgetBytes : Runtime.getRuntime().maxMemory();
    }

    /** The value of an option as given, or its default. */
    Object value(Option<?> option) {
        return values.get(option);
    }

    /** How automatic compaction measures its retention. */
    public enum CompactionMode {
        PERIODIC,
        REVISION
    }

    /** Lines to log once the log is open: variables used, warnings, options without effect. */
    public List<ConfigNotice> notices() {
        return notices;
    }

    // Member

    public String name() {
        return values.get(Options.NAME);
    }

    public Path dataDir() {
        return GoSyntax.cleaned(dataFiles.getPath(values.get(Options.DATA_DIR)));
    }

    /** The directory of all files of the member, inside the data directory. */
    public Path memberDir() {
        return dataDir().resolve("member");
    }

    public Path walDir() {
        String dedicated = values.get(Options.WAL_DIR);
        return dedicated.isEmpty() ? memberDir().resolve("wal") : GoSyntax.cleaned(dataFiles.getPath(dedicated));
    }

    public long snapshotCount() {
        return values.get(Options.SNAPSHOT_COUNT);
    }

    public long snapshotCatchupEntries() {
        return values.get(Options.SNAPSHOT_CATCHUP_ENTRIES);
    }

    public long heartbeatIntervalMillis() {
        return values.get(Options.HEARTBEAT_INTERVAL);
    }

    public long electionTimeoutMillis() {
        return values.get(Options.ELECTION_TIMEOUT);
    }

    public int electionTicks() {
        return (int) (electionTimeoutMillis() / heartbeatIntervalMillis());
    }

    public boolean initialElectionTickAdvance() {
        return values.get(Options.INITIAL_ELECTION_TICK_ADVANCE);
    }

    public List<EtcdUrl> listenPeerUrls() {
        return values.get(Options.LISTEN_PEER_URLS);
    }

    public List<EtcdUrl> listenClientUrls() {
        return values.get(Options.LISTEN_CLIENT_URLS);
    }

    /** If empty, HTTP is served on {@link #listenClientUrls}. */
    public List<EtcdUrl> listenClientHttpUrls() {
        return values.get(Options.LISTEN_CLIENT_HTTP_URLS);
    }

    public List<EtcdUrl> listenMetricsUrls() {
        return values.get(Options.LISTEN_METRICS_URLS);
    }

    /** The number of files to keep; 0 for all. */
    public int maxSnapshots() {
        return toInt(values.get(Options.MAX_SNAPSHOTS));
    }

    /** The number of segments to keep; 0 for all. */
    public int maxWals() {
        return toInt(values.get(Options.MAX_WALS));
    }

    /** The quota in bytes; negative for none. */
    public long quotaBackendBytes() {
        long bytes = values.get(Options.QUOTA_BACKEND_BYTES);
        return bytes == 0 ? QUOTA_BYTES_DEFAULT : bytes;
    }

    /** Whether the quota is the default, which the log reports differently. */
    public boolean quotaIsDefault() {
        return values.get(Options.QUOTA_BACKEND_BYTES) == 0;
    }

    public Duration backendBatchInterval() {
        return positiveOr(values.get(Options.BACKEND_BATCH_INTERVAL), BATCH_INTERVAL_DEFAULT);
    }

    /**
     * The interval for batches with few changes. It is longer only by default, and not for a member with an archive,
     * which gets a revision when it is committed.
     */
    public Duration smallBatchInterval() {
        return backups().filter(BackupSettings::archive).isPresent()
                ? backendBatchInterval()
                : positiveOr(values.get(Options.BACKEND_BATCH_INTERVAL), SMALL_BATCH_INTERVAL_DEFAULT);
    }

    public int backendBatchLimit() {
        long limit = values.get(Options.BACKEND_BATCH_LIMIT);
        return toInt(limit <= 0 ? BATCH_LIMIT_DEFAULT : limit);
    }

    public int maxTxnOps() {
        return toInt(values.get(Options.MAX_TXN_OPS));
    }

    /**
     * The limit in effect. A request is copied several times on its way, so a raised limit ends at a part of the heap.
     */
    public int maxRequestBytes() {
        return toInt(Math.min(givenMaxRequestBytes(), MemoryCap.REQUEST.of(heapBytes())));
    }

    /** The value of {@code --max-request-bytes}. */
    public int givenMaxRequestBytes() {
        return toInt(values.get(Options.MAX_REQUEST_BYTES));
    }

    /** An unsigned 32-bit number. The option's 0 means the greatest. */
    public long maxConcurrentStreams() {
        long streams = values.get(Options.MAX_CONCURRENT_STREAMS);
        return streams == 0 ? Options.MAX_CONCURRENT_STREAMS.defaultValue() : streams;
    }

    public Duration grpcKeepaliveMinTime() {
        return values.get(Options.GRPC_KEEPALIVE_MIN_TIME);
    }

    /** If zero, the server sends no keep-alive pings. */
    public Duration grpcKeepaliveInterval() {
        return values.get(Options.GRPC_KEEPALIVE_INTERVAL);
    }

    /** If zero, the server sends no keep-alive pings. */
    public Duration grpcKeepaliveTimeout() {
        return values.get(Options.GRPC_KEEPALIVE_TIMEOUT);
    }

    public boolean socketReusePort() {
        return values.get(Options.SOCKET_REUSE_PORT);
    }

    public boolean enableGrpcGateway() {
        return values.get(Options.ENABLE_GRPC_GATEWAY);
    }

    /** Whether etcd's v2 API is served. */
    public boolean enableV2() {
        return values.get(Options.ENABLE_V2);
    }

    public boolean isEnabled(FeatureGate gate) {
        return Validation.gate(values, gate);
    }

    /** Whether the settings name this gate, and set it to false. */
    public boolean isSwitchedOff(FeatureGate gate) {
        return Boolean.FALSE.equals(values.get(Options.FEATURE_GATES).get(gate.gateName()));
    }

    /** Whether all gates of a stage are switched on together. */
    public boolean isEnabled(FeatureGate.Stage stage) {
        return Boolean.TRUE.equals(values.get(Options.FEATURE_GATES).get(stage.all()));
    }

    /** Where traces are exported to; empty if tracing is off. */
    public Optional<TracingConfig> tracing() {
        return values.get(Options.ENABLE_DISTRIBUTED_TRACING)
                ? Optional.of(new TracingConfig(
                        values.get(Options.DISTRIBUTED_TRACING_ADDRESS),
                        values.get(Options.DISTRIBUTED_TRACING_SERVICE_NAME),
                        values.get(Options.DISTRIBUTED_TRACING_INSTANCE_ID),
                        values.get(Options.DISTRIBUTED_TRACING_SAMPLING_RATE)))
                : Optional.empty();
    }

    // Clustering

    public List<EtcdUrl> initialAdvertisePeerUrls() {
        return values.get(Options.INITIAL_ADVERTISE_PEER_URLS);
    }

    public List<EtcdUrl> advertiseClientUrls() {
        return values.get(Options.ADVERTISE_CLIENT_URLS);
    }

    /** The text of {@code --initial-cluster}, or the default derived from name and peer URLs. */
    public String initialCluster() {
        return values.get(Options.INITIAL_CLUSTER);
    }

    public String initialClusterToken() {
        return values.get(Options.INITIAL_CLUSTER_TOKEN);
    }

    /** True to bootstrap a new cluster, false to join an existing one. */
    public boolean bootstrapsCluster() {
        return values.get(Options.INITIAL_CLUSTER_STATE).equals("new");
    }

    /** {@code new} or {@code existing}. */
    public String initialClusterState() {
        return values.get(Options.INITIAL_CLUSTER_STATE);
    }

    /**
     * The members of {@link #initialCluster} with their peer URLs. Used only by a member without a log.
     *
     * @throws ConfigException when the text is not a list of name=url pairs
     */
    public Map<String, List<EtcdUrl>> initialClusterMembers() throws ConfigException {
        return InitialCluster.parse(initialCluster());
    }

    /** The peer URLs of the other members in {@code --initial-cluster}; empty if that is malformed. */
    public List<String> initialPeerUrlsOfOthers() {
        try {
            return initialClusterMembers().entrySet().stream()
                    .filter(member -> !member.getKey().equals(name()))
                    .flatMap(member -> EtcdUrl.texts(member.getValue()).stream())
                    .toList();
        } catch (ConfigException e) {
            // A member that has a log starts with any value of the flag.
            return List.of();
        }
    }

    /** The v3 discovery service; empty if it is not used. */
    public Optional<DiscoverySettings> discovery() {
        List<String> endpoints = values.get(Options.DISCOVERY_ENDPOINTS);
        return endpoints.isEmpty()
                ? Optional.empty()
                : Optional.of(new DiscoverySettings(
                        values.get(Options.DISCOVERY_TOKEN),
                        endpoints,
                        values.get(Options.DISCOVERY_DIAL_TIMEOUT),
                        values.get(Options.DISCOVERY_REQUEST_TIMEOUT),
                        values.get(Options.DISCOVERY_KEEPALIVE_TIME),
                        values.get(Options.DISCOVERY_KEEPALIVE_TIMEOUT),
                        values.get(Options.DISCOVERY_INSECURE_TRANSPORT),
                        values.get(Options.DISCOVERY_INSECURE_SKIP_TLS_VERIFY),
                        values.get(Options.DISCOVERY_CERT),
                        values.get(Options.DISCOVERY_KEY),
                        values.get(Options.DISCOVERY_CACERT),
                        values.get(Options.DISCOVERY_USER),
                        values.get(Options.DISCOVERY_PASSWORD)));
    }

    /** The v2 discovery directory; empty if it is not used. */
    public Optional<DiscoveryUrl> discoveryUrl() {
        String url = values.get(Options.DISCOVERY);
        return url.isEmpty()
                ? Optional.empty()
                : Optional.of(new DiscoveryUrl(
                        url,
                        values.get(Options.DISCOVERY_PROXY),
                        values.get(Options.DISCOVERY_FALLBACK).equals("proxy")));
    }

    /** The domain whose SRV records name the initial members; empty for none. */
    public String discoverySrv() {
        return values.get(Options.DISCOVERY_SRV);
    }

    /** The suffix that distinguishes this cluster's SRV services from others in the domain; empty for none. */
    public String discoverySrvName() {
        return values.get(Options.DISCOVERY_SRV_NAME);
    }

    /** Whether the keys of etcd's v2 store may be left out: of its data directory, its entries and its snapshots. */
    public boolean skipsV2Check() {
        return values.get(Options.V2_DEPRECATION).equals(Options.SKIP_V2_CHECK);
    }

    /** What the configuration file says now; empty if the member has none, or if a start would refuse it. */
    public Optional<ServerConfig> reread() {
        String file = values.get(Options.CONFIG_FILE);
        return !file.isEmpty()
                        && CommandLine.read(List.of("--config-file", file), Map.of()) instanceof Outcome.Start start
                ? Optional.of(start.config())
                : Optional.empty();
    }

    /** Whether all other members are to be removed. */
    public boolean forceNewCluster() {
        return values.get(Options.FORCE_NEW_CLUSTER);
    }

    /** Whether a forced cluster begins at a higher revision, without its history. */
    public boolean forceNewClusterBumpsRevision() {
        return values.get(Options.FORCE_NEW_CLUSTER_BUMP_REVISION);
    }

    /** The read timeout of connections between members. */
    public Duration raftReadTimeout() {
        return values.get(Options.RAFT_READ_TIMEOUT);
    }

    /** The write timeout of connections between members. */
    public Duration raftWriteTimeout() {
        return values.get(Options.RAFT_WRITE_TIMEOUT);
    }

    public boolean strictReconfigCheck() {
        return values.get(Options.STRICT_RECONFIG_CHECK);
    }

    public boolean preVote() {
        return values.get(Options.PRE_VOTE);
    }

    public boolean autoCompactionEarly() {
        return values.get(Options.AUTO_COMPACTION_EARLY);
    }

    public CompactionMode autoCompactionMode() {
        return values.get(Options.AUTO_COMPACTION_MODE).equals("periodic")
                ? CompactionMode.PERIODIC
                : CompactionMode.REVISION;
    }

    /** The history to keep in periodic mode; zero or negative for no automatic compaction. */
    public Duration autoCompactionPeriod() {
        return Validation.checkedRetention(values);
    }

    /** The revisions to keep in revision mode; zero or negative for no automatic compaction. */
    public long autoCompactionRevisions() {
        return Validation.checkedRetention(values).toNanos();
    }

    /** The interval between checks whether a downgrade has finished; zero for never. */
    public Duration downgradeCheckTime() {
        return values.get(Options.DOWNGRADE_CHECK_TIME);
    }

    /** Whether the member serves all client requests while it is a learner, and never asks for its promotion. */
    public boolean replica() {
        return values.get(Options.REPLICA);
    }

    public boolean readOnly() {
        return values.get(Options.READ_ONLY);
    }

    public Duration replicaMaxLag() {
        return values.get(Options.REPLICA_MAX_LAG);
    }

    public int maxLearners() {
        return toInt(values.get(Options.MAX_LEARNERS));
    }

    public boolean autoJoin() {
        return values.get(Options.AUTO_JOIN);
    }

    public Optional<Path> initialRootPasswordFile() {
        return Optional.of(values.get(Options.INITIAL_ROOT_PASSWORD_FILE))
                .filter(file -> !file.isEmpty())
                .map(Path::of);
    }

    public boolean autoRepair() {
        return values.get(Options.AUTO_REPAIR) || values.get(Options.AUTO_JOIN);
    }

    public boolean repairEmptyDataDir() {
        return values.get(Options.REPAIR_EMPTY_DATA_DIR) || values.get(Options.AUTO_JOIN);
    }

    public boolean allowReplacements() {
        return values.get(Options.ALLOW_REPLACEMENTS);
    }

    public int compactionBatchLimit() {
        long limit = values.get(Options.COMPACTION_BATCH_LIMIT);
        return toInt(limit <= 0 ? COMPACTION_BATCH_LIMIT_DEFAULT : limit);
    }

    public Duration compactionSleepInterval() {
        return positiveOr(values.get(Options.COMPACTION_SLEEP_INTERVAL), COMPACTION_SLEEP_DEFAULT);
    }

    /** The interval at which the leader compares the members' data; zero for never. */
    public Duration corruptCheckTime() {
        return values.get(Options.CORRUPT_CHECK_TIME);
    }

    /** The time between two passes of the scrub; zero for none. */
    public Duration scrubInterval() {
        return values.get(Options.SCRUB_INTERVAL);
    }

    /** The interval at which the leader compares the hashes of compactions, if that feature gate is on. */
    public Duration compactHashCheckTime() {
        return values.get(Options.COMPACT_HASH_CHECK_TIME);
    }

    public Duration watchProgressNotifyInterval() {
        Duration given = values.get(Options.WATCH_PROGRESS_NOTIFY_INTERVAL);
        Duration interval = positiveOr(given, PROGRESS_NOTIFY_DEFAULT);
        return interval.compareTo(PROGRESS_NOTIFY_MIN) < 0 ? PROGRESS_NOTIFY_MIN : interval;
    }

    public Duration warningApplyDuration() {
        return values.get(Options.WARNING_APPLY_DURATION);
    }

    public Duration warningUnaryRequestDuration() {
        return positiveOr(values.get(Options.WARNING_UNARY_REQUEST_DURATION), SLOW_REQUEST_DEFAULT);
    }

    /** The store is defragmented at start if at least this many bytes would be freed; zero for never. */
    public long bootstrapDefragThresholdBytes() {
        return Math.min(values.get(Options.BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES), Long.MAX_VALUE >> 20) << 20;
    }

    public boolean unsafeNoFsync() {
        return values.get(Options.UNSAFE_NO_FSYNC);
    }

    // Security and authentication

    /** Origins whose pages may call the client port; a star stands for all. */
    public List<String> corsOrigins() {
        return values.get(Options.CORS);
    }

    /** Host names accepted in requests without TLS; empty or a star for all, unless a browser sends them. */
    public List<String> hostWhitelist() {
        return values.get(Options.HOST_WHITELIST);
    }

    /** Empty if none is given, like all file names of TLS. */
    public String certFile() {
        return values.get(Options.CERT_FILE);
    }

    public String keyFile() {
        return values.get(Options.KEY_FILE);
    }

    /** Whether clients must present certificates. */
    public boolean clientCertAuth() {
        return values.get(Options.CLIENT_CERT_AUTH);
    }

    public String clientCertFile() {
        return values.get(Options.CLIENT_CERT_FILE);
    }

    public String clientKeyFile() {
        return values.get(Options.CLIENT_KEY_FILE);
    }

    public String clientCrlFile() {
        return values.get(Options.CLIENT_CRL_FILE);
    }

    public List<String> clientCertAllowedHostnames() {
        return values.get(Options.CLIENT_CERT_ALLOWED_HOSTNAME);
    }

    public List<String> clientCertAllowedCns() {
        return values.get(Options.CLIENT_CERT_ALLOWED_CN);
    }

    public String trustedCaFile() {
        return values.get(Options.TRUSTED_CA_FILE);
    }

    public boolean autoTls() {
        return values.get(Options.AUTO_TLS);
    }

    /** Empty if none is given, like all file names of TLS. */
    public String peerCertFile() {
        return values.get(Options.PEER_CERT_FILE);
    }

    public String peerKeyFile() {
        return values.get(Options.PEER_KEY_FILE);
    }

    /** Whether peers must present certificates. */
    public boolean peerClientCertAuth() {
        return values.get(Options.PEER_CLIENT_CERT_AUTH);
    }

    public String peerClientCertFile() {
        return values.get(Options.PEER_CLIENT_CERT_FILE);
    }

    public String peerClientKeyFile() {
        return values.get(Options.PEER_CLIENT_KEY_FILE);
    }

    public String peerTrustedCaFile() {
        return values.get(Options.PEER_TRUSTED_CA_FILE);
    }

    public List<String> peerCertAllowedCns() {
        return values.get(Options.PEER_CERT_ALLOWED_CN);
    }

    public List<String> peerCertAllowedHostnames() {
        return values.get(Options.PEER_CERT_ALLOWED_HOSTNAME);
    }

    /** Whether the names in certificates of peers are not compared with their addresses. */
    public boolean peerSkipClientSanVerification() {
        return values.get(Options.PEER_SKIP_CLIENT_SAN_VERIFICATION);
    }

    public boolean peerAutoTls() {
        return values.get(Options.PEER_AUTO_TLS);
    }

    public String peerCrlFile() {
        return values.get(Options.PEER_CRL_FILE);
    }

    public long selfSignedCertValidityYears() {
        return values.get(Options.SELF_SIGNED_CERT_VALIDITY);
    }

    /** Go's names, not validated; empty leaves the choice to the runtime. */
    public List<String> cipherSuites() {
        return values.get(Options.CIPHER_SUITES);
    }

    /** {@code TLS1.2}, {@code TLS1.3} or empty. */
    public String tlsMinVersion() {
        return values.get(Options.TLS_MIN_VERSION);
    }

    /** {@code TLS1.2}, {@code TLS1.3} or empty. */
    public String tlsMaxVersion() {
        return values.get(Options.TLS_MAX_VERSION);
    }

    /** @throws ConfigException when the option is malformed */
    public AuthTokenSettings authTokenSettings() throws ConfigException {
        return AuthTokenSettings.parse(values.get(Options.AUTH_TOKEN));
    }

    public long authTokenTtlSeconds() {
        long ttl = values.get(Options.AUTH_TOKEN_TTL);
        return ttl == 0 ? AUTH_TOKEN_TTL_SECONDS_DEFAULT : ttl;
    }

    /** Costs that bcrypt does not support are replaced by the default. */
    public int bcryptCost() {
        long cost = values.get(Options.BCRYPT_COST);
        return cost < BCRYPT_COST_MIN || cost > BCRYPT_COST_MAX ? BCRYPT_COST_DEFAULT : (int) cost;
    }

    // Backups

    /** The configuration of scheduled backups; empty for none. */
    public Optional<BackupSettings> backups() {
        return BackupSettings.of(values);
    }

    // Observation

    public ConsoleMode console() {
        try {
            return ConsoleMode.parse(values.get(Options.CONSOLE));
        } catch (ConfigException e) {
            throw new IllegalStateException("the console was not checked", e);
        }
    }

    public AuditSettings audit() {
        try {
            return AuditSettings.of(values);
        } catch (ConfigException e) {
            throw new IllegalStateException("the audit was not checked", e);
        }
    }

    /** The prefixes that have metrics. They may contain {@code %XX}. */
    public List<String> accountingPrefixes() {
        return values.get(Options.ACCOUNTING_PREFIXES).stream()
                .map(String::strip)
                .filter(prefix -> !prefix.isEmpty())
                .toList();
    }

    /** True for {@code --metrics extensive}: latencies of gRPC calls are recorded too. */
    public boolean extensiveMetrics() {
        return values.get(Options.METRICS).equals("extensive");
    }

    /** Whether profiles of the process are served. At log level debug they always are. */
    public boolean servesProfiles() {
        return values.get(Options.ENABLE_PPROF) || log().level().equals("debug");
    }

    public LogSettings log() {
        SortedSet<String> outputs = new TreeSet<>();
        for (String output : values.get(Options.LOG_OUTPUTS)) {
            outputs.add(output.equals("default") ? "stderr" : output);
        }
        String format = values.get(Options.LOG_FORMAT);
        return new LogSettings(
                values.get(Options.LOG_LEVEL).toLowerCase(java.util.Locale.ROOT),
                format.isEmpty() ? "json" : format,
                outputs.contains(LogSettings.NOWHERE) ? List.of(LogSettings.NOWHERE) : List.copyOf(outputs),
                Validation.checkedRotation(values));
    }

    private static Duration positiveOr(Duration duration, Duration otherwise) {
        return duration.isZero() || duration.isNegative() ? otherwise : duration;
    }

    private static int toInt(long value) {
        return Math.clamp(value, Integer.MIN_VALUE, Integer.MAX_VALUE);
    }
}
