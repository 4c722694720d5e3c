package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.admin.audit.AuditLog;
import dev.cairn.admin.audit.AuditRecord;
import dev.cairn.auth.AuthInfo;
import dev.cairn.config.AuditSettings;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.CallerIdentity;
import dev.cairn.member.api.Completion;
import dev.cairn.member.api.Revocation;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.transport.gateway.HttpOrigin;
import io.grpc.Context;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Records one call with its outcome, and holds its response back until then. A stream of responses is also recorded
 * before it begins, and so is each watch. Its listener is confined to the event loop; any thread may end the call.
 */
final class AuditedCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    private static final String REQUESTED = "REQUESTED";
    private static final Status BLOCKED = Status.UNAVAILABLE.withDescription(EtcdError.AUDIT_BLOCKED_TEXT);

    private final CallerIdentity credentials = Caller.current().credentials();
    private final AuditLog audit;
    private final Access access;
    private final @Nullable HttpOrigin origin;
    private final String name;
    private final boolean unary;

    /** Set until the call is recorded, by its end or its cancellation. */
    private final AtomicReference<@Nullable Message> pending = new AtomicReference<>();

    private String user = "";
    private @Nullable R response;
    private volatile @Nullable Revocation revocation;

    /** Whether the record of an inner write says all that there is to say about the call's success. */
    private volatile boolean described;

    AuditedCall(ServerCall<Q, R> call, String name, @Nullable HttpOrigin origin, AuditLog audit, Access access) {
        super(call);
        this.name = name;
        this.origin = origin;
        this.audit = audit;
        this.access = access;
        this.unary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
    }

    /** The listener of a call with one request. Services begin such a call when the client has closed its side. */
    ServerCall.Listener<Q> around(ServerCall.Listener<Q> service) {
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
            private boolean over;

            @Override
            public void onMessage(Q request) {
                over = over || !admit((Message) request);
                if (!over) {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                Message request = pending.get();
                if (unary || request == null) {
                    begin();
                } else {
                    announce(request, Context.current().wrap(this::begin));
                }
            }

            private void begin() {
                if (!over) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                over = true;
                // A write may still be applied.
                end(null, Status.CANCELLED, () -> {});
                super.onCancel();
            }

            @Override
            public void onComplete() {
                over = true;
                super.onComplete();
            }
        };
    }

    /** Returns false after it has refused the call. */
    private boolean admit(Message request) {
        // The call may end the user's token.
        user = access.nameOf(credentials);
        pending.set(request);
        if (isBlocked(request)) {
            close(BLOCKED, new Metadata());
            return false;
        }
        return true;
    }

    private boolean isBlocked(Message request) {
        return audit.isBlocked() && audit.blocks(client(), AuditedActions.of(name, request, null));
    }

    /** Records that a stream begins, unless its caller lacks a login and is about to be refused. */
    private void announce(Message request, Runnable begin) {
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
                        this::isCancelled));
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

    /** The call has ended a lease. If it was cancelled before, its record has no keys, so it gets another. */
    void revoked(Revocation ended) {
        revocation = ended;
        if (pending.get() == null) {
            audit.add(AuditRecord.of(ended, client(), name));
        }
    }

    /** Records the keys that an inner call of this one has written, or may have. Then responds. */
    void wrote(Message request, @Nullable Object result, Status status, Runnable respond) {
        List<AuditRecord.Keys> keys = AuditedActions.of(name, request, result).keys().stream()
                .filter(each -> !each.operation().equals("get"))
                .toList();
        if (keys.isEmpty() || Outcomes.isRefusal(status)) {
            respond.run();
            return;
        }
        // The others wait for their turn after they have written.
        described = !name.equals("Lock") && !name.equals("Campaign");
        var action = new AuditRecord.Action(AuditSettings.Kind.WRITE, name, keys, "", 0);
        audit.add(record(action, result, outcomeOf(status)), respond);
    }

    @Override
    public void sendMessage(R message) {
        if (unary) {
            response = message;
        } else {
            super.sendMessage(message);
        }
    }

    @Override
    public void close(Status status, Metadata trailers) {
        R last = response;
        // Work that is still queued may keep this call after its end, but must not keep the response.
        response = null;
        end(last, status, () -> {
            if (last != null) {
                super.sendMessage(last);
            }
            super.close(status, trailers);
        });
    }

    private void end(@Nullable R result, Status status, Runnable respond) {
        Message request = pending.getAndSet(null);
        Revocation ended = revocation;
        if (request == null || (described && status.isOk())) {
            respond.run();
        } else if (ended != null) {
            audit.add(AuditRecord.of(ended, client(), name), respond);
        } else {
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
        SocketAddress address = getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return origin == null
                ? AuditInterceptor.client(known, getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION), address, "grpc")
                : AuditInterceptor.client(
                        known, origin.session(), address, origin.console() ? AuditRecord.Client.CONSOLE : "gateway");
    }
}
