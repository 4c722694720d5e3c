package dev.cairn.admin.diagnosis;

import dev.cairn.config.BackupSettings;
import dev.cairn.config.FeatureGate;
import dev.cairn.config.ServerConfig;
import dev.cairn.gotext.GoDuration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The settings that the members of a cluster should share, and how much a difference matters. */
enum SharedSetting {
    QUOTA_BACKEND_BYTES(ServerConfig::quotaBackendBytes, "the smallest quota stops the writes of all"),
    MAX_REQUEST_BYTES(ServerConfig::maxRequestBytes, "a request passes at one member and fails at another"),
    MAX_TXN_OPS(ServerConfig::maxTxnOps, "a transaction passes at one member and fails at another"),
    MAX_CONCURRENT_STREAMS(ServerConfig::maxConcurrentStreams, "a client's calls wait at one member only"),
    MAX_LEARNERS(ServerConfig::maxLearners, "one member adds a learner that another refuses"),
    HEARTBEAT_INTERVAL(ServerConfig::heartbeatIntervalMillis, "a follower may give up on a healthy leader"),
    ELECTION_TIMEOUT(ServerConfig::electionTimeoutMillis, "a follower may give up on a healthy leader"),
    PRE_VOTE(ServerConfig::preVote, "a member without it deposes the leader when it returns"),
    AUTO_COMPACTION_RETENTION(SharedSetting::retention, "only the leader's counts, so it changes with an election"),
    GRPC_KEEPALIVE_MIN_TIME(
            config -> GoDuration.format(config.grpcKeepaliveMinTime()), "one member disconnects clients that ping"),
    CLIENT_CERT_AUTH(ServerConfig::clientCertAuth, "a client is admitted by one member and refused by another"),
    AUTH_TOKEN_TTL(ServerConfig::authTokenTtlSeconds, "a token expires earlier at one member"),
    UNSAFE_NO_FSYNC(ServerConfig::unsafeNoFsync, "a member with it loses acknowledged writes in a power failure"),
    FORCE_NEW_CLUSTER(
            ServerConfig::forceNewCluster,
            "a member with it forms a cluster alone if it is next started on restored data"),
    BACKUP_URL(SharedSetting::bucket, "the backups go to another place after an election"),
    /** The value is the fingerprint of the key. Only the token provider knows it, so {@link #of} fills it in. */
    AUTH_TOKEN(config -> "", "a token of one member is refused by another"),

    // A difference in these is only a notice.
    AUTO_COMPACTION_EARLY(ServerConfig::autoCompactionEarly, ""),
    AUTO_REPAIR(ServerConfig::autoRepair, ""),
    BCRYPT_COST(ServerConfig::bcryptCost, ""),
    SNAPSHOT_COUNT(ServerConfig::snapshotCount, ""),
    STRICT_RECONFIG_CHECK(ServerConfig::strictReconfigCheck, ""),
    ENABLE_GRPC_GATEWAY(ServerConfig::enableGrpcGateway, ""),
    WATCH_PROGRESS_NOTIFY_INTERVAL(config -> GoDuration.format(config.watchProgressNotifyInterval()), ""),
    BACKUP_DIR(
            config -> config.backups()
                    .map(backups -> backups.directory().toString())
                    .orElse(""),
            ""),
    FEATURE_GATES(
            config -> Arrays.stream(FeatureGate.values())
                    .filter(config::isEnabled)
                    .toList(),
            "");

    private interface Reader {
        /** Returns an empty text if the member has no such setting; it is then not compared. */
        Object valueOf(ServerConfig config);
    }

    @SuppressWarnings("ImmutableEnumChecker") // The readers have no state.
    private final Reader reader;

    /** What a difference leads to; empty if it does no harm. */
    final String effect;

    SharedSetting(Reader reader, String effect) {
        this.reader = reader;
        this.effect = effect;
    }

    String flag() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** The settings of this member, by flag. */
    static Map<String, String> of(ServerConfig config, String tokenFingerprint) {
        Map<String, String> values = new TreeMap<>();
        for (SharedSetting setting : values()) {
            values.put(setting.flag(), String.valueOf(setting.reader.valueOf(config)));
        }
        values.put(AUTH_TOKEN.flag(), tokenFingerprint);
        return values;
    }

    private static String retention(ServerConfig config) {
        return switch (config.autoCompactionMode()) {
            case PERIODIC ->
                config.autoCompactionPeriod().isZero() ? "0" : GoDuration.format(config.autoCompactionPeriod());
            case REVISION ->
                config.autoCompactionRevisions() == 0 ? "0" : config.autoCompactionRevisions() + " revisions";
        };
    }

    private static String bucket(ServerConfig config) {
        return config.backups()
                .map(BackupSettings::upload)
                .map(upload -> upload.url().toString())
                .orElse("");
    }
}
