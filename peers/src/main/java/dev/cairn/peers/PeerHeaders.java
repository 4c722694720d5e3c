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

    /**
     * The sender's {@link RaftHost#directoryIds}, in requests and in responses to those for streams. etcd ignores it.
     */
    static final String DIRECTORIES = "X-Cairn-Directories";

    /** The sender's {@link RaftHost#superseded}, in responses to the requests of Cairn for streams. */
    static final String SUPERSEDES = "X-Cairn-Supersedes";

    /** Present in the request for a stream if the sender {@link RaftHost#hasQuorum}. */
    static final String QUORUM = "X-Cairn-Quorum";

    /** The sender's {@link RaftHost#historyReport} in base64, wherever {@link #DIRECTORIES} is. */
    static final String HISTORY = "X-Cairn-History";

    static final String DIRECTORY_MISMATCH = "data directory ID mismatch";
    static final String INCOMPATIBLE_VERSION = "incompatible version";
    static final String CLUSTER_ID_MISMATCH = "cluster ID mismatch";

    /** Assumed if the version header is missing, as in releases before 2.1. */
    private static final String ABSENT_VERSION = "2.0.0";

    private PeerHeaders() {}

    /** Adds the headers that identify the local member. */
    static void introduce(HttpHeaders headers, PeerConfig config, RaftHost host) {
        presentDirectories(headers, host);
        headers.set(FROM, Long.toHexString(config.localId()));
        headers.set(VERSION, PeerConfig.VERSION);
        headers.set(QUOTAS, QUOTA_RULES);
        headers.set(MIN_CLUSTER_VERSION, PeerConfig.MIN_CLUSTER_VERSION);
        headers.set(CLUSTER_ID, Long.toHexString(config.clusterId()));
        if (!config.localUrls().isEmpty()) {
            headers.set(PEER_URLS, String.join(",", config.localUrls()));
        }
    }

    static void presentDirectories(HttpHeaders headers, RaftHost host) {
        String ids = host.directoryIds();
        if (ids != null) {
            headers.set(DIRECTORIES, ids);
        }
        ByteString report = host.historyReport();
        if (!report.isEmpty()) {
            headers.set(HISTORY, Base64.getEncoder().encodeToString(report.toByteArray()));
        }
    }

    static void presentSuperseded(HttpHeaders headers, PeerConfig config, RaftHost host) {
        String superseded = host.superseded();
        if (!superseded.isEmpty()) {
            headers.set(SUPERSEDES, superseded);
            headers.set(PEER_URLS, String.join(",", config.localUrls()));
        }
    }

    static void reportQuorum(HttpHeaders headers, RaftHost host) {
        if (headers.contains(QUORUM)) {
            host.calledByQuorum(memberId(headers.get(CLUSTER_ID)), headers.get(DIRECTORIES, ""));
        }
    }

    /** What the sender of a response supersedes. A name may lead to another machine, so it must advertise the URL. */
    static String supersededAt(PeerUrl url, HttpHeaders headers) {
        boolean hasUrl = List.of(headers.get(PEER_URLS, "").split(",", -1)).contains(url.text());
        return hasUrl ? headers.get(SUPERSEDES, "") : "";
    }

    /**
     * Whether the host exchanges messages with the member of its cluster that has sent these headers. If so, the host
     * gets that member's history report.
     */
    static boolean isAdmitted(HttpHeaders headers, RaftHost host) {
        String ids = headers.get(DIRECTORIES);
        if (ids != null && !host.admits(ids)) {
            return false;
        }
        String report = headers.get(HISTORY);
        if (report != null) {
            byte[] decoded;
            try {
                decoded = Base64.getDecoder().decode(report);
            } catch (IllegalArgumentException e) {
                return false;
            }
            host.receiveHistory(ByteString.copyFrom(decoded));
        }
        return true;
    }

    /** Whether the sender of these headers was removed, and not a member with its ID in another bootstrap. */
    static boolean isFromRemovedMember(HttpHeaders headers, RaftHost host) {
        String ids = headers.get(DIRECTORIES);
        return host.isRemoved(memberId(headers.get(FROM))) && (ids == null || !host.isForeign(ids));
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

    /** Tells the host what a request shows of its sender. */
    static void reportSender(long from, HttpHeaders headers, RaftHost host) {
        host.reportServer(from, !QUOTA_RULES.equals(headers.get(QUOTAS)));
    }

    static void reportRelease(long from, HttpHeaders headers, RaftHost host) {
        host.reportRelease(from, headers.get(VERSION, ABSENT_VERSION));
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
