package dev.cairn.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.admin.diagnosis.ClientTable.Client;
import dev.cairn.admin.diagnosis.ClientTable.Kind;
import dev.cairn.admin.diagnosis.CostlyCall;
import dev.cairn.member.access.Access;
import dev.cairn.mvcc.KeyText;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.TxnOps;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.serving.WireMessage;
import dev.cairn.telemetry.logging.HumanBytes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Attributes calls to the rows of a {@link ClientTable}. It wraps streams itself; {@link CallMeter}, which wraps and
 * times the other calls anyway, counts those. Thread-safe.
 */
public final class ClientMeter {
    static final Metadata.Key<String> USER_AGENT = Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<Client> OF_STREAM = Context.key("dev.cairn.client");

    /** The others are refusals of what the client has asked for. etcd's "too many requests" is UNKNOWN. */
    private static final Set<Status.Code> SERVER_FAULTS = EnumSet.of(
            Status.Code.UNKNOWN,
            Status.Code.DEADLINE_EXCEEDED,
            Status.Code.RESOURCE_EXHAUSTED,
            Status.Code.INTERNAL,
            Status.Code.UNAVAILABLE,
            Status.Code.DATA_LOSS);

    /** etcd gives these the code UNKNOWN. */
    private static final Set<String> CLIENT_MISTAKES =
            Set.of(EtcdError.NO_PASSWORD_USER.message(), EtcdError.PASSWORD_TOO_LONG.message());

    /** The key that {@code etcdctl endpoint health} reads. It takes a refusal for a sign of health. */
    private static final ByteString HEALTH_KEY = ByteString.copyFromUtf8("health");

    /** The services whose calls wait until their clients end them. */
    private static final Set<String> WAITING =
            Set.of(WatchGrpc.SERVICE_NAME, LockGrpc.SERVICE_NAME, ElectionGrpc.SERVICE_NAME);

    private static final int NAME_CHARS_MAX = 80;
    private static final long PATIENCE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(200);
    private static final Status GAVE_UP = Status.DEADLINE_EXCEEDED.withDescription("the client gave up waiting");

    private final ClientTable table;
    private final Access access;
    private final LongSupplier compactedRevision;

    public ClientMeter(ClientTable table, Access access, LongSupplier compactedRevision) {
        this.compactedRevision = compactedRevision;
        this.table = table;
        this.access = access;
    }

    /** The row of the stream that the current thread is processing; null for a call of the member itself. */
    static @Nullable Client ofCurrentStream() {
        return OF_STREAM.get();
    }

    Client ofUnaryCall(Metadata metadata) {
        Caller caller = Caller.current();
        return named(table.of(caller.connection(), caller.credentials().token()), caller, metadata);
    }

    private Client named(Client client, Caller caller, Metadata metadata) {
        if (client.lacksUserAgent()) {
            client.setUserAgent(Objects.requireNonNullElse(metadata.get(USER_AGENT), ""));
        }
        if (client.lacksUser()) {
            client.setUser(access.nameOf(caller.credentials()));
        }
        return client;
    }

    static Kind kindOf(Object request) {
        return switch (request) {
            case PutRequest _, DeleteRangeRequest _ -> Kind.WRITE;
            case RangeRequest _ -> Kind.READ;
            case TxnRequest txn -> TxnOps.isReadOnly(txn) ? Kind.READ : Kind.WRITE;
            default -> Kind.OTHER;
        };
    }

    /** Whether the method's requests are reads or writes. */
    private static boolean accessesKeys(MethodDescriptor<?, ?> method) {
        return KVGrpc.SERVICE_NAME.equals(method.getServiceName());
    }

    /** Messages remember their size, and are encoded anyway. */
    static long bytesOf(@Nullable Object message) {
        return switch (message) {
            case dev.cairn.watch.EncodedResponse events -> events.size();
            case MessageLite generated -> generated.getSerializedSize();
            case WireMessage encoded -> encoded.size();
            case null, default -> 0;
        };
    }

    /** Counts the request of a unary call. */
    static void received(Client client, Kind kind, Object request) {
        long bytes = bytesOf(request);
        client.received(kind, bytes);
        if (kind == Kind.WRITE && bytes >= CostlyCall.LARGE_BYTES) {
            String key = request instanceof PutRequest put ? " to " + KeyText.describe(put.getKey()) : "";
            client.made(CostlyCall.LARGE_WRITE, HumanBytes.text(bytes) + key);
        } else if (request instanceof LeaseGrantRequest) {
            client.askedForLease();
        } else if (request instanceof AuthenticateRequest login) {
            String name = login.getName();
            client.made(CostlyCall.LOGIN, "user " + name.substring(0, Math.min(name.length(), NAME_CHARS_MAX)));
        }
    }

    /** Counts the response of a unary call. */
    static void answered(Client client, @Nullable Object request, Object response) {
        long bytes = bytesOf(response);
        client.sent(bytes);
        if (bytes >= CostlyCall.LARGE_BYTES
                && request instanceof RangeRequest range
                && range.getLimit() == 0
                && !range.getRangeEnd().isEmpty()) {
            client.made(CostlyCall.LARGE_READ, HumanBytes.text(bytes) + " at " + KeyText.describe(range.getKey()));
        }
    }

    void finished(FinishedCall call, boolean isSlow) {
        Client client = call.client();
        if (isServerFault(call.status()) && accessesKeys(call.method())) {
            client.failed();
        }
        ended(client, call.method(), call.request(), call.status(), call.nanos());
        if (call.kind() != Kind.OTHER && call.status().isOk()) {
            client.served(call.kind(), call.nanos());
        }
        if (call.kind() != Kind.OTHER && isSlow) {
            client.wasSlow();
        }
    }

    /** Counts the end of a unary call for the diagnosis. Calls of operators, which may take long, do not count. */
    private void ended(
            Client client, MethodDescriptor<?, ?> method, @Nullable Object request, Status status, long nanos) {
        if (status.isOk()
                || !(request instanceof RangeRequest range && range.getKey().equals(HEALTH_KEY))) {
            countOutcome(client, method, status);
        }
        boolean keys = accessesKeys(method);
        if (!keys && !isLeaseOrLogin(method)) {
            return;
        }
        if (!status.isOk()) {
            if (isServerFault(status)) {
                table.failed(status);
            } else {
                table.rejected(status);
            }
        } else if (!keys) {
            table.servedOther(nanos);
        }
    }

    /** The client has given up. That is its own mistake if it has hardly waited. */
    void cancelled(Client client, MethodDescriptor<?, ?> method, long nanos) {
        if (nanos >= PATIENCE_NANOS_MIN) {
            ended(client, method, null, GAVE_UP, nanos);
        }
    }

    /** The current call has ended before its request arrived. The transport does that to one that is too long. */
    static void aborted(Client client, MethodDescriptor<?, ?> method) {
        Status status = Contexts.statusFromCancelled(Context.current());
        if (status != null && status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
            countOutcome(client, method, status);
        }
    }

    /** Failures in the management of users and members do not count, because tools repeat such calls by design. */
    private static void countOutcome(Client client, MethodDescriptor<?, ?> method, Status status) {
        if (status.isOk()
                || accessesKeys(method)
                || isLeaseOrLogin(method)
                || (WAITING.contains(String.valueOf(method.getServiceName()))
                        && status.getCode() != Status.Code.DEADLINE_EXCEEDED)) {
            client.ended(method, status);
        }
    }

    private void countIfCompacted(Client client, WatchCreateRequest watch) {
        if (watch.getStartRevision() > 0 && watch.getStartRevision() < compactedRevision.getAsLong()) {
            client.watchesCompacted(watch.getKey(), watch.getStartRevision());
        }
    }

    private static boolean isLeaseOrLogin(MethodDescriptor<?, ?> method) {
        return LeaseGrpc.SERVICE_NAME.equals(method.getServiceName())
                || AuthGrpc.getAuthenticateMethod().getFullMethodName().equals(method.getFullMethodName());
    }

    static boolean isServerFault(Status status) {
        return SERVER_FAULTS.contains(status.getCode())
                && !Outcomes.exceedsQuota(status)
                && !CLIENT_MISTAKES.contains(Objects.requireNonNullElse(status.getDescription(), ""));
    }

    <Q, R> ServerCall.Listener<Q> startStream(ServerCall<Q, R> call, Metadata metadata, ServerCallHandler<Q, R> next) {
        Caller caller = Caller.current();
        Client client =
                named(table.open(caller.connection(), caller.credentials().token()), caller, metadata);
        // Every transport cancels the context of a call that ends.
        Context.current().addListener(ended -> client.closeStream(), Runnable::run);
        MethodDescriptor<Q, R> method = call.getMethodDescriptor();
        // The service counts the outcomes of watchers, because their responses are already encoded here.
        boolean isWatch = WatchGrpc.SERVICE_NAME.equals(method.getServiceName());
        var counted = new ForwardingServerCall.SimpleForwardingServerCall<Q, R>(call) {
            @Override
            public void sendMessage(R message) {
                client.sent(bytesOf(message));
                if (!isWatch) {
                    boolean expired = message instanceof LeaseKeepAliveResponse renewal && renewal.getTTL() <= 0;
                    client.ended(method, expired ? EtcdError.LEASE_NOT_FOUND.status() : Status.OK);
                }
                super.sendMessage(message);
            }

            @Override
            public void close(Status status, Metadata trailers) {
                if (!status.isOk() && !isCancelled()) {
                    countOutcome(client, method, status);
                }
                super.close(status, trailers);
            }
        };
        ServerCall.Listener<Q> service;
        Context inner = Context.current().withValue(OF_STREAM, client);
        Context outer = inner.attach();
        try {
            service = next.startCall(counted, metadata);
        } finally {
            inner.detach(outer);
        }
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
            @Override
            public void onMessage(Q message) {
                client.received(kindOf(message), bytesOf(message));
                if (message instanceof WatchRequest watch) {
                    countIfCompacted(client, watch.getCreateRequest());
                }
                super.onMessage(message);
            }
        };
    }
}
