package dev.cairn.rpc;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.cairn.admin.diagnosis.ClientTable;
import dev.cairn.auth.AuthInfo;
import dev.cairn.auth.Operation;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.Grant;
import dev.cairn.member.request.Completion;
import dev.cairn.memory.WatcherAdmission;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.telemetry.metrics.Counter;
import dev.cairn.telemetry.metrics.Family;
import dev.cairn.telemetry.metrics.ServerMetrics;
import dev.cairn.watch.EncodedResponse;
import dev.cairn.watch.WatchHub;
import dev.cairn.watch.WatchOutput;
import dev.cairn.watch.WatchStream;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * {@code etcdserverpb.Watch}: connects each client's stream with the watch hub. A stream is confined to the event loop
 * of its connection: requests, readiness events and the hub's tasks run there, one at a time.
 *
 * <p>A watcher whose user may no longer read its range is cancelled. If the login itself is gone, the whole stream
 * ends, because its token cannot be replaced. No event that is written after such a change is sent.
 */
public final class WatchService {
    private static final String AUDIT_BLOCKED = "rpc error: code = Unavailable desc = " + EtcdError.AUDIT_BLOCKED_TEXT;

    /** The cancel reason of a watcher for which the memory plan has no room. */
    public static final String NO_ROOM =
            "rpc error: code = ResourceExhausted desc = too many watchers for the memory of this member";

    private final WatchHub hub;
    private final Access access;
    private final ServerMetrics metrics;
    private final Family<Counter> failures;

    /** @param failures counts failed streams by direction and kind */
    public WatchService(WatchHub hub, Access access, ServerMetrics metrics, Family<Counter> failures) {
        this.hub = hub;
        this.access = access;
        this.metrics = metrics;
        this.failures = failures;
    }

    /** Creates the service definition. Responses bypass the generated classes, because they are already encoded. */
    public ServerServiceDefinition bind() {
        MethodDescriptor<WatchRequest, EncodedResponse> watch = WatchGrpc.getWatchMethod().toBuilder(
                        ProtoUtils.marshaller(WatchRequest.getDefaultInstance()), Encodings.WATCH_RESPONSES)
                .build();
        return ServerServiceDefinition.builder(ServiceDefinitions.describe(WatchGrpc.getServiceDescriptor(), watch))
                .addMethod(watch, (call, metadata) -> {
                    boolean dropsReasons = ClientMetadata.isOfGoClient(metadata);
                    ServerCalls.BidiStreamingMethod<WatchRequest, EncodedResponse> method = observer -> new WatchCall(
                            (ServerCallStreamObserver<EncodedResponse>) observer, Caller.current(), dropsReasons);
                    return ServerCalls.asyncBidiStreamingCall(method).startCall(call, metadata);
                })
                .build();
    }

    /** One client's stream. Confined to the executor of its call. */
    private final class WatchCall implements StreamObserver<WatchRequest>, WatchOutput {
        private final ServerCallStreamObserver<EncodedResponse> call;
        private final Caller caller;
        private final boolean dropsReasons;
        private final @Nullable CallAudit audit = AuditInterceptor.WATCHES.get();
        private final WatchStream stream;
        private final Grant grant;
        private final WatcherAdmission.Share held;
        private final ClientTable.@Nullable Client client = ClientMeter.ofCurrentStream();
        private int countedWatchers;
        private boolean requested;
        private boolean ended;

        WatchCall(ServerCallStreamObserver<EncodedResponse> call, Caller caller, boolean dropsReasons) {
            this.dropsReasons = dropsReasons;
            this.call = call;
            this.caller = caller;
            call.disableAutoRequest();
            held = hub.admission().newShare(caller.connection());
            stream = hub.open(this);
            grant = access.follow(caller.credentials(), this::review);
            call.setOnCloseHandler(grant::close);
            call.setOnReadyHandler(this::ready);
            call.setOnCancelHandler(this::release);
            takeNext();
        }

        @Override
        public void onNext(WatchRequest request) {
            if (!request.hasCreateRequest()) {
                // Watchers outlive the token that created them, so their client can always cancel them or get progress.
                serve(request);
                return;
            }
            // The permissions of each creation are checked separately. The next request is read after this one has been
            // handled.
            access.check(Operation.WATCH, request, caller.credentials(), new Completion<>() {
                @Override
                public void complete(AuthInfo who) {
                    if (audit == null) {
                        serve(request);
                    } else {
                        // The stream stays open, because its other watches depend on it.
                        audit.watchPermitted(request, () -> serve(request), () -> refuse(request, AUDIT_BLOCKED));
                    }
                }

                @Override
                public void fail(EtcdError error) {
                    countOutcome(request, error.status());
                    if (audit == null) {
                        refuse(request, reasonOf(error));
                    } else {
                        audit.watchRefused(request, error.status(), () -> refuse(request, reasonOf(error)));
                    }
                }
            });
        }

        private void review(Grant.Review review) {
            if (ended || stream.watcherCount() == 0) {
                return;
            }
            if (review.lacksLogin()) {
                interrupt(EtcdError.LOGIN_ENDED_TEXT);
            } else if (dropsReasons && !stream.hasPermitted(review::mayWatch)) {
                // etcd's Go client shows the reason only if a watcher is refused at its creation. So let it try again.
                interrupt(EtcdError.PERMISSION_DENIED.message());
            } else {
                stream.revoke(review::mayWatch, reasonOf(EtcdError.PERMISSION_DENIED));
                held.shrinkTo(stream.watcherBytes());
                takeNext();
            }
        }

        private void interrupt(String reason) {
            release();
            Calls.refuse(call, Status.UNAVAILABLE.withDescription(reason).asRuntimeException());
        }

        @Override
        public boolean permits(KeyRange range) {
            return !grant.isReviewDue() || grant.review().mayWatch(range);
        }

        private void serve(WatchRequest request) {
            // A review may have run since the request was checked, while it waited for the audit.
            EtcdError lost = request.hasCreateRequest() ? grant.review().refusal(Operation.WATCH, request) : null;
            if (lost != null) {
                countOutcome(request, lost.status());
                refuse(request, reasonOf(lost));
                return;
            }
            if (request.hasCreateRequest() && !held.tryTake(stream.bytesToCreate(request.getCreateRequest()))) {
                countOutcome(request, Status.RESOURCE_EXHAUSTED.withDescription(NO_ROOM));
                refuse(request, NO_ROOM);
                return;
            }
            requested = false;
            if (client != null && request.hasCreateRequest()) {
                client.watchesFrom(request.getCreateRequest().getStartRevision());
                countOutcome(request, Status.OK);
            }
            stream.onRequest(request);
            held.shrinkTo(stream.watcherBytes());
            takeNext();
        }

        private void countOutcome(WatchRequest request, Status status) {
            // The Java client probes members with a watch of an empty range, and expects the refusal.
            WatchCreateRequest watch = request.getCreateRequest();
            if (client != null
                    && (status.isOk()
                            || !KeyRange.of(watch.getKey(), watch.getRangeEnd()).isEmpty())) {
                client.ended(WatchGrpc.getWatchMethod(), status);
            }
        }

        private void refuse(WatchRequest request, String reason) {
            requested = false;
            stream.refuse(request.getCreateRequest(), reason);
            takeNext();
        }

        /** The cancel reason of a refused watcher, in the format of etcd's gRPC library. */
        private static String reasonOf(EtcdError error) {
            EtcdError reported = switch (error) {
                case INVALID_AUTH_TOKEN, AUTH_OLD_REVISION, USER_EMPTY -> error;
                default -> EtcdError.PERMISSION_DENIED;
            };
            String code = switch (reported) {
                case INVALID_AUTH_TOKEN -> "Unauthenticated";
                case PERMISSION_DENIED -> "PermissionDenied";
                default -> "InvalidArgument";
            };
            return "rpc error: code = " + code + " desc = " + reported.message();
        }

        @Override
        public void onError(Throwable cause) {
            release();
        }

        @Override
        public void onCompleted() {
            // A client that sends no more requests still receives events. The stream ends when the client cancels it.
        }

        @Override
        public boolean isReady() {
            return !ended && call.isReady();
        }

        @Override
        public void send(EncodedResponse response) {
            if (!ended && !call.isCancelled()) {
                if (response.events() > 0) {
                    FailPoint.BEFORE_SEND_WATCH_RESPONSE.hit();
                }
                long begun = System.nanoTime();
                call.onNext(response);
                sent(response.events(), System.nanoTime() - begun);
            }
        }

        /** etcd measures the turns of a loop that it runs for each stream. Here each response counts as one turn. */
        private void sent(int events, long nanos) {
            if (events == 0) {
                // Each start and end of a watcher has such a response.
                countWatchers();
                metrics.watchSendLoopControlStreamDurationSeconds.observeNanos(nanos);
            } else {
                metrics.watchSendLoopWatchStreamDurationSeconds.observeNanos(nanos);
                metrics.watchSendLoopWatchStreamDurationPerEventSeconds.observeNanos(nanos / events);
            }
        }

        @Override
        public void execute(Runnable task) {
            caller.eventLoop().execute(() -> {
                task.run();
                takeNext();
            });
        }

        @Override
        public void fail(Failure failure) {
            if (ended || call.isCancelled()) {
                return;
            }
            ended = true;
            held.shrinkTo(0);
            failures.with("send", "watch").increment();
            call.onError(
                    switch (failure) {
                        case STOPPED -> EtcdError.STOPPED.asException();
                        case TOO_MANY_REQUESTS -> EtcdError.TOO_MANY_REQUESTS.asException();
                        // Clients resume their watches after this code.
                        case INTERNAL ->
                            Status.UNAVAILABLE
                                    .withDescription("the member failed to send events; its log has the cause")
                                    .asRuntimeException();
                        case RESPONSE_TOO_LARGE ->
                            Status.RESOURCE_EXHAUSTED
                                    .withDescription("the events of one revision exceed the maximum message size;"
                                            + " set fragment in the watch's create request")
                                    .asRuntimeException();
                    });
        }

        private void ready() {
            stream.onReady();
            takeNext();
        }

        private void takeNext() {
            if (!requested && !ended && stream.acceptsRequests()) {
                requested = true;
                call.request(1);
            }
        }

        private void release() {
            ended = true;
            grant.close();
            stream.close();
            held.shrinkTo(0);
            countWatchers();
        }

        private void countWatchers() {
            if (client != null) {
                client.addWatchers(stream.watcherCount() - countedWatchers);
                countedWatchers = stream.watcherCount();
            }
        }
    }

    /** The response that this service sends as the message, if it has no events; otherwise null. */
    public static @Nullable WatchResponse notice(Object message) {
        if (!(message instanceof EncodedResponse encoded) || encoded.events() > 0) {
            return null;
        }
        try {
            return WatchResponse.parseFrom(encoded.toByteString());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot decode an encoded watch response", e);
        }
    }
}
