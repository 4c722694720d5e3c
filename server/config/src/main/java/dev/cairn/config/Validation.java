package dev.cairn.config;

import dev.cairn.gotext.GoDuration;
import dev.cairn.gotext.GoText;
import java.io.IOException;
import java.math.BigInteger;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Checks the values against each other, with etcd's error messages, and sets the defaults that depend on other values.
 * Stateless; its only I/O is a look-up of the host's address.
 */
final class Validation {
    static final String ADVERTISE_MISSING =
            "--advertise-client-urls is required when --listen-client-urls is set explicitly";

    private static final String LOGGER_HINT = "the only value of --logger is zap";
    private static final String MODE_HINT = "--auto-compaction-mode is periodic or revision";

    private static final long ELECTION_MILLIS_MAX = 50_000;
    /** The longest period that fits into a long as nanoseconds. */
    private static final long RETENTION_HOURS_MAX = Long.MAX_VALUE / 3_600_000_000_000L;

    private static final Duration BACKUP_INTERVAL_MIN = Duration.ofSeconds(1);

    private static final int SAMPLES_MAX = 1_000_000;

    /** The source of the values. Fewer rules about options that belong together apply to a file. */
    enum Source {
        COMMAND_LINE,
        FILE
    }

    private Validation() {}

    /** Checks in etcd's order, so that of several errors the same one is reported. */
    static void check(Values values, Source source, List<ConfigNotice> notices) throws ConfigException {
        if (source == Source.COMMAND_LINE) {
            raise(Options.RAFT_READ_TIMEOUT, values, notices);
            raise(Options.RAFT_WRITE_TIMEOUT, values, notices);
            if (values.isGiven(Options.DISCOVERY_ENDPOINTS)) {
                // The list of a flag is treated as a set.
                values.put(
                        Options.DISCOVERY_ENDPOINTS,
                        values.get(Options.DISCOVERY_ENDPOINTS).stream()
                                .distinct()
                                .sorted()
                                .toList());
            }
        }
        logging(values, source);
        bindable(values.get(Options.LISTEN_PEER_URLS));
        bindable(values.get(Options.LISTEN_CLIENT_URLS));
        bindable(values.get(Options.LISTEN_CLIENT_HTTP_URLS));
        bindable(values.get(Options.LISTEN_METRICS_URLS));
        hosts(values);
        oneWayToBootstrap(values, source);
        timing(values);
        if (source == Source.COMMAND_LINE
                && values.isGiven(Options.LISTEN_CLIENT_URLS)
                && !values.isGiven(Options.ADVERTISE_CLIENT_URLS)) {
            throw new ConfigException(ADVERTISE_MISSING);
        }
        compaction(values);
        features(values);
        replica(values);
        autoJoin(values);
        backups(values, notices);
        UploadSettings.of(values);
        ConsoleMode.parse(values.get(Options.CONSOLE));
        AuditSettings.of(values);
        v2Discovery(values, notices);
        if (values.get(Options.NAME).equals(Options.NAME.defaultValue()) && hasPeers(values, source)) {
            notices.add(ConfigNotice.warn(
                    "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
                    "name",
                    Options.NAME.defaultValue()));
        }
        tlsVersions(values);
        if (source == Source.COMMAND_LINE
                && values.get(Options.DISCOVERY).isEmpty()
                && values.get(Options.DISCOVERY_FALLBACK).equals("proxy")) {
            throw new ConfigException(
                    "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"",
                    "leave that flag out");
        }
        effects(values, notices);
    }

    private static boolean hasPeers(Values values, Source source) {
        return discovers(values, source) || values.get(Options.INITIAL_CLUSTER).contains(",");
    }

    /**
     * Raises a timeout to its default. A shorter one would expire between the heartbeats of a peer that uses the
     * default.
     */
    private static void raise(Option<Duration> option, Values values, List<ConfigNotice> notices) {
        if (values.get(option).compareTo(option.defaultValue()) < 0) {
            values.put(option, option.defaultValue());
            notices.add(ConfigNotice.info(
                    option.name + " increased to minimum value: " + GoDuration.format(option.defaultValue())));
        }
    }

    private static void logging(Values values, Source source) throws ConfigException {
        String logger = values.get(Options.LOGGER);
        if (logger.equals("capnslog")) {
            throw new ConfigException("--logger=capnslog is removed in v3.5", LOGGER_HINT);
        }
        if (!logger.equals("zap")) {
            throw new ConfigException("unknown logger option " + GoText.quote(logger), LOGGER_HINT);
        }
        List<String> outputs = logOutputs(values, source);
        values.put(Options.LOG_OUTPUTS, outputs);
        if (outputs.contains("default") && outputs.size() > 1) {
            throw new ConfigException(
                    "multi logoutput for \"default\" is not supported yet", "write stderr in place of default");
        }
        if (values.get(Options.ENABLE_LOG_ROTATION)) {
            List<String> streams = List.of("default", "stderr", "stdout");
            long files = outputs.stream().filter(o -> !streams.contains(o)).count();
            if (files > 1 || (outputs.size() == 1 && files == 0)) {
                throw new ConfigException(
                        "--log-outputs requires a single file path when --log-rotate-config-json is defined");
            }
            LogRotation.parse(values.get(Options.LOG_ROTATION_CONFIG_JSON));
        }
        if (outputs.contains(LogSettings.JOURNAL) && outputs.size() > 1) {
            List<String> quoted = new ArrayList<>();
            for (String output : outputs) {
                quoted.add(GoText.quote(output));
            }
            throw new ConfigException("running with systemd/journal but other '--log-outputs' values (["
                    + String.join(" ", quoted)
                    + "]) are configured with 'default'; override 'default' value with something else");
        }
        String format = values.get(Options.LOG_FORMAT);
        if (!format.isEmpty() && !format.equals("json") && !format.equals("console")) {
            throw new ConfigException("unknown log format: " + format + ", supported values json, console");
        }
    }

    /**
     * The list of a flag is treated as a set with at least one element. An empty list in a file selects the default.
     */
    private static List<String> logOutputs(Values values, Source source) {
        List<String> outputs = values.get(Options.LOG_OUTPUTS);
        if (source == Source.FILE) {
            return outputs.isEmpty() ? Options.LOG_OUTPUTS.defaultValue() : outputs;
        }
        return outputs.isEmpty()
                ? List.of("")
                : outputs.stream().distinct().sorted().toList();
    }

    /** The rotation of values that have passed {@link #check}. */
    static Optional<LogRotation> checkedRotation(Values values) {
        if (!values.get(Options.ENABLE_LOG_ROTATION)) {
            return Optional.empty();
        }
        try {
            return Optional.of(LogRotation.parse(values.get(Options.LOG_ROTATION_CONFIG_JSON)));
        } catch (ConfigException e) {
            throw new IllegalStateException("rotation was not checked", e);
        }
    }

    /** A listener is bound to an address and not to a name, which may resolve differently later. */
    private static void bindable(List<EtcdUrl> urls) throws ConfigException {
        for (EtcdUrl url : urls) {
            if (!url.unixSocket() && !url.host().equals("localhost") && !isAddress(url.host())) {
                throw new ConfigException(
                        "expected IP in URL for binding (" + url.text() + ")",
                        "listen on an IP address, on 0.0.0.0 or on localhost; only the advertised URLs may have other names");
            }
        }
    }

    private static boolean isAddress(String host) {
        if (host.indexOf(':') >= 0) {
            return consistsOf(host, "0123456789abcdefABCDEF:.");
        }
        String[] parts = host.split("\\.", -1);
        if (parts.length != 4) {
            return false;
        }
        for (String part : parts) {
            boolean digits = !part.isEmpty() && part.length() <= 3 && consistsOf(part, "0123456789");
            if (!digits || Integer.parseInt(part) > 255 || (part.length() > 1 && part.charAt(0) == '0')) {
                return false;
            }
        }
        return true;
    }

    /** A plain loop: a lambda would add several milliseconds to every start. */
    private static boolean consistsOf(String text, String allowed) {
        for (int i = 0; i < text.length(); i++) {
            if (allowed.indexOf(text.charAt(i)) < 0) {
                return false;
            }
        }
        return true;
    }

    private static void hosts(Values values) throws ConfigException {
        for (EtcdUrl url : values.get(Options.INITIAL_ADVERTISE_PEER_URLS)) {
            if (url.host().isEmpty()) {
                throw new ConfigException("--initial-advertise-peer-urls " + GoText.quote(url.text())
                        + " must be \"host:port\" (unexpected empty host (" + url.text() + "))");
            }
        }
        for (EtcdUrl url : values.get(Options.ADVERTISE_CLIENT_URLS)) {
            if (url.host().isEmpty()) {
                throw new ConfigException("--advertise-client-urls " + GoText.quote(url.text())
                        + " must be in the format \"host:port\", \"unix:/path/to/socket\" or \"unixs:/path/to/socket\""
                        + " (unexpected empty host (" + url.text() + "))");
            }
        }
    }

    private static void oneWayToBootstrap(Values values, Source source) throws ConfigException {
        List<String> endpoints = values.get(Options.DISCOVERY_ENDPOINTS);
        // On the command line even an empty list contains one text.
        boolean service =
                values.isGiven(Options.DISCOVERY_ENDPOINTS) && (source == Source.COMMAND_LINE || !endpoints.isEmpty());
        int ways = 0;
        ways += isClusterGiven(values, source) ? 1 : 0;
        ways += service ? 1 : 0;
        ways += values.get(Options.DISCOVERY_SRV).isEmpty() ? 0 : 1;
        boolean url = !values.get(Options.DISCOVERY).isEmpty();
        ways += url ? 1 : 0;
        if (ways > 1 && url) {
            throw new ConfigException("multiple discovery or bootstrap flags are set. "
                    + "Choose one of \"initial-cluster\", \"discovery\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (ways > 1) {
            throw new ConfigException("multiple discovery or bootstrap flags are set. "
                    + "Choose one of \"initial-cluster\", \"discovery-endpoints\" or \"discovery-srv\"");
        }
        if (values.get(Options.DISCOVERY_TOKEN).isEmpty() == service) {
            throw new ConfigException("both --discovery-token and --discovery-endpoints must be set");
        }
        if (service && (endpoints.isEmpty() || endpoints.stream().anyMatch(String::isBlank))) {
            throw new ConfigException("--discovery-endpoints must not contain empty endpoints");
        }
    }

    /** In a file that configures discovery, the default value counts as not given. */
    private static boolean isClusterGiven(Values values, Source source) {
        String cluster = values.get(Options.INITIAL_CLUSTER);
        return values.isGiven(Options.INITIAL_CLUSTER)
                && !cluster.isEmpty()
                && !(source == Source.FILE
                        && discovers(values, source)
                        && cluster.equals(Options.INITIAL_CLUSTER.defaultValue()));
    }

    private static boolean discovers(Values values, Source source) {
        return !values.get(Options.DISCOVERY_SRV).isEmpty()
                || !values.get(Options.DISCOVERY).isEmpty()
                || !values.get(Options.DISCOVERY_ENDPOINTS).isEmpty()
                || (source == Source.COMMAND_LINE
                        && !values.get(Options.DISCOVERY_SRV_NAME).isEmpty());
    }

    private static void timing(Values values) throws ConfigException {
        long heartbeat = values.get(Options.HEARTBEAT_INTERVAL);
        long election = values.get(Options.ELECTION_TIMEOUT);
        if (heartbeat == 0) {
            throw new ConfigException("--heartbeat-interval must be >0 (set to 0ms)");
        }
        if (election == 0) {
            throw new ConfigException("--election-timeout must be >0 (set to 0ms)");
        }
        if (heartbeat > election / 5) {
            throw new ConfigException("--election-timeout[" + election
                    + "ms] should be at least as 5 times as --heartbeat-interval[" + heartbeat + "ms]");
        }
        if (election > ELECTION_MILLIS_MAX) {
            throw new ConfigException("--election-timeout[" + election + "ms] is too long, and should be set less than "
                    + ELECTION_MILLIS_MAX + "ms");
        }
    }

    private static void compaction(Values values) throws ConfigException {
        String mode = values.get(Options.AUTO_COMPACTION_MODE);
        if (mode.isEmpty()) {
            throw new ConfigException("undefined auto-compaction-mode", MODE_HINT);
        }
        if (!mode.equals("periodic") && !mode.equals("revision")) {
            throw new ConfigException("unknown auto-compaction-mode " + GoText.quote(mode), MODE_HINT);
        }
    }

    private static void autoJoin(Values values) throws ConfigException {
        if (!values.get(Options.AUTO_JOIN)) {
            return;
        }
        if (!values.get(Options.DISCOVERY_ENDPOINTS).isEmpty()
                || !values.get(Options.DISCOVERY_SRV).isEmpty()
                || !values.get(Options.DISCOVERY).isEmpty()) {
            throw new ConfigException(
                    "--auto-join cannot be used with discovery; list the members in --initial-cluster");
        }
        for (Option<Boolean> implied : List.of(Options.AUTO_REPAIR, Options.REPAIR_EMPTY_DATA_DIR)) {
            if (values.isGiven(implied) && !values.get(implied)) {
                throw new ConfigException("--auto-join implies --" + implied.name + ", which is set to false");
            }
        }
    }

    /** A replica never bootstraps a cluster, because initial members are voters. */
    private static void replica(Values values) throws ConfigException {
        if (!values.get(Options.REPLICA)) {
            if (values.isGiven(Options.REPLICA_MAX_LAG)) {
                throw new ConfigException("--replica-max-lag requires --replica");
            }
            if (values.get(Options.READ_ONLY)) {
                throw new ConfigException("--read-only requires --replica");
            }
            return;
        }
        if (values.get(Options.READ_ONLY)) {
            if (values.isGiven(Options.ENABLE_V2) && values.get(Options.ENABLE_V2)) {
                throw new ConfigException("--read-only turns the v2 API off; remove --enable-v2");
            }
            values.put(Options.ENABLE_V2, false);
        }
        if (values.isGiven(Options.INITIAL_CLUSTER_STATE)
                && values.get(Options.INITIAL_CLUSTER_STATE).equals("new")) {
            throw new ConfigException("--replica cannot bootstrap a cluster; add the member with"
                    + " 'etcdctl member add --learner', and set --initial-cluster-state=existing");
        }
        values.put(Options.INITIAL_CLUSTER_STATE, "existing");
        Duration lag = values.get(Options.REPLICA_MAX_LAG);
        if (lag.compareTo(Duration.ofSeconds(1)) < 0) {
            throw new ConfigException("--replica-max-lag must be at least 1s (set to " + GoDuration.format(lag) + ")");
        }
    }

    private static void features(Values values) throws ConfigException {
        if (gate(values, FeatureGate.LEASE_CHECKPOINT_PERSIST) && !gate(values, FeatureGate.LEASE_CHECKPOINT)) {
            throw new ConfigException(
                    "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint");
        }
        Duration check = values.get(Options.COMPACT_HASH_CHECK_TIME);
        if (check.isZero() || check.isNegative()) {
            throw new ConfigException("--compact-hash-check-time must be >0 (set to " + GoDuration.format(check) + ")");
        }
        if (values.get(Options.ENABLE_DISTRIBUTED_TRACING)) {
            long samples = values.get(Options.DISTRIBUTED_TRACING_SAMPLING_RATE);
            if (samples < 0) {
                throw new ConfigException(
                        "distributed tracing configurition is not valid: (tracing sampling rate must be positive)");
            }
            if (samples > SAMPLES_MAX) {
                throw new ConfigException(
                        "distributed tracing configurition is not valid: (tracing sampling rate must be less than "
                                + SAMPLES_MAX + ")");
            }
        }
        Duration scrub = values.get(Options.SCRUB_INTERVAL);
        if (scrub.isNegative()) {
            throw new ConfigException("--scrub-interval must be >=0 (set to " + GoDuration.format(scrub) + ")");
        }
        Duration corrupt = values.get(Options.CORRUPT_CHECK_TIME);
        if (corrupt.isNegative()) {
            // etcd accepts this value and then ends with a stack trace.
            throw new ConfigException("--corrupt-check-time must be >=0 (set to " + GoDuration.format(corrupt) + ")");
        }
    }

    private static void backups(Values values, List<ConfigNotice> notices) throws ConfigException {
        if (values.get(Options.BACKUP_DIR).isEmpty()) {
            if (values.isGiven(Options.BACKUP_ARCHIVE) && values.get(Options.BACKUP_ARCHIVE)) {
                throw new ConfigException("--backup-archive requires --backup-dir");
            }
            for (Option<?> option :
                    List.of(Options.BACKUP_INTERVAL, Options.BACKUP_RETENTION, Options.BACKUP_RATE_LIMIT)) {
                if (values.isGiven(option)) {
                    notices.add(ConfigNotice.warn(
                            "option is accepted, but has no effect",
                            "option",
                            option.name,
                            "reason",
                            "scheduled backups require --backup-dir"));
                }
            }
            return;
        }
        Duration interval = values.get(Options.BACKUP_INTERVAL);
        if (interval.compareTo(BACKUP_INTERVAL_MIN) < 0) {
            throw new ConfigException(
                    "--backup-interval must be at least 1s (set to " + GoDuration.format(interval) + ")");
        }
    }

    /** Reports which options of v2 discovery have no effect. */
    private static void v2Discovery(Values values, List<ConfigNotice> notices) {
        boolean discovers = !values.get(Options.DISCOVERY).isEmpty();
        if (discovers && values.get(Options.DISCOVERY_FALLBACK).equals("proxy")) {
            notices.add(noEffect(Options.DISCOVERY_FALLBACK, "the v2 proxy is not supported"));
        }
        if (!discovers && !values.get(Options.DISCOVERY_PROXY).isEmpty()) {
            notices.add(noEffect(Options.DISCOVERY_PROXY, "it is used only with --discovery"));
        }
    }

    private static ConfigNotice noEffect(Option<?> option, String reason) {
        return ConfigNotice.warn("option is accepted, but has no effect", "option", option.name, "reason", reason);
    }

    /** The state of a gate: its own setting, else that of its stage, else its default. */
    static boolean gate(Values values, FeatureGate gate) {
        var given = values.get(Options.FEATURE_GATES);
        Boolean enabled = given.get(gate.gateName());
        if (enabled == null) {
            enabled = given.get(gate.stage().all());
        }
        return enabled == null ? gate.onByDefault() : enabled;
    }

    private static void tlsVersions(Values values) throws ConfigException {
        String min = values.get(Options.TLS_MIN_VERSION);
        String max = values.get(Options.TLS_MAX_VERSION);
        tlsVersion(min);
        tlsVersion(max);
        if (!max.isEmpty() && !min.isEmpty() && min.compareTo(max) > 0) {
            throw new ConfigException("min version (" + min + ") is greater than max version (" + max + ")");
        }
        if (min.equals("TLS1.3") && !values.get(Options.CIPHER_SUITES).isEmpty()) {
            throw new ConfigException("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
    }

    private static void tlsVersion(String version) throws ConfigException {
        if (!version.isEmpty() && !version.equals("TLS1.2") && !version.equals("TLS1.3")) {
            throw new ConfigException(
                    "unexpected TLS version " + GoText.quote(version) + " (must be one of: TLS1.2, TLS1.3)");
        }
    }

    private static void sameAddressTwice(Values values) throws ConfigException {
        for (EtcdUrl url : values.get(Options.LISTEN_CLIENT_HTTP_URLS)) {
            if (values.get(Options.LISTEN_CLIENT_URLS).contains(url)) {
                throw new ConfigException(
                        "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url "
                                + url.text());
            }
        }
    }

    /** Errors that etcd detects only during the start, and logs differently. */
    static void checkAtStart(Values values) throws ConfigException {
        sameAddressTwice(values);
        retention(values);
    }

    /** A bare number counts hours or revisions; any other text is a duration. */
    private static Duration retention(Values values) throws ConfigException {
        String text = values.get(Options.AUTO_COMPACTION_RETENTION);
        if (text.isEmpty()) {
            return Duration.ZERO;
        }
        String digits = text.startsWith("+") ? text.substring(1) : text;
        if (!digits.isEmpty() && consistsOf(digits, "0123456789") && new BigInteger(digits).bitLength() < Long.SIZE) {
            long number = Long.parseLong(digits);
            return values.get(Options.AUTO_COMPACTION_MODE).equals("revision")
                    ? Duration.ofNanos(number)
                    : Duration.ofHours(Math.min(number, RETENTION_HOURS_MAX));
        }
        try {
            return GoSyntax.duration(text);
        } catch (ConfigException e) {
            throw new ConfigException(
                    "error parsing CompactionRetention: " + e.getMessage(),
                    "--auto-compaction-retention is a duration such as 30m, or a whole number of hours or revisions");
        }
    }

    /** The retention of values that have passed {@link #checkAtStart}. */
    static Duration checkedRetention(Values values) {
        try {
            return retention(values);
        } catch (ConfigException e) {
            throw new IllegalStateException("retention was not checked", e);
        }
    }

    /** Reports options that have no effect. */
    private static void effects(Values values, List<ConfigNotice> notices) {
        for (FeatureGate gate : FeatureGate.values()) {
            if (values.get(Options.FEATURE_GATES).containsKey(gate.gateName()) && !gate.hasEffect()) {
                notices.add(ConfigNotice.warn("feature gate is accepted, but has no effect", "gate", gate.gateName()));
            }
        }
        for (Option<?> option : Options.all()) {
            if (!values.isGiven(option) || values.get(option).equals(option.defaultValue())) {
                continue;
            }
            if (!option.hasEffect()) {
                notices.add(noEffect(option, option.reason));
            }
            if (option.kind == Option.Kind.IGNORED) {
                notices.add(ConfigNotice.warn(
                        "option is accepted, but has no effect",
                        "option",
                        option.name,
                        "reason",
                        "etcd ignores this obsolete flag too"));
            }
        }
        if (values.isGiven(Options.MAX_SNAPSHOTS)) {
            notices.add(ConfigNotice.warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8."));
        }
        if (!List.of("basic", "extensive").contains(values.get(Options.METRICS))) {
            notices.add(noEffect(Options.METRICS, "its value is neither basic nor extensive"));
        }
        long bcryptCost = values.get(Options.BCRYPT_COST);
        if (bcryptCost < ServerConfig.BCRYPT_COST_MIN || bcryptCost > ServerConfig.BCRYPT_COST_MAX) {
            notices.add(ConfigNotice.warn(
                    "use default bcrypt cost instead of the invalid given cost",
                    "min-cost",
                    ServerConfig.BCRYPT_COST_MIN,
                    "max-cost",
                    ServerConfig.BCRYPT_COST_MAX,
                    "default-cost",
                    ServerConfig.BCRYPT_COST_DEFAULT,
                    "given-cost",
                    bcryptCost));
        }
        if (values.isGiven(Options.V2_DEPRECATION)
                && !values.get(Options.V2_DEPRECATION).equals(Options.SKIP_V2_CHECK)) {
            notices.add(ConfigNotice.warn("--v2-deprecation is deprecated and scheduled for removal in v3.8. "
                    + "The default value is enforced, ignoring user input."));
        }
    }

    /** Sets the defaults that depend on other values. */
    static void addDefaultNotices(Values values, Source source, List<ConfigNotice> notices) {
        advertiseRealHost(values, notices);
        if (discovers(values, source) && !isClusterGiven(values, source)) {
            values.put(Options.INITIAL_CLUSTER, "");
        } else if (!values.isGiven(Options.INITIAL_CLUSTER)) {
            List<String> members = new ArrayList<>();
            for (EtcdUrl url : values.get(Options.INITIAL_ADVERTISE_PEER_URLS)) {
                members.add(values.get(Options.NAME) + "=" + url.text());
            }
            values.put(Options.INITIAL_CLUSTER, String.join(",", members));
        }
        if (values.get(Options.DATA_DIR).isEmpty()) {
            String directory = values.get(Options.NAME) + ".etcd";
            notices.add(ConfigNotice.info("'data-dir' was empty; using default", "data-dir", directory));
            values.put(Options.DATA_DIR, directory);
        }
    }

    /**
     * If a member listens for peers on all addresses and no address to advertise is given, it advertises its host's
     * address instead of localhost.
     */
    private static void advertiseRealHost(Values values, List<ConfigNotice> notices) {
        List<EtcdUrl> listen = values.get(Options.LISTEN_PEER_URLS);
        if (listen.isEmpty() || values.isGiven(Options.INITIAL_ADVERTISE_PEER_URLS)) {
            return;
        }
        EtcdUrl first = listen.getFirst();
        if (!first.host().equals("0.0.0.0")) {
            return;
        }
        String host = ownAddress();
        if (host == null) {
            return;
        }
        notices.add(ConfigNotice.info("detected default host for advertise", "host", host));
        String text = first.scheme() + "://" + host + ":" + first.port();
        values.put(Options.INITIAL_ADVERTISE_PEER_URLS, List.of(new EtcdUrl(first.scheme(), host, first.port(), text)));
    }

    /**
     * The address of the interface with the default route. Connecting a datagram socket selects it without sending a
     * packet.
     */
    private static @Nullable String ownAddress() {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(InetAddress.getByAddress(new byte[] {8, 8, 8, 8}), 53));
            InetAddress local = socket.getLocalAddress();
            return local.isAnyLocalAddress() || local.isLoopbackAddress() ? null : local.getHostAddress();
        } catch (IOException | java.io.UncheckedIOException e) {
            return null;
        }
    }
}
