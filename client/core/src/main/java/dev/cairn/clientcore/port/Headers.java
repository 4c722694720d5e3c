package dev.cairn.clientcore.port;

import io.grpc.Metadata;
import java.util.Objects;

/** The metadata that etcd reads of a call. Stateless. */
public final class Headers {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private Headers() {}

    /**
     * @param token empty for none
     * @param requireLeader makes a member without a leader refuse the call at once, so that it is safe to repeat
     */
    public static Metadata of(String token, boolean requireLeader) {
        Metadata headers = new Metadata();
        if (!token.isEmpty()) {
            headers.put(TOKEN, token);
        }
        if (requireLeader) {
            headers.put(REQUIRE_LEADER, "true");
        }
        return headers;
    }

    /** Returns the token of a call, which is empty if the call has none. */
    public static String tokenOf(Metadata headers) {
        return Objects.requireNonNullElse(headers.get(TOKEN), "");
    }
}
