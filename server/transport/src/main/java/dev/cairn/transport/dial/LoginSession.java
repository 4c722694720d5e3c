package dev.cairn.transport.dial;

import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.time.Duration;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes the blocking calls of a tool or of discovery as a user. It logs in before the first call, and again when the
 * token has ended. A token is valid at all members of a cluster. Thread-safe.
 */
public final class LoginSession {
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /** A call with one of these errors has had no effect. */
    private static final Set<String> ENDED =
            Set.of(EtcdError.INVALID_AUTH_TOKEN.message(), EtcdError.AUTH_OLD_REVISION.message());

    private final @Nullable AuthenticateRequest login;
    private volatile String token = "";

    /** @param login null for calls without a user */
    public LoginSession(@Nullable AuthenticateRequest login) {
        this.login = login;
    }

    /**
     * @param loginLimit the time for a login; the request sets its own deadline
     * @param request makes the call on a channel that adds the token
     * @throws StatusRuntimeException if the login or the call fails
     */
    public <R> R call(Channel channel, Duration loginLimit, Function<Channel, R> request) {
        if (!token.isEmpty()) {
            try {
                return request.apply(withToken(channel));
            } catch (StatusRuntimeException e) {
                if (!ENDED.contains(String.valueOf(e.getStatus().getDescription()))) {
                    throw e;
                }
            }
        }
        token = logIn(channel, loginLimit);
        return request.apply(withToken(channel));
    }

    /** Returns no token while authentication is off. etcdctl too accepts a user then. */
    private String logIn(Channel channel, Duration limit) {
        try {
            return login == null
                    ? ""
                    : AuthGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(limit)
                            .authenticate(login)
                            .getToken();
        } catch (StatusRuntimeException e) {
            if (EtcdError.AUTH_NOT_ENABLED.message().equals(e.getStatus().getDescription())) {
                return "";
            }
            throw e;
        }
    }

    /** Adds the present token, for a stream that follows a {@link #call}. */
    public Channel withToken(Channel channel) {
        String current = token;
        if (current.isEmpty()) {
            return channel;
        }
        Metadata headers = new Metadata();
        headers.put(TOKEN, current);
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }
}
