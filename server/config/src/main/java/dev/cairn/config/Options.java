package dev.cairn.config;

import dev.cairn.config.Option.Kind;
import dev.cairn.config.Option.Section;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The option table, immutable after class initialisation. Command line, environment, configuration file, parsing, help
 * text, the reference in the manual and the warnings about options without effect are all derived from these rows, so
 * that they always agree.
 */
final class Options {
    private static final Map<String, Option<?>> BY_NAME = new LinkedHashMap<>(256);

    // Member
    static final Option<String> NAME = string(
            "name",
            "default",
            Section.MEMBER,
            "Name of this member. It must be one of the names in --initial-cluster.");
    static final Option<String> DATA_DIR = string(
            "data-dir",
            "",
            Section.MEMBER,
            "Path to the data directory (empty means <name>.etcd in the working directory).");
    static final Option<String> WAL_DIR = string(
            "wal-dir",
            "",
            Section.MEMBER,
            "Path to a dedicated directory for the write-ahead log (empty means <data-dir>/member/wal).");
    static final Option<Long> SNAPSHOT_COUNT = unsigned(
            "snapshot-count", "10000", Section.MEMBER, "Number of applied entries that triggers a snapshot to disk.");
    static final Option<Long> HEARTBEAT_INTERVAL = unsigned(
            "heartbeat-interval", "100", Section.MEMBER, "Interval between heartbeats of the leader, in milliseconds.");
    static final Option<Long> ELECTION_TIMEOUT = unsigned(
            "election-timeout",
            "1000",
            Section.MEMBER,
            "Time without a leader after which a member starts an election, in milliseconds.");
    static final Option<Boolean> INITIAL_ELECTION_TICK_ADVANCE = bool(
            "initial-election-tick-advance",
            "true",
            Section.MEMBER,
            "Shorten the first election timeout after a start.");
    static final Option<List<EtcdUrl>> LISTEN_PEER_URLS = urls(
            "listen-peer-urls", InitialCluster.DEFAULT_PEER_URL, Section.MEMBER, "URLs to listen on for peer traffic.");
    static final Option<List<EtcdUrl>> LISTEN_CLIENT_URLS = urls(
            "listen-client-urls",
            "http://localhost:2379",
            Section.MEMBER,
            "URLs to listen on for client traffic: gRPC, and HTTP unless --listen-client-http-urls is set.");
    static final Option<List<EtcdUrl>> LISTEN_CLIENT_HTTP_URLS = urls(
            "listen-client-http-urls",
            "",
            Section.MEMBER,
            "URLs to listen on for HTTP client traffic only. If set, HTTP is not served on --listen-client-urls.");
    static final Option<Long> MAX_SNAPSHOTS = unsigned(
            "max-snapshots",
            "5",
            Section.MEMBER,
            "Maximum number of snapshot files to retain (0 is unlimited). Deprecated since 3.6.");
    static final Option<Long> MAX_WALS = unsigned(
            "max-wals", "5", Section.MEMBER, "Maximum number of write-ahead log files to retain (0 is unlimited).");
    static final Option<Boolean> MEMORY_MLOCK = bool(
                    "memory-mlock", "false", Section.MEMBER, "Lock the database in memory.")
            .withoutEffect("the store leaves memory to the page cache");
    static final Option<Long> QUOTA_BACKEND_BYTES = signed(
            "quota-backend-bytes",
            "0",
            Section.MEMBER,
            "Size in bytes at which the database rejects writes (0 means 2 GiB, a negative number is unlimited).");
    static final Option<String> BACKEND_BBOLT_FREELIST_TYPE = string(
                    "backend-bbolt-freelist-type",
                    "",
                    Section.MEMBER,
                    "Type of the freelist of a bbolt database: array or map.")
            .withoutEffect("the store is not bbolt");
    static final Option<Duration> BACKEND_BATCH_INTERVAL = duration(
            "backend-batch-interval",
            "0s",
            Section.MEMBER,
            "Maximum time between two commits of the database (0 means 100ms, or 500ms under a light load).");
    static final Option<Long> BACKEND_BATCH_LIMIT = signed(
            "backend-batch-limit",
            "0",
            Section.MEMBER,
            "Maximum number of operations between two commits of the database (0 means 10000).");
    static final Option<Long> MAX_TXN_OPS =
            unsigned("max-txn-ops", "128", Section.MEMBER, "Maximum number of operations in a transaction.");
    static final Option<Long> MAX_REQUEST_BYTES =
            unsigned("max-request-bytes", "1572864", Section.MEMBER, "Maximum size of a client request, in bytes.");
    static final Option<Long> MAX_CONCURRENT_STREAMS = unsigned32(
            "max-concurrent-streams",
            "4294967295",
            Section.MEMBER,
            "Maximum number of concurrent streams of a client connection.");
    static final Option<Duration> GRPC_KEEPALIVE_MIN_TIME =
            duration("grpc-keepalive-min-time", "5s", Section.MEMBER, "Minimum interval between pings of a client.");
    static final Option<Duration> GRPC_KEEPALIVE_INTERVAL = duration(
            "grpc-keepalive-interval",
            "2h0m0s",
            Section.MEMBER,
            "Idle time after which the server pings a client (0 to disable).");
    static final Option<Duration> GRPC_KEEPALIVE_TIMEOUT = duration(
            "grpc-keepalive-timeout",
            "20s",
            Section.MEMBER,
            "Time to wait for the response to a ping before the connection is closed (0 to disable pings).");
    static final Option<Boolean> SOCKET_REUSE_PORT = bool(
                    "socket-reuse-port", "false", Section.MEMBER, "Set SO_REUSEPORT on the listeners.")
            .key("socket-options.reuse-port");
    static final Option<Boolean> SOCKET_REUSE_ADDRESS = bool(
                    "socket-reuse-address", "false", Section.MEMBER, "Set SO_REUSEADDR on the listeners.")
            .withoutEffect("listeners always have this socket option on Linux and macOS, as in etcd")
            .key("socket-options.reuse-address");
    static final Option<Boolean> ENABLE_GRPC_GATEWAY =
            bool("enable-grpc-gateway", "true", Section.MEMBER, "Serve the JSON gateway under /v3/.");
    static final Option<Boolean> ENABLE_V2 =
            bool("enable-v2", "true", Section.MEMBER, "Serve etcd's v2 API under /v2/.");
    static final Option<Duration> RAFT_READ_TIMEOUT = duration(
                    "raft-read-timeout",
                    "5s",
                    Section.MEMBER,
                    "Read timeout of connections between members, at least 5s.")
            .key(null);
    static final Option<Duration> RAFT_WRITE_TIMEOUT = duration(
                    "raft-write-timeout",
                    "5s",
                    Section.MEMBER,
                    "Write timeout of connections between members, at least 5s.")
            .key(null);
    static final Option<Map<String, Boolean>> FEATURE_GATES = gates(
            "feature-gates",
            "",
            Section.MEMBER,
            "Comma-separated name=true|false pairs that enable or disable features:");

    // Clustering
    static final Option<List<EtcdUrl>> INITIAL_ADVERTISE_PEER_URLS = urls(
            "initial-advertise-peer-urls",
            InitialCluster.DEFAULT_PEER_URL,
            Section.CLUSTERING,
            "Peer URLs that this member advertises to the other members.");
    static final Option<String> INITIAL_CLUSTER = string(
            "initial-cluster",
            InitialCluster.DEFAULT,
            Section.CLUSTERING,
            "Initial members of the cluster, as comma-separated name=url pairs.");
    static final Option<String> INITIAL_CLUSTER_STATE = choice(
            "initial-cluster-state",
            "new",
            Section.CLUSTERING,
            "'new' to bootstrap a cluster, 'existing' to join one. Ignored once the member is initialized.",
            "new",
            "existing");
    static final Option<String> INITIAL_CLUSTER_TOKEN = string(
            "initial-cluster-token",
            "etcd-cluster",
            Section.CLUSTERING,
            "Token from which the IDs of a new cluster are derived. Use a different one for each cluster.");
    static final Option<List<EtcdUrl>> ADVERTISE_CLIENT_URLS = urls(
            "advertise-client-urls",
            "http://localhost:2379",
            Section.CLUSTERING,
            "Client URLs that this member advertises.");
    static final Option<String> DISCOVERY = string(
            "discovery", "", Section.CLUSTERING, "v2 discovery: URL of the directory used to bootstrap the cluster.");
    static final Option<String> DISCOVERY_PROXY = string(
            "discovery-proxy",
            "",
            Section.CLUSTERING,
            "v2 discovery: HTTP proxy for requests to the discovery service.");
    static final Option<String> DISCOVERY_TOKEN = string(
                    "discovery-token", "", Section.CLUSTERING, "v3 discovery: token of the cluster to bootstrap.")
            .key("discovery-config.token");
    static final Option<List<String>> DISCOVERY_ENDPOINTS = strings(
                    "discovery-endpoints", "", Section.CLUSTERING, "v3 discovery: endpoints of the discovery service.")
            .key("discovery-config.client.endpoints");
    static final Option<Duration> DISCOVERY_DIAL_TIMEOUT = duration(
                    "discovery-dial-timeout", "2s", Section.CLUSTERING, "v3 discovery: connect timeout.")
            .key("discovery-config.client.dial-timeout");
    static final Option<Duration> DISCOVERY_REQUEST_TIMEOUT = duration(
                    "discovery-request-timeout", "5s", Section.CLUSTERING, "v3 discovery: request timeout.")
            .key("discovery-config.client.request-timeout");
    static final Option<Duration> DISCOVERY_KEEPALIVE_TIME = duration(
                    "discovery-keepalive-time",
                    "2s",
                    Section.CLUSTERING,
                    "v3 discovery: interval between keepalive pings.")
            .key("discovery-config.client.keepalive-time");
    static final Option<Duration> DISCOVERY_KEEPALIVE_TIMEOUT = duration(
                    "discovery-keepalive-timeout",
                    "6s",
                    Section.CLUSTERING,
                    "v3 discovery: timeout for the response to a keepalive ping.")
            .key("discovery-config.client.keepalive-timeout");
    static final Option<Boolean> DISCOVERY_INSECURE_TRANSPORT = bool(
                    "discovery-insecure-transport", "true", Section.CLUSTERING, "v3 discovery: connect without TLS.")
            .key("discovery-config.client.secure.insecure-transport");
    static final Option<Boolean> DISCOVERY_INSECURE_SKIP_TLS_VERIFY = bool(
                    "discovery-insecure-skip-tls-verify",
                    "false",
                    Section.CLUSTERING,
                    "v3 discovery: do not verify the certificate of the service (for testing only).")
            .key("discovery-config.client.secure.insecure-skip-tls-verify");
    static final Option<String> DISCOVERY_CERT = string(
                    "discovery-cert", "", Section.CLUSTERING, "v3 discovery: client certificate file.")
            .key("discovery-config.client.secure.cert");
    static final Option<String> DISCOVERY_KEY = string(
                    "discovery-key", "", Section.CLUSTERING, "v3 discovery: client key file.")
            .key("discovery-config.client.secure.key");
    static final Option<String> DISCOVERY_CACERT = string(
                    "discovery-cacert", "", Section.CLUSTERING, "v3 discovery: trusted CA file.")
            .key("discovery-config.client.secure.cacert");
    static final Option<String> DISCOVERY_USER = string(
                    "discovery-user", "", Section.CLUSTERING, "v3 discovery: user name. Requires --discovery-password.")
            .key("discovery-config.client.auth.username");
    static final Option<String> DISCOVERY_PASSWORD = string(
                    "discovery-password", "", Section.CLUSTERING, "v3 discovery: password.")
            .key("discovery-config.client.auth.password");
    static final Option<String> DISCOVERY_FALLBACK = choice(
                    "discovery-fallback",
                    "exit",
                    Section.CLUSTERING,
                    "Action when discovery fails: 'exit'. With --discovery, 'proxy' is accepted and exits too.",
                    "exit",
                    "proxy")
            .key(null);
    static final Option<String> DISCOVERY_SRV = string(
            "discovery-srv", "", Section.CLUSTERING, "DNS domain whose SRV records list the members of the cluster.");
    static final Option<String> DISCOVERY_SRV_NAME =
            string("discovery-srv-name", "", Section.CLUSTERING, "Suffix of the DNS SRV service name.");
    static final Option<Boolean> STRICT_RECONFIG_CHECK = bool(
            "strict-reconfig-check",
            "true",
            Section.CLUSTERING,
            "Reject membership changes that could cause quorum loss.");
    static final Option<Boolean> PRE_VOTE = bool(
            "pre-vote",
            "true",
            Section.CLUSTERING,
            "Run a pre-vote before an election, so that a rejoining member does not disrupt the cluster.");
    static final Option<String> AUTO_COMPACTION_RETENTION = string(
            "auto-compaction-retention",
            "0",
            Section.CLUSTERING,
            "History to retain in automatic compactions (0 to disable).");
    static final Option<String> AUTO_COMPACTION_MODE = string(
            "auto-compaction-mode",
            "periodic",
            Section.CLUSTERING,
            "Unit of the retention: 'periodic' for a duration (default unit: hours), 'revision' for revisions.");
    static final Option<Boolean> AUTO_COMPACTION_EARLY = bool(
            "auto-compaction-early",
            "false",
            Section.OPERATIONS,
            "Compact before the retention ends if history is about to fill the quota.");
    static final String SKIP_V2_CHECK = "write-only-skip-check";
    static final Option<String> V2_DEPRECATION = choice(
            "v2-deprecation",
            "write-only",
            Section.CLUSTERING,
            "With 'write-only-skip-check', the keys in the v2 store of etcd 3.5 are left out, instead of stopping a move."
                    + " Other values are ignored.",
            "write-only",
            SKIP_V2_CHECK,
            "write-only-drop-data",
            "gone");

    // Security
    static final Option<String> CERT_FILE = string(
                    "cert-file", "", Section.SECURITY, "Certificate file of the client listeners.")
            .key("client-transport-security.cert-file");
    static final Option<String> KEY_FILE = string("key-file", "", Section.SECURITY, "Key file of the client listeners.")
            .key("client-transport-security.key-file");
    static final Option<Boolean> CLIENT_CERT_AUTH = bool(
                    "client-cert-auth",
                    "false",
                    Section.SECURITY,
                    "Require a client certificate from --trusted-ca-file.")
            .key("client-transport-security.client-cert-auth");
    static final Option<String> CLIENT_CERT_FILE = string(
                    "client-cert-file",
                    "",
                    Section.SECURITY,
                    "Certificate file for connections of the server to itself (empty means --cert-file).")
            .key("client-transport-security.client-cert-file")
            .withoutEffect("the server does not connect to itself");
    static final Option<String> CLIENT_KEY_FILE = string(
                    "client-key-file", "", Section.SECURITY, "Key file of --client-cert-file.")
            .key("client-transport-security.client-key-file")
            .withoutEffect("the server does not connect to itself");
    static final Option<String> CLIENT_CRL_FILE = string(
                    "client-crl-file", "", Section.SECURITY, "Certificate revocation list for client certificates.")
            .key("clienttlsinfo.crlfile");
    static final Option<List<String>> CLIENT_CERT_ALLOWED_HOSTNAME = strings(
                    "client-cert-allowed-hostname",
                    "",
                    Section.SECURITY,
                    "Comma-separated host names allowed in client certificates.")
            .key("client-transport-security.allowed-hostname");

    /** etcd has no flag for this key. */
    static final Option<List<String>> CLIENT_CERT_ALLOWED_CN = strings(
                    "client-transport-security.allowed-cn",
                    "",
                    Section.UNLISTED,
                    "Common names allowed in client certificates.")
            .key("client-transport-security.allowed-cn");

    static final Option<String> TRUSTED_CA_FILE = string(
                    "trusted-ca-file", "", Section.SECURITY, "Trusted CA file for client certificates.")
            .key("client-transport-security.trusted-ca-file");
    static final Option<Boolean> AUTO_TLS = bool(
                    "auto-tls",
                    "false",
                    Section.SECURITY,
                    "Generate a self-signed certificate for the client listeners.")
            .key("client-transport-security.auto-tls");
    static final Option<String> PEER_CERT_FILE = string(
                    "peer-cert-file", "", Section.SECURITY, "Certificate file of the peer listeners.")
            .key("peer-transport-security.cert-file");
    static final Option<String> PEER_KEY_FILE = string(
                    "peer-key-file", "", Section.SECURITY, "Key file of the peer listeners.")
            .key("peer-transport-security.key-file");
    static final Option<Boolean> PEER_CLIENT_CERT_AUTH = bool(
                    "peer-client-cert-auth",
                    "false",
                    Section.SECURITY,
                    "Require peers to have a certificate from --peer-trusted-ca-file.")
            .key("peer-transport-security.client-cert-auth");
    static final Option<String> PEER_CLIENT_CERT_FILE = string(
                    "peer-client-cert-file",
                    "",
                    Section.SECURITY,
                    "Certificate file for connections to peers (empty means --peer-cert-file).")
            .key("peer-transport-security.client-cert-file");
    static final Option<String> PEER_CLIENT_KEY_FILE = string(
                    "peer-client-key-file", "", Section.SECURITY, "Key file of --peer-client-cert-file.")
            .key("peer-transport-security.client-key-file");
    static final Option<String> PEER_TRUSTED_CA_FILE = string(
                    "peer-trusted-ca-file", "", Section.SECURITY, "Trusted CA file for peer certificates.")
            .key("peer-transport-security.trusted-ca-file");
    static final Option<List<String>> PEER_CERT_ALLOWED_CN = strings(
                    "peer-cert-allowed-cn",
                    "",
                    Section.SECURITY,
                    "Comma-separated common names allowed in peer certificates.")
            .key("peer-transport-security.allowed-cn");
    static final Option<List<String>> PEER_CERT_ALLOWED_HOSTNAME = strings(
                    "peer-cert-allowed-hostname",
                    "",
                    Section.SECURITY,
                    "Comma-separated host names allowed in peer certificates.")
            .key("peer-transport-security.allowed-hostname");
    static final Option<Boolean> PEER_AUTO_TLS = bool(
                    "peer-auto-tls",
                    "false",
                    Section.SECURITY,
                    "Generate a self-signed certificate for the peer listeners.")
            .key("peer-transport-security.auto-tls");
    static final Option<Long> SELF_SIGNED_CERT_VALIDITY = unsigned(
            "self-signed-cert-validity", "1", Section.SECURITY, "Validity of self-signed certificates, in years.");
    static final Option<String> PEER_CRL_FILE = string(
                    "peer-crl-file", "", Section.SECURITY, "Certificate revocation list for peer certificates.")
            .key("peertlsinfo.crlfile");
    static final Option<List<String>> CIPHER_SUITES = strings(
            "cipher-suites",
            "",
            Section.SECURITY,
            "Comma-separated TLS 1.2 cipher suites (empty means the defaults of the Java runtime).");
    static final Option<List<String>> CORS = origins(
            "cors",
            "",
            Section.SECURITY,
            "Comma-separated origins, such as https://example.com, whose web pages may call the client port (* allows all).");
    static final Option<List<String>> HOST_WHITELIST = hosts(
            "host-whitelist",
            "*",
            Section.SECURITY,
            "Comma-separated host names accepted in requests without TLS. Empty or * allows all, except to browsers, which"
                    + " may use only listed or advertised names, localhost and IP addresses.");
    static final Option<String> TLS_MIN_VERSION =
            string("tls-min-version", "TLS1.2", Section.SECURITY, "Minimum TLS version: TLS1.2 or TLS1.3.");
    static final Option<String> TLS_MAX_VERSION = string(
            "tls-max-version",
            "",
            Section.SECURITY,
            "Maximum TLS version: TLS1.2 or TLS1.3 (empty means the default of the Java runtime).");
    static final Option<Boolean> PEER_SKIP_CLIENT_SAN_VERIFICATION = bool(
                    "peer-skip-client-san-verification",
                    "false",
                    Section.SECURITY,
                    "Do not verify the subject alternative names in client certificates of peers.")
            .key("peer-transport-security.skip-client-san-verification");

    // Auth
    static final Option<String> AUTH_TOKEN = string(
            "auth-token", "simple", Section.AUTH, "Type of authentication token: 'simple', or 'jwt' with its options.");
    static final Option<Long> BCRYPT_COST =
            unsigned("bcrypt-cost", "10", Section.AUTH, "Cost of the bcrypt algorithm for new passwords (4 to 31).");
    static final Option<Long> AUTH_TOKEN_TTL =
            unsigned("auth-token-ttl", "300", Section.AUTH, "Time to live of a simple token, in seconds.");

    // Profiling and Monitoring
    static final Option<Boolean> ENABLE_PPROF = bool(
            "enable-pprof",
            "false",
            Section.MONITORING,
            "Serve thread dumps, heap histograms and flight recordings under /debug/pprof/.");
    static final Option<String> METRICS = string(
            "metrics",
            "basic",
            Section.MONITORING,
            "Level of detail of the metrics: 'basic', or 'extensive' to include latencies of gRPC calls.");
    static final Option<List<EtcdUrl>> LISTEN_METRICS_URLS = urls(
            "listen-metrics-urls",
            "",
            Section.MONITORING,
            "Additional URLs to listen on, which serve only /metrics, /diagnosis and the health checks.");

    // Logging
    static final Option<String> LOGGER =
            string("logger", "zap", Section.LOGGING, "Type of logger: 'zap' (structured).");
    static final Option<List<String>> LOG_OUTPUTS = strings(
            "log-outputs",
            "default",
            Section.LOGGING,
            "Comma-separated log outputs: 'default' (stderr), 'stderr', 'stdout', 'systemd/journal' or file paths.");
    static final Option<String> LOG_LEVEL = string(
            "log-level", "info", Section.LOGGING, "Minimum log level: debug, info, warn, error, panic or fatal.");
    static final Option<String> LOG_FORMAT =
            string("log-format", "json", Section.LOGGING, "Log format: 'json' or 'console'.");
    static final Option<Boolean> ENABLE_LOG_ROTATION = bool(
            "enable-log-rotation",
            "false",
            Section.LOGGING,
            "Rotate the log file in --log-outputs, which must be the only one.");
    static final Option<String> LOG_ROTATION_CONFIG_JSON = string(
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            Section.LOGGING,
            "Settings of log rotation: maxsize (MiB), maxage (days), maxbackups, localtime, compress.");
    static final Option<Duration> WARNING_UNARY_REQUEST_DURATION = duration(
            "warning-unary-request-duration",
            "300ms",
            Section.LOGGING,
            "Log a warning for each unary request that takes longer than this.");

    // Distributed tracing
    static final Option<Boolean> ENABLE_DISTRIBUTED_TRACING =
            bool("enable-distributed-tracing", "false", Section.TRACING, "Export traces with OpenTelemetry.");
    static final Option<String> DISTRIBUTED_TRACING_ADDRESS = string(
            "distributed-tracing-address",
            "localhost:4317",
            Section.TRACING,
            "Address of the OpenTelemetry collector.");
    static final Option<String> DISTRIBUTED_TRACING_SERVICE_NAME = string(
            "distributed-tracing-service-name",
            "etcd",
            Section.TRACING,
            "Service name in traces, the same for all members.");
    static final Option<String> DISTRIBUTED_TRACING_INSTANCE_ID = string(
            "distributed-tracing-instance-id",
            "",
            Section.TRACING,
            "Instance ID in traces, different for every member.");
    static final Option<Long> DISTRIBUTED_TRACING_SAMPLING_RATE = signed(
            "distributed-tracing-sampling-rate", "0", Section.TRACING, "Number of samples per million requests.");

    // Features
    static final Option<Duration> CORRUPT_CHECK_TIME = duration(
            "corrupt-check-time",
            "0s",
            Section.FEATURES,
            "Interval between corruption checks, which compare the data of all voters (0 to disable).");
    static final Option<Duration> COMPACT_HASH_CHECK_TIME = duration(
            "compact-hash-check-time",
            "1m0s",
            Section.FEATURES,
            "Interval at which the leader compares the compaction hashes of the members.");
    static final Option<Duration> SCRUB_INTERVAL = duration(
            "scrub-interval",
            "24h0m0s",
            Section.OPERATIONS,
            "Interval between background checks of the log and the store (0 to disable).");
    static final Option<Long> COMPACTION_BATCH_LIMIT = signed(
            "compaction-batch-limit",
            "0",
            Section.FEATURES,
            "Maximum number of revisions deleted in a compaction batch (0 means 1000).");
    static final Option<Duration> COMPACTION_SLEEP_INTERVAL = duration(
            "compaction-sleep-interval",
            "0s",
            Section.FEATURES,
            "Pause between two compaction batches (0 means 10ms).");
    static final Option<Duration> WATCH_PROGRESS_NOTIFY_INTERVAL = duration(
            "watch-progress-notify-interval",
            "0s",
            Section.FEATURES,
            "Interval between progress notifications on idle watches (0 means 10m).");
    static final Option<Duration> WARNING_APPLY_DURATION = duration(
            "warning-apply-duration",
            "100ms",
            Section.FEATURES,
            "Log a warning for each entry that takes longer than this to apply.");
    static final Option<Long> BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES = unsigned(
            "bootstrap-defrag-threshold-megabytes",
            "0",
            Section.FEATURES,
            "Defragment the database at start if this frees at least this many MiB (0 to disable)."
                    + " This delays the start.");
    static final Option<Long> MAX_LEARNERS =
            signed("max-learners", "1", Section.FEATURES, "Maximum number of learners in the cluster.");
    static final Option<Duration> DOWNGRADE_CHECK_TIME = duration(
            "downgrade-check-time", "5s", Section.FEATURES, "Interval between checks of the downgrade status.");
    static final Option<Long> SNAPSHOT_CATCHUP_ENTRIES = unsigned(
            "snapshot-catchup-entries",
            Long.toString(ServerConfig.SNAPSHOT_CATCHUP_ENTRIES_DEFAULT),
            Section.FEATURES,
            "Number of log entries retained after a snapshot for slow followers.");

    // Backups: options that etcd does not have
    static final Option<String> BACKUP_DIR = string(
            "backup-dir",
            "",
            Section.BACKUPS,
            "Existing directory in which the leader stores scheduled backups (empty to disable).");
    static final Option<Duration> BACKUP_INTERVAL =
            duration("backup-interval", "6h0m0s", Section.BACKUPS, "Interval between full backups (minimum 1s).");
    static final Option<Long> BACKUP_RETENTION =
            unsigned("backup-retention", "16", Section.BACKUPS, "Number of full backups to retain (0 is unlimited).");
    static final Option<Long> BACKUP_RATE_LIMIT = unsigned(
            "backup-rate-limit",
            "33554432",
            Section.BACKUPS,
            "Maximum number of bytes per second that a full backup reads or writes (0 is unlimited).");
    static final Option<Boolean> BACKUP_ARCHIVE = bool(
            "backup-archive",
            "true",
            Section.BACKUPS,
            "With --backup-dir, archive all revisions between full backups, for point-in-time recovery.");
    static final Option<String> BACKUP_URL = string(
            "backup-url",
            "",
            Section.BACKUPS,
            "Upload scheduled backups to s3://BUCKET/PREFIX[?endpoint=URL&region=NAME] (empty to disable).");
    static final Option<Duration> BACKUP_UPLOAD_INTERVAL = duration(
            "backup-upload-interval", "1m0s", Section.BACKUPS, "Interval between uploads of the archive (minimum 1s).");
    static final Option<Long> BACKUP_UPLOAD_RETENTION = signed(
            "backup-upload-retention",
            "-1",
            Section.BACKUPS,
            "Number of full backups to retain in the bucket (0 is unlimited, -1 is --backup-retention).");
    static final Option<String> BACKUP_KEY_FILE =
            string("backup-key-file", "", Section.BACKUPS, "Path to the key that encrypts uploaded backups.");

    // Console, accounting and audit: options that etcd does not have

    static final Option<Boolean> AUTO_JOIN = bool(
            "auto-join",
            "false",
            Section.OPERATIONS,
            "With an empty data directory, join the cluster that the peers in --initial-cluster run, or bootstrap it"
                    + " if all of them are empty. Implies --auto-repair and --repair-empty-data-dir.");
    static final Option<String> INITIAL_ROOT_PASSWORD_FILE = string(
            "initial-root-password-file",
            "",
            Section.OPERATIONS,
            "Before serving clients, create root with the password in this file and enable authentication, unless"
                    + " that was done before. With --auto-join, the password also entitles this member to join.");
    static final Option<Boolean> AUTO_REPAIR = bool(
            "auto-repair",
            "false",
            Section.OPERATIONS,
            "Have this member replaced by its peers if its data directory is damaged.");
    static final Option<Boolean> REPAIR_EMPTY_DATA_DIR = bool(
            "repair-empty-data-dir",
            "false",
            Section.OPERATIONS,
            "With --auto-repair, take an empty data directory for a lost disk. Set it only if the member cannot start"
                    + " without its volume.");
    static final Option<Boolean> ALLOW_REPLACEMENTS = bool(
            "allow-replacements",
            "true",
            Section.OPERATIONS,
            "Replace or add other members that ask for it because of their --auto-repair or --auto-join.");
    static final Option<Boolean> FORCE_NEW_CLUSTER_BUMP_REVISION = bool(
            "force-new-cluster-bump-revision",
            "true",
            Section.OPERATIONS,
            "With --force-new-cluster, raise the revision and drop the history, so that clients read again.");
    static final Option<String> CONSOLE = string(
            "console",
            "",
            Section.OPERATIONS,
            "Web console under /console/: 'off', 'read' or 'write' (empty: read, on loopback only).");
    static final Option<List<String>> ACCOUNTING_PREFIXES = strings(
            "accounting-prefixes",
            "",
            Section.OPERATIONS,
            "Comma-separated key prefixes whose usage is exported as metrics.");
    static final Option<String> AUDIT_LOG = string(
            "audit-log",
            "",
            Section.OPERATIONS,
            "File for the audit of calls, or 'log' for the server's log (empty to disable).");
    static final Option<List<String>> AUDIT_RULES = strings(
            "audit-rules",
            "",
            Section.OPERATIONS,
            "Comma-separated rules such as 'skip prefix=/leases/' or 'record kind=read user=ada'.");
    static final Option<Boolean> AUDIT_SYNC = bool(
            "audit-sync", "false", Section.OPERATIONS, "Respond to an audited call only after its line is on disk.");
    static final Option<Long> AUDIT_MAX_MEGABYTES =
            unsigned("audit-max-megabytes", "100", Section.OPERATIONS, "Size at which the audit file is rotated.");
    static final Option<Long> AUDIT_MAX_FILES = unsigned(
            "audit-max-files", "10", Section.OPERATIONS, "Number of rotated audit files to retain (0 is unlimited).");

    static final Option<Boolean> REPLICA =
            bool("replica", "false", Section.OPERATIONS, "Serve all client requests as a learner, and stay a learner.");
    static final Option<Boolean> READ_ONLY = bool(
            "read-only",
            "false",
            Section.OPERATIONS,
            "With --replica, refuse all client requests that would change the cluster, and the v2 API.");
    static final Option<Duration> REPLICA_MAX_LAG = duration(
            "replica-max-lag", "5s", Section.OPERATIONS, "Lag at which a replica is no longer ready (minimum 1s).");

    // Unsafe
    static final Option<Boolean> FORCE_NEW_CLUSTER = bool(
            "force-new-cluster",
            "false",
            Section.UNSAFE,
            "Remove all other members and continue as a one-member cluster. Ignored if the last start had it too.");
    static final Option<Boolean> UNSAFE_NO_FSYNC = bool(
            "unsafe-no-fsync",
            "false",
            Section.UNSAFE,
            "Disable fsync. A killed process loses nothing, but a crash of the machine may lose all writes since"
                    + " the start, and may leave a store that cannot be opened.");

    // Other
    static final Option<String> CONFIG_FILE = string(
            "config-file", "", Section.UNLISTED, "Path to a YAML file that replaces all other flags and variables.");
    static final Option<Boolean> VERSION = bool("version", "false", Section.UNLISTED, "Print the version and exit.");

    static {
        // Flags of very old releases, accepted so that old command lines still work.
        for (String name : List.of(
                "cluster-active-size",
                "cluster-remove-delay",
                "cluster-sync-interval",
                "config",
                "force",
                "max-result-buffer",
                "max-retry-attempts",
                "peer-heartbeat-interval",
                "peer-election-timeout",
                "retry-interval",
                "snapshot",
                "v",
                "vv",
                "test.coverprofile",
                "test.outputdir")) {
            add(new Option<String>(name, Kind.IGNORED, "", Section.UNLISTED, ""));
        }
    }

    private Options() {}

    /** All options in the order of the help text. */
    static List<Option<?>> all() {
        return Collections.unmodifiableList(new ArrayList<>(BY_NAME.values()));
    }

    static @Nullable Option<?> byName(String name) {
        return BY_NAME.get(name);
    }

    private static <T> Option<T> add(Option<T> option) {
        BY_NAME.put(option.name, option);
        return option;
    }

    private static Option<String> string(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.STRING, defaultText, section, help));
    }

    private static Option<Long> unsigned(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.UNSIGNED, defaultText, section, help));
    }

    private static Option<Long> unsigned32(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.UNSIGNED_32, defaultText, section, help));
    }

    private static Option<Boolean> bool(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.BOOL, defaultText, section, help));
    }

    private static Option<List<EtcdUrl>> urls(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.URLS, defaultText, section, help));
    }

    private static Option<Long> signed(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.SIGNED, defaultText, section, help));
    }

    private static Option<Duration> duration(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.DURATION, defaultText, section, help));
    }

    private static Option<Map<String, Boolean>> gates(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.GATES, defaultText, section, help));
    }

    private static Option<List<String>> strings(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.STRINGS, defaultText, section, help));
    }

    private static Option<List<String>> origins(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.ORIGINS, defaultText, section, help));
    }

    private static Option<List<String>> hosts(String name, String defaultText, Section section, String help) {
        return add(new Option<>(name, Kind.HOSTS, defaultText, section, help));
    }

    private static Option<String> choice(
            String name, String defaultText, Section section, String help, String... choices) {
        return add(new Option<>(name, Kind.CHOICE, defaultText, section, help, choices));
    }
}
