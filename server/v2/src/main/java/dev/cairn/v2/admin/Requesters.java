package dev.cairn.v2.admin;

import com.google.protobuf.ByteString;
import dev.cairn.auth.AuthException;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.AuthSnapshot;
import dev.cairn.auth.AuthStore;
import dev.cairn.auth.password.PasswordVerifier;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.threads.FairExecutor;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Identifies the senders of requests to the v2 API and checks their permissions. Senders are identified by Basic
 * authentication with the passwords of v3 users, or by the certificate of the connection if v3 accepts it too.
 * Thread-safe; never blocks.
 */
public final class Requesters {
    private static final Logger LOG = LoggerFactory.getLogger(Requesters.class);
    private static final String BASIC = "basic ";

    private static final String KEYS = "/v2/keys";

    private final AuthStore store;
    private final Access access;
    private final PasswordVerifier verifier;
    private final FairExecutor passwords;
    private final PathPermissions permissions;

    public Requesters(AuthStore store, Access access, PasswordVerifier verifier, FairExecutor passwords) {
        this.passwords = passwords;
        this.store = store;
        this.access = access;
        this.verifier = verifier;
        this.permissions = new PathPermissions(AdminHandlers.KEY_PREFIX);
    }

    private record NameAndPassword(String name, String password) {}

    /** Identifies the sender. Completes exceptionally when too many passwords wait to be verified. */
    public CompletionStage<Requester> identify(HttpRequest request) {
        AuthSnapshot now = store.snapshot();
        if (!now.isEnabled()) {
            return CompletableFuture.completedFuture(new Requester(Requester.Kind.AUTH_DISABLED, AuthInfo.NONE));
        }
        String header = request.header("authorization");
        if (header == null || header.isEmpty()) {
            return byCertificate(request, now);
        }
        NameAndPassword given = decode(header);
        if (given == null) {
            LOG.atWarn().log("malformed basic auth encoding");
            return CompletableFuture.completedFuture(impostor());
        }
        ByteString stored;
        try {
            stored = now.passwordOf(given.name());
        } catch (AuthException e) {
            return CompletableFuture.completedFuture(impostor());
        }
        HttpConnection client = request.connection();
        Executor executor = passwords.of(client == null ? null : client.remoteAddress());
        return verifier.verify(
                        stored, given.password(), now.revision(), executor, () -> client != null && client.isLost())
                .thenApply(right -> {
                    if (right) {
                        return new Requester(Requester.Kind.USER, new AuthInfo(given.name(), now.revision()));
                    }
                    LOG.atWarn()
                            .setMessage("incorrect password")
                            .addKeyValue("user-name", given.name())
                            .log();
                    return impostor();
                });
    }

    /** The user that the request claims to be by a password; null if it has none. */
    static @Nullable String nameIn(HttpRequest request) {
        String header = request.header("authorization");
        NameAndPassword given = header == null ? null : decode(header);
        return given == null ? null : given.name();
    }

    private static Requester impostor() {
        return new Requester(Requester.Kind.INVALID_CREDENTIALS, AuthInfo.NONE);
    }

    private CompletionStage<Requester> byCertificate(HttpRequest request, AuthSnapshot now) {
        Requester guest = new Requester(Requester.Kind.GUEST, new AuthInfo("", now.revision()));
        HttpConnection connection = request.connection();
        if (connection == null) {
            return CompletableFuture.completedFuture(guest);
        }
        CompletableFuture<Requester> found = new CompletableFuture<>();
        access.identify(
                new CallerIdentity(null, connection.session(), connection.eventLoop()),
                Completion.of(
                        who -> {
                            boolean known =
                                    !who.username().isEmpty() && now.userNames().contains(who.username());
                            found.complete(known ? new Requester(Requester.Kind.USER, who) : guest);
                        },
                        error -> found.complete(impostor())));
        return found;
    }

    private static @Nullable NameAndPassword decode(String header) {
        if (!header.toLowerCase(Locale.ROOT).startsWith(BASIC)) {
            return null;
        }
        String decoded;
        try {
            decoded = new String(Base64.getDecoder().decode(header.substring(BASIC.length())), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return null;
        }
        int colon = decoded.indexOf(':');
        return colon < 0 ? null : new NameAndPassword(decoded.substring(0, colon), decoded.substring(colon + 1));
    }

    /**
     * Runs the work if the sender has the role root or authentication is off. Otherwise the response says that
     * credentials are missing.
     */
    CompletionStage<HttpResponse> ifRoot(HttpRequest request, Function<Requester, CompletionStage<HttpResponse>> work) {
        return onlyIf(this::isRoot, request, work);
    }

    /** Like {@link #ifRoot}, for any user. That is what v3 requires for the members and the status. */
    CompletionStage<HttpResponse> ifUser(HttpRequest request, Supplier<HttpResponse> page) {
        return onlyIf(
                who -> who.kind() == Requester.Kind.USER || who.kind() == Requester.Kind.AUTH_DISABLED,
                request,
                who -> CompletableFuture.completedFuture(page.get()));
    }

    private CompletionStage<HttpResponse> onlyIf(
            Predicate<Requester> permitted,
            HttpRequest request,
            Function<Requester, CompletionStage<HttpResponse>> work) {
        return identify(request)
                .thenCompose(who -> permitted.test(who)
                        ? work.apply(who)
                        : CompletableFuture.completedFuture(Replies.noCredentials()))
                .exceptionally(failure -> {
                    LOG.atWarn()
                            .setMessage("v2 request failed")
                            .addKeyValue("path", request.path())
                            .setCause(failure)
                            .log();
                    return Replies.refusal(503, EtcdError.TOO_MANY_REQUESTS.message());
                });
    }

    private boolean isRoot(Requester who) {
        return switch (who.kind()) {
            case AUTH_DISABLED -> true;
            case GUEST, INVALID_CREDENTIALS -> false;
            case USER -> rolesOf(who, store.snapshot()).contains(AuthSnapshot.ROOT);
        };
    }

    /**
     * Whether a request for keys is permitted. As in etcd 3.4, the path is checked as it was sent, including a trailing
     * slash. The result can be asked again while the request waits. It is false once the password has been changed.
     *
     * @param recursive whether everything below the path is accessed as well
     */
    public CompletionStage<BooleanSupplier> permits(HttpRequest request, boolean recursive) {
        String path = request.path().startsWith(KEYS) ? request.path().substring(KEYS.length()) : request.path();
        boolean write = !request.isGetOrHead();
        boolean byPassword = nameIn(request) != null;
        return identify(request)
                .<BooleanSupplier>thenApply(
                        who -> () -> !(byPassword && isRevoked(who)) && mayAccess(who, path, write, recursive))
                .exceptionally(failure -> () -> false);
    }

    private boolean isRevoked(Requester who) {
        AuthSnapshot now = store.snapshot();
        return now.isEnabled() && now.hasRevoked(who.identity());
    }

    /**
     * Whether a requester may read or write a path. The decision is valid for the auth revision in the requester's
     * identity: an entry proposed as root with that revision is refused if users or roles have changed before it is
     * applied.
     *
     * @param recursive whether everything below the path is accessed as well
     */
    public boolean mayAccess(Requester who, String path, boolean write, boolean recursive) {
        AuthSnapshot now = store.snapshot();
        if (!now.isEnabled()) {
            return true;
        }
        return switch (who.kind()) {
            case AUTH_DISABLED, INVALID_CREDENTIALS -> false;
            case GUEST -> allows(now, AuthView.GUEST, path, write, recursive);
            case USER -> {
                List<String> roles = rolesOf(who, now);
                yield roles.contains(AuthSnapshot.ROOT)
                        || roles.stream().anyMatch(role -> allows(now, role, path, write, recursive));
            }
        };
    }

    private boolean allows(AuthSnapshot now, String role, String path, boolean write, boolean recursive) {
        try {
            return permissions.pathsOf(now.permissionsOf(role)).allows(path, write, recursive);
        } catch (AuthException e) {
            return false;
        }
    }

    private static List<String> rolesOf(Requester who, AuthSnapshot now) {
        try {
            return now.rolesOf(who.identity().username());
        } catch (AuthException e) {
            return List.of();
        }
    }
}
