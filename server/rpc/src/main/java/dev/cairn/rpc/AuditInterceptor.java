package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.crypto.PeerCertificate;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Credentials;
import dev.cairn.member.audit.AuditLog;
import dev.cairn.member.audit.AuditRecord;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.transport.gateway.HttpOrigin;
import dev.cairn.transport.net.ListenAddress;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.net.SocketAddress;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Records calls in the audit: unary ones with their outcome, streams when their request arrives. Renewals of leases are
 * not recorded. Runs inside {@link Caller.Interceptor}. Thread-safe.
 */
public final class AuditInterceptor implements ServerInterceptor {
    public static final String BLOCKED = "etcdserver: the audit cannot be written, and --audit-sync requires it";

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
        Audited<Q, R> audited = new Audited<>(call, origin);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                next.startCall(audited, metadata)) {
            private boolean refused;

            @Override
            public void onMessage(Q request) {
                refused = refused || !audited.admit((Message) request);
                if (!refused) {
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                if (!refused) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onCancel() {
                audited.cancelled();
                super.onCancel();
            }
        };
    }

    /** Holds the response of a unary call back until the call is recorded. */
    private final class Audited<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
        private final Credentials credentials = Caller.current().credentials();
        private final @Nullable HttpOrigin origin;
        private final String name;
        private final boolean unary;

        /** Set until the call is recorded, by its end or its cancellation. */
        private final AtomicReference<@Nullable Message> pending = new AtomicReference<>();

        private String user = "";
        private @Nullable R response;

        Audited(ServerCall<Q, R> call, @Nullable HttpOrigin origin) {
            super(call);
            this.origin = origin;
            this.name = String.valueOf(call.getMethodDescriptor().getBareMethodName());
            this.unary = call.getMethodDescriptor().getType() == MethodDescriptor.MethodType.UNARY;
        }

        /** Returns false after it has refused the call. */
        boolean admit(Message request) {
            if (request instanceof LeaseKeepAliveRequest
                    || (request instanceof WatchRequest watch && !watch.hasCreateRequest())) {
                return true;
            }
            // The call may end the user's token.
            user = access.nameOf(credentials);
            // A watch stream stays open, because its other watches depend on it.
            if (audit.isBlocked()
                    && !(request instanceof WatchRequest)
                    && audit.records(client(), AuditedActions.of(name, request, null))) {
                super.close(Status.UNAVAILABLE.withDescription(BLOCKED), new Metadata());
                return false;
            }
            if (unary) {
                pending.set(request);
            } else {
                audit.add(record(request, null, "REQUESTED"));
            }
            return true;
        }

        /** A write may still be applied. */
        void cancelled() {
            Message request = pending.getAndSet(null);
            if (request != null) {
                audit.add(record(request, null, Status.Code.CANCELLED.name()));
            }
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
            Runnable respond = () -> {
                if (response != null) {
                    super.sendMessage(response);
                }
                super.close(status, trailers);
            };
            Message request = pending.getAndSet(null);
            if (request == null) {
                respond.run();
            } else {
                audit.add(
                        record(
                                request,
                                response,
                                status.isOk() ? "OK" : status.getCode() + ": " + status.getDescription()),
                        respond);
            }
        }

        private AuditRecord record(Message request, @Nullable Object result, String outcome) {
            return new AuditRecord(
                    System.currentTimeMillis(),
                    client(),
                    AuditedActions.of(name, request, result),
                    outcome,
                    AuditedActions.revisionOf(result),
                    AuditedActions.wrote(result));
        }

        private AuditRecord.Client client() {
            // This member may have learned of a new token only during the call.
            String known = user.isEmpty() ? access.nameOf(credentials) : user;
            SocketAddress address = getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
            return origin == null
                    ? AuditInterceptor.client(
                            known, getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION), address, "grpc")
                    : AuditInterceptor.client(
                            known,
                            origin.session(),
                            address,
                            origin.console() ? AuditRecord.Client.CONSOLE : "gateway");
        }
    }
}
