package dev.cairn.peers;

import com.google.protobuf.ByteString;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The HTTP headers with which members identify themselves. Stateless. */
final class PeerHeaders {
    static final String FROM = "X-Server-From";
    static final String TO = "X-Raft-To";
    static final String VERSION = "X-Server-Version";
    static final String MIN_CLUSTER_VERSION = "X-Min-Cluster-Version";
    static final String CLUSTER_ID = "X-Etcd-Cluster-ID";
    static final String PEER_URLS = "X-PeerURLs";

    /**
     * Names the rules by which the sender enforces quotas. A sender that names other rules, or none, is taken for etcd.
     */
    static final String QUOTAS = "X-Cairn-Quotas";

    private static final String QUOTA_RULES = "4";

    /** {@link Claims#directoryIds}, in requests and in responses to those for streams. etcd ignores it. */
    static final String DIRECTORIES = "X-Cairn-Directories";

    /** {@link Claims#superseded}, in responses to the requests of Cairn for streams. */
    static final String SUPERSEDES = "X-Cairn-Supersedes";

    /** Present in the request for a stream if the sender {@link Claims#hasQuorum}. */
    static final String QUORUM = "X-Cairn-Quorum";

    /** {@link Claims#report} in base64, wherever {@link #DIRECTORIES} is. */
    static final String REPORT = "X-Cairn-History";

    /**
     * In the request for a stream, and in its response: the path of the format in which the sender prefers its
     * snapshots.
     */
    static final String SNAPSHOTS = "X-Cairn-Snapshots";

    static final String DIRECTORY_MISMATCH = "data directory ID mismatch";
    static final String INCOMPATIBLE_VERSION = "incompatible version";
    static final String CLUSTER_ID_MISMATCH = "cluster ID mismatch";

    /** Assumed if the version header is missing, as in releases before 2.1. */
    private static final String ABSENT_VERSION = "2.0.0";

    private PeerHeaders() {}

    /** Adds the headers that identify the local member. */
    static void introduce(HttpHeaders headers, PeerConfig config, Claims claims) {
        presentDirectories(headers, claims);
        headers.set(FROM, Long.toHexString(config.localId()));
        headers.set(VERSION, PeerConfig.VERSION);
        headers.set(QUOTAS, QUOTA_RULES);
        headers.set(MIN_CLUSTER_VERSION, PeerConfig.MIN_CLUSTER_VERSION);
        headers.set(CLUSTER_ID, Long.toHexString(config.clusterId()));
        if (!config.localUrls().isEmpty()) {
            headers.set(PEER_URLS, String.join(",", config.localUrls()));
        }
    }

    static void presentDirectories(HttpHeaders headers, Claims claims) {
        if (claims.directoryIds() != null) {
            headers.set(DIRECTORIES, claims.directoryIds());
        }
        if (!claims.report().isEmpty()) {
            headers.set(
                    REPORT, Base64.getEncoder().encodeToString(claims.report().toByteArray()));
        }
    }

    static void askForSnapshots(HttpHeaders headers, RaftHost host) {
        if (host.takesStoreStreams()) {
            headers.set(SNAPSHOTS, SnapshotFormat.STORE_STREAM.path());
        }
    }

    static SnapshotFormat snapshotFormat(HttpHeaders headers) {
        return SnapshotFormat.STORE_STREAM.path().equals(headers.get(SNAPSHOTS))
                ? SnapshotFormat.STORE_STREAM
                : SnapshotFormat.DATABASE;
    }

    static void presentSuperseded(HttpHeaders headers, PeerConfig config, Claims claims) {
        if (!claims.superseded().isEmpty()) {
            headers.set(SUPERSEDES, claims.superseded());
            headers.set(PEER_URLS, String.join(",", config.localUrls()));
        }
    }

    static Introduction read(HttpHeaders headers) {
        String urls = headers.get(PEER_URLS, "");
        return new Introduction(
                memberId(headers.get(CLUSTER_ID)),
                memberId(headers.get(FROM)),
                urls.isEmpty() ? List.of() : List.of(urls.split(",", -1)),
                headers.get(VERSION, ABSENT_VERSION),
                QUOTA_RULES.equals(headers.get(QUOTAS)),
                new Claims(
                        headers.get(DIRECTORIES),
                        report(headers),
                        headers.get(SUPERSEDES, ""),
                        headers.contains(QUORUM)));
    }

    /** A malformed report counts as none. */
    private static ByteString report(HttpHeaders headers) {
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(headers.get(REPORT, "")));
        } catch (IllegalArgumentException _) {
            return ByteString.EMPTY;
        }
    }

    /** The reason, in etcd's words, for refusing a request; null if it can be served. */
    static @Nullable String refusal(HttpHeaders headers, PeerConfig config) {
        long server = majorMinor(headers.get(VERSION, ABSENT_VERSION));
        long minCluster = majorMinor(headers.get(MIN_CLUSTER_VERSION, ABSENT_VERSION));
        if (server < 0
                || minCluster < 0
                || server < majorMinor(PeerConfig.MIN_CLUSTER_VERSION)
                || minCluster > majorMinor(PeerConfig.VERSION)) {
            return INCOMPATIBLE_VERSION;
        }
        return Long.toHexString(config.clusterId()).equals(headers.get(CLUSTER_ID)) ? null : CLUSTER_ID_MISMATCH;
    }

    /** Parses a member id; returns zero, which is no member's id, if the text is invalid. */
    static long memberId(@Nullable String text) {
        if (text == null || text.isEmpty() || text.charAt(0) == '+' || text.charAt(0) == '-') {
            return 0;
        }
        try {
            return Long.parseUnsignedLong(text, 16);
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** Major and minor version combined into one comparable number; -1 if the text is not a version. */
    private static long majorMinor(String version) {
        String[] parts = version.split("\\.", 3);
        if (parts.length < 3) {
            return -1;
        }
        try {
            int major = Integer.parseInt(parts[0]);
            int minor = Integer.parseInt(parts[1]);
            return major < 0 || minor < 0 ? -1 : (long) major << Integer.SIZE | minor;
        } catch (NumberFormatException e) {
            return -1;
        }
    }
}
