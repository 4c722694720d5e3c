package dev.cairn.rpc;

import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.access.Access;
import dev.cairn.member.request.Revocation;
import dev.cairn.transport.gateway.HttpOrigin;
import dev.cairn.transport.listen.ListenAddress;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.net.SocketAddress;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Records calls in the audit, each by an {@link AuditedCall}. Runs inside {@link Caller.Interceptor}. Thread-safe.
 */
public final class AuditInterceptor implements ServerInterceptor {
    /** Receives what a {@code LeaseRevoke} in this context has deleted. */
    public static final Context.Key<Consumer<Revocation>> REVOCATIONS =
            Context.keyWithDefault("dev.cairn.revocations", revocation -> {});

    /** The stream whose watches {@link WatchService} has to report. */
    static final Context.Key<CallAudit> WATCHES = Context.key("dev.cairn.audited-watches");

    /** The call of a lock or an election, whose inner calls write. */
    static final Context.Key<AuditedCall<?, ?>> OUTER = Context.key("dev.cairn.audited-outer");

    private final AuditLog audit;
    private final Access access;

    public AuditInterceptor(AuditLog audit, Access access) {
        this.audit = audit;
        this.access = access;
    }

    /** Describes the client of a connection. */
    public static AuditRecord.Client client(
            String user, @Nullable SSLSession session, @Nullable SocketAddress address, String via) {

        return new AuditRecord.Client(
                user,
                session == null ? "" : PeerCertificate.subject(session),
                address == null ? "" : ListenAddress.text(address),
                via);
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        HttpOrigin origin = call.getAttributes().get(HttpOrigin.KEY);
        if (!audit.isEnabled() && (origin == null || !origin.console())) {
            return next.startCall(call, metadata);
        }
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        String name = String.valueOf(method.getBareMethodName());
        // The diagnosis must get through, because it tells the operator of a failing audit.
        if (name.equals("LeaseKeepAlive") || name.equals("Diagnose")) {
            return next.startCall(call, metadata);
        }
        CallAudit records = new CallAudit(call, name, origin, audit, access);
        if (name.equals("Watch")) {
            return Contexts.interceptCall(Context.current().withValue(WATCHES, records), call, metadata, next);
        }
        AuditedCall<Q, R> audited = new AuditedCall<>(call, records, name.equals("Lock") || name.equals("Campaign"));
        return switch (name) {
            case "LeaseRevoke" ->
                audited.around(Contexts.interceptCall(
                        Context.current().withValue(REVOCATIONS, audited::revoked), audited, metadata, next));
            case "Lock", "Unlock", "Campaign", "Proclaim", "Resign" ->
                audited.around(
                        Contexts.interceptCall(Context.current().withValue(OUTER, audited), audited, metadata, next));
            default -> audited.around(next.startCall(audited, metadata));
        };
    }

    /** Records the keys that locks and elections put and delete through this service, as writes of their calls. */
    public static ServerServiceDefinition inner(ServerServiceDefinition kv) {
        return ServerInterceptors.intercept(kv, new InnerWrites());
    }
}
