package dev.cairn.rpc;

import com.google.protobuf.Message;
import dev.cairn.auth.Operation;
import dev.cairn.member.access.Access;
import dev.cairn.member.membership.Reconfiguration;
import dev.cairn.member.request.Completion;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.cairnpb.AdminGrpc;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.ArrayDeque;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks permissions before the methods of etcd's services that the table of {@link Operation} marks as checked on
 * arrival: the service receives a request only if it is permitted. New methods are covered automatically, and a method
 * without a row in the table cannot be served. Methods whose permissions depend on the keys in the request check them
 * themselves, after they have waited for their turn; they are left unchanged here.
 *
 * <p>Every method that streams its responses is also checked again after each change of users or roles, and is cut off
 * if its request would be refused then.
 */
public final class AuthGuard {
    /** The package whose methods the table lists. */
    private static final String LISTED = KVGrpc.SERVICE_NAME.substring(0, KVGrpc.SERVICE_NAME.lastIndexOf('.') + 1);

    /** Streams of many requests. They end a single watcher, and check each renewal, by themselves. */
    private static final Set<Operation> SELF_REVIEWING = Set.of(Operation.WATCH, Operation.LEASE_KEEP_ALIVE);

    private AuthGuard() {}

    /**
     * Adds the permission checks to a service.
     *
     * @throws IllegalStateException when a method of the service has no row in the table
     */
    public static ServerServiceDefinition of(ServerServiceDefinition service, Access access) {
        ServerServiceDefinition.Builder guarded = ServerServiceDefinition.builder(service.getServiceDescriptor());
        for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
            guarded.addMethod(guarded(method, access));
        }
        return guarded.build();
    }

    private static <Q, R> ServerMethodDefinition<Q, R> guarded(ServerMethodDefinition<Q, R> method, Access access) {
        MethodDescriptor<Q, R> descriptor = method.getMethodDescriptor();
        Operation operation = Operation.ofRpc(descriptor.getFullMethodName());
        if (operation == null
                && (descriptor.getFullMethodName().startsWith(LISTED)
                        || AdminGrpc.SERVICE_NAME.equals(descriptor.getServiceName()))) {
            throw new IllegalStateException("no permission is defined for " + descriptor.getFullMethodName());
        }
        if (operation == null) {
            return method;
        }
        ServerCallHandler<Q, R> handler =
                descriptor.getType().serverSendsOneMessage() || SELF_REVIEWING.contains(operation)
                        ? method.getServerCallHandler()
                        : ReviewedStream.around(method.getServerCallHandler(), access, operation);
        if (!operation.isCheckedOnArrival()) {
            return method.withServerCallHandler(handler);
        }
        return method.withServerCallHandler(
                (call, metadata) -> new Checked<>(access, operation, call, handler.startCall(call, metadata)));
    }

    /** The error that etcd reports before it checks permissions; null for nearly all requests. */
    private static @Nullable EtcdError errorBeforeCheck(Message request) {
        return request instanceof MemberAddRequest add && !Reconfiguration.isUsable(add.getPeerURLsList())
                ? EtcdError.MEMBER_BAD_URLS
                : null;
    }

    /**
     * Forwards events to the service, each request only after it is permitted. Confined to the call's executor, which
     * is also the event loop on which a delayed decision arrives. Events after a request that is being checked are
     * queued; the transport delivers no more messages than were requested.
     */
    private static final class Checked<Q> extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {
        private final Access access;
        private final Operation operation;
        private final ServerCall<Q, ?> call;
        private final Caller caller = Caller.current();
        private final Context context = Context.current();
        private final ArrayDeque<Runnable> queued = new ArrayDeque<>();
        private boolean checking;
        private boolean ended;

        Checked(Access access, Operation operation, ServerCall<Q, ?> call, ServerCall.Listener<Q> service) {
            super(service);
            this.access = access;
            this.operation = operation;
            this.call = call;
        }

        @Override
        public void onMessage(Q request) {
            whenFree(() -> {
                EtcdError fault = errorBeforeCheck((Message) request);
                if (fault != null) {
                    refuse(fault);
                    return;
                }
                checking = true;
                access.check(
                        operation,
                        (Message) request,
                        caller.credentials(),
                        Completion.of(who -> deliver(request), this::refuse, call::isCancelled));
            });
        }

        private void deliver(Q request) {
            checking = false;
            if (!ended) {
                context.run(() -> {
                    super.onMessage(request);
                    release();
                });
            }
        }

        private void refuse(EtcdError error) {
            checking = false;
            if (ended) {
                return;
            }
            ended = true;
            queued.clear();
            call.close(error.status(), new Metadata());
        }

        @Override
        public void onHalfClose() {
            whenFree(super::onHalfClose);
        }

        @Override
        public void onCancel() {
            ended = true;
            queued.clear();
            super.onCancel();
        }

        private void whenFree(Runnable event) {
            if (checking) {
                queued.add(event);
            } else if (!ended) {
                event.run();
            }
        }

        private void release() {
            while (!checking && !ended && !queued.isEmpty()) {
                queued.remove().run();
            }
        }
    }
}
