package dev.cairn.rpc;

import dev.cairn.proto.EtcdError;
import dev.cairn.telemetry.metrics.Counter;
import dev.cairn.telemetry.metrics.Family;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Handles the metadata that clients send with their requests: the version of their API, which is only counted, and the
 * requirement that the member has a leader. Thread-safe.
 */
public final class ClientMetadata implements ServerInterceptor {
    private static final Metadata.Key<String> VERSION =
            Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);
    private static final String UNKNOWN = "unknown";

    /** Bounds the number of series, because clients choose the text. */
    private static final int VERSIONS_MAX = 64;

    private static final int VERSION_CHARS_MAX = 32;

    /** The replacement for bytes outside ASCII. */
    private static final char REPLACED = '\uFFFD';

    private final LeaderWatch leaderWatch;
    private final Family<Counter> requests;
    private final Map<String, Counter> unaryByVersion = new ConcurrentHashMap<>();
    private final Map<String, Counter> streamsByVersion = new ConcurrentHashMap<>();

    /**
     * @param leaderWatch admits and ends the calls that require a leader
     * @param requests counts by version and type
     */
    public ClientMetadata(LeaderWatch leaderWatch, Family<Counter> requests) {
        this.leaderWatch = leaderWatch;
        this.requests = requests;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        boolean unary = call.getMethodDescriptor().getType().clientSendsOneMessage()
                && call.getMethodDescriptor().getType().serverSendsOneMessage();
        String version = metadata.get(VERSION);
        if (version != null && version.indexOf(REPLACED) >= 0) {
            return refuse(call, EtcdError.INVALID_CLIENT_API_VERSION);
        }
        (unary ? counter(unaryByVersion, version, "unary") : counter(streamsByVersion, version, "stream")).increment();
        if (!"true".equals(metadata.get(REQUIRE_LEADER))) {
            return next.startCall(call, metadata);
        }
        if (!leaderWatch.admits(call)) {
            return refuse(call, EtcdError.NO_LEADER);
        }
        return unary ? next.startCall(call, metadata) : leaderWatch.start(call, metadata, next);
    }

    /** Whether the call comes from etcd's Go client, as those of {@code etcdctl} do. */
    static boolean isOfGoClient(Metadata metadata) {
        return metadata.containsKey(VERSION)
                && String.valueOf(metadata.get(ClientMeter.USER_AGENT)).contains("grpc-go/");
    }

    /** A series is created at its first call, as in etcd. */
    private Counter counter(Map<String, Counter> byVersion, @Nullable String version, String type) {
        String text = version == null ? UNKNOWN : version;
        Counter known = byVersion.get(text);
        if (known != null) {
            return known;
        }
        boolean isOther = byVersion.size() >= VERSIONS_MAX || text.length() > VERSION_CHARS_MAX;
        return byVersion.computeIfAbsent(isOther ? UNKNOWN : text, label -> requests.with(label, type));
    }

    static <Q, R> ServerCall.Listener<Q> refuse(ServerCall<Q, R> call, EtcdError error) {
        call.close(error.status(), new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
