package dev.cairn.v2.admin;

import com.google.protobuf.ByteString;
import dev.cairn.config.AuditSettings;
import dev.cairn.member.audit.AuditLog;
import dev.cairn.member.audit.AuditRecord;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.rpc.AuditInterceptor;
import dev.cairn.transport.http.HttpConnection;
import dev.cairn.transport.http.HttpHandler;
import dev.cairn.transport.http.HttpRequest;
import dev.cairn.transport.http.HttpResponse;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Records the requests of the v2 API in the audit, each with its path as the key. Thread-safe. */
public record AuditedHandler(HttpHandler pages, Requesters requesters, AuditLog audit) implements HttpHandler {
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
                .thenComposeAsync(
                        who -> handle(
                                request,
                                connection,
                                AuditInterceptor.client(
                                        who.identity().username(),
                                        connection.session(),
                                        connection.remoteAddress(),
                                        "v2")),
                        connection.eventLoop());
    }

    private CompletionStage<HttpResponse> handle(
            HttpRequest request, HttpConnection connection, AuditRecord.Client client) {
        AuditRecord.Action action = actionOf(request);
        if (audit.isBlocked() && audit.records(client, action)) {
            return CompletableFuture.completedFuture(Replies.refusal(503, AuditInterceptor.BLOCKED));
        }
        CompletionStage<HttpResponse> responded = pages.handle(request);
        CompletableFuture<Void> recorded = new CompletableFuture<>();
        responded.whenComplete((response, failure) -> {
            String outcome = "HTTP " + (response == null ? 500 : response.status());
            audit.add(
                    new AuditRecord(System.currentTimeMillis(), client, action, outcome, 0, false),
                    () -> recorded.complete(null));
        });
        return recorded.thenComposeAsync(done -> responded, connection.eventLoop());
    }

    private static AuditRecord.Action actionOf(HttpRequest request) {
        boolean reads = List.of("GET", "HEAD", "OPTIONS").contains(request.method());
        AuditSettings.Kind change =
                request.path().startsWith("/v2/keys") ? AuditSettings.Kind.WRITE : AuditSettings.Kind.ADMIN;
        // A request for a directory may concern all below it.
        var keys = new AuditRecord.Keys(
                reads ? "get" : request.method().toLowerCase(Locale.ROOT),
                KeyRange.ofPrefix(ByteString.copyFromUtf8(request.path())));
        return new AuditRecord.Action(reads ? AuditSettings.Kind.READ : change, request.method(), List.of(keys), "", 0);
    }
}
