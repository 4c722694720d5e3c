package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.auth.AuthInfo;
import dev.cairn.config.AuditSettings;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.member.request.Revocation;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.transport.gateway.HttpOrigin;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes the records of one call, with its name and its caller. A stream is recorded before it begins. Thread-safe. */
final class CallAudit {
    static final Status BLOCKED = Status.UNAVAILABLE.withDescription(EtcdError.AUDIT_BLOCKED_TEXT);

    private static final String REQUESTED = "REQUESTED";

    private final CallerIdentity credentials = Caller.current().credentials();
    private final ServerCall<?, ?> call;
    private final String name;
    private final @Nullable HttpOrigin origin;
    private final AuditLog audit;
    private final Access access;
    private volatile String user = "";

    CallAudit(ServerCall<?, ?> call, String name, @Nullable HttpOrigin origin, AuditLog audit, Access access) {
        this.call = call;
        this.name = name;
        this.origin = origin;
        this.audit = audit;
        this.access = access;
    }

    /** Call this before the service runs, which may end the user's token. */
    void rememberUser() {
        user = access.nameOf(credentials);
    }

    boolean isBlocked(Message request) {
        return audit.isBlocked() && audit.blocks(client(), AuditedActions.of(name, request, null));
    }

    /** Records that a stream begins, unless its caller lacks a login and is about to be refused. */
    void announce(Message request, Runnable begin) {
        access.identify(
                credentials,
                Completion.of(
                        who -> {
                            if (access.isOn() && who.equals(AuthInfo.NONE)) {
                                begin.run();
                            } else {
                                audit.add(record(request, null, REQUESTED), onEventLoop(begin));
                            }
                        },
                        error -> begin.run(),
                        call::isCancelled));
    }

    /** Records a watch that the caller may create. Then runs one of the tasks on the event loop. */
    void watchPermitted(WatchRequest request, Runnable create, Runnable refuseAsBlocked) {
        if (isBlocked(request)) {
            watchRefused(request, BLOCKED, refuseAsBlocked);
        } else {
            audit.add(record(request, null, REQUESTED), onEventLoop(create));
        }
    }

    /** Records a watch that is refused. Then runs the task on the event loop. */
    void watchRefused(WatchRequest request, Status status, Runnable refuse) {
        audit.addRefused(record(request, null, outcomeOf(status)), onEventLoop(refuse));
    }

    private Runnable onEventLoop(Runnable task) {
        return () -> credentials.executor().execute(task);
    }

    /** Records the outcome of the call. Then responds. */
    void ended(Message request, @Nullable Object result, Status status, Runnable respond) {
        AuditRecord record = record(request, result, outcomeOf(status));
        // Whatever the status, a caller without a login has changed nothing.
        boolean refused = !status.isOk()
                && (status == BLOCKED
                        || Outcomes.isRefusal(status)
                        || (access.isOn() && record.client().user().isEmpty()));
        if (refused) {
            audit.addRefused(record, respond);
        } else {
            audit.add(record, respond);
        }
    }

    void revoked(Revocation ended, Runnable respond) {
        audit.add(AuditRecord.of(ended, client(), name), respond);
    }

    /** The keys that an inner call of this one has written, or may have. */
    List<AuditRecord.Keys> keysWrittenBy(Message request, @Nullable Object result, Status status) {
        return Outcomes.isRefusal(status)
                ? List.of()
                : AuditedActions.of(name, request, result).keys().stream()
                        .filter(each -> !each.operation().equals("get"))
                        .toList();
    }

    void wrote(List<AuditRecord.Keys> keys, @Nullable Object result, Status status, Runnable respond) {
        var action = new AuditRecord.Action(AuditSettings.Kind.WRITE, name, keys, "", 0);
        audit.add(record(action, result, outcomeOf(status)), respond);
    }

    private static String outcomeOf(Status status) {
        return status.isOk() || status.getDescription() == null
                ? status.getCode().name()
                : status.getCode() + ": " + status.getDescription();
    }

    private AuditRecord record(Message request, @Nullable Object result, String outcome) {
        return record(AuditedActions.of(name, request, result), result, outcome);
    }

    private AuditRecord record(AuditRecord.Action action, @Nullable Object result, String outcome) {
        return new AuditRecord(
                System.currentTimeMillis(),
                client(),
                action,
                outcome,
                AuditedActions.revisionOf(result),
                AuditedActions.wrote(result));
    }

    private AuditRecord.Client client() {
        // This member may have learned of a new token only during the call.
        String known = user.isEmpty() ? access.nameOf(credentials) : user;
        SocketAddress address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return origin == null
                ? AuditInterceptor.client(
                        known, call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION), address, "grpc")
                : AuditInterceptor.client(
                        known, origin.session(), address, origin.console() ? AuditRecord.Client.CONSOLE : "gateway");
    }
}
