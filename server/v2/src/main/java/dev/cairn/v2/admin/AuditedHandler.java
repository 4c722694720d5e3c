package dev.cairn.v2.admin;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.config.AuditSettings;
import dev.cairn.proto.EtcdError;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Records the requests of the v2 API in the audit, and their logins. Thread-safe.
 *
 * <p>A v2 client sends its password with every request. A wrong password is always passed to the audit. A correct one
 * is recorded once per connection, and again after five minutes, which is the default lifetime of a v3 token.
 */
public final class AuditedHandler implements HttpHandler {
    private static final long LOGIN_NANOS = TimeUnit.MINUTES.toNanos(5);
    private static final int LOGINS_MAX = 4096;

    private final HttpHandler pages;
    private final Requesters requesters;
    private final AuditLog audit;
    private final Object lock = new Object();

    /** When the latest logins were recorded, the oldest first. */
    @GuardedBy("lock")
    private final Map<AuditRecord.Client, Long> logins = new LinkedHashMap<>();

    public AuditedHandler(HttpHandler pages, Requesters requesters, AuditLog audit) {
        this.pages = pages;
        this.requesters = requesters;
        this.audit = audit;
    }

    @Override
    public boolean respondsEarly(HttpRequest head) {
        return pages.respondsEarly(head);
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        HttpConnection connection = request.connection();
        if (connection == null || !request.path().startsWith("/v2/")) {
            return pages.handle(request);
        }
        return requesters
                .identify(request)
                .thenComposeAsync(who -> handle(request, connection, who), connection.eventLoop());
    }

    private CompletionStage<HttpResponse> handle(HttpRequest request, HttpConnection connection, Requester who) {
        AuditRecord.Client client = AuditInterceptor.client(
                who.identity().username(), connection.session(), connection.remoteAddress(), AuditRecord.Client.V2);
        AuditedRequest asked = new AuditedRequest(request);
        AuditRecord.Action login = loginOf(request, who);
        if (audit.blocks(client, asked.action()) || (login != null && audit.blocks(client, login))) {
            audit.addRefused(AuditRecord.of(client, asked.action(), "HTTP 503"), () -> {});
            return CompletableFuture.completedFuture(Replies.refusal(503, EtcdError.AUDIT_BLOCKED_TEXT));
        }
        CompletableFuture<Void> loginRecorded = new CompletableFuture<>();
        if (login != null && who.kind() != Requester.Kind.USER) {
            audit.addRefused(AuditRecord.of(client, login, "HTTP 401"), () -> loginRecorded.complete(null));
        } else if (login != null && isNewLogin(client)) {
            audit.add(AuditRecord.of(client, login, "OK"), () -> loginRecorded.complete(null));
        } else {
            loginRecorded.complete(null);
        }
        CompletionStage<HttpResponse> responded = pages.handle(request);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        responded.whenComplete((response, failure) -> {
            AuditRecord record = asked.record(client, response);
            if (response != null && response.status() >= 300 && response.status() < 500) {
                audit.addRefused(record, () -> recorded.complete(null));
            } else {
                audit.add(record, () -> recorded.complete(null));
            }
        });
        return CompletableFuture.allOf(loginRecorded, recorded)
                .thenComposeAsync(done -> responded, connection.eventLoop());
    }

    /** The login that this request implies; null if no password was checked. */
    private static AuditRecord.@Nullable Action loginOf(HttpRequest request, Requester who) {
        String name = Requesters.nameIn(request);
        return name == null || who.kind() == Requester.Kind.AUTH_DISABLED
                ? null
                : new AuditRecord.Action(AuditSettings.Kind.LOGIN, "Authenticate", List.of(), "name=" + name, 0);
    }

    private boolean isNewLogin(AuditRecord.Client client) {
        long nowNanos = System.nanoTime();
        synchronized (lock) {
            Long recordedNanos = logins.get(client);
            if (recordedNanos != null && nowNanos - recordedNanos < LOGIN_NANOS) {
                return false;
            }
            logins.remove(client);
            logins.put(client, nowNanos);
            if (logins.size() > LOGINS_MAX) {
                logins.remove(logins.keySet().iterator().next());
            }
            return true;
        }
    }
}
