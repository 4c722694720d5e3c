package dev.cairn.rpc.concurrency;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.auth.AuthStore;
import dev.cairn.auth.RequestAuthorizer;
import dev.cairn.auth.UserTokens;
import dev.cairn.loops.DelayedTasks;
import dev.cairn.loops.NanoClock;
import dev.cairn.member.access.Access;
import dev.cairn.member.access.TokenProviders;
import dev.cairn.member.loop.StatusBoard;
import dev.cairn.member.request.NoLeaseKeys;
import dev.cairn.mvcc.MemoryTables;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrantResponse;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveRequest;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.rpc.Caller;
import dev.cairn.rpc.RecordedCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests inner calls. The test plays the services and runs the tasks of the event loop. */
@SuppressWarnings("NullAway.Init") // The calls are created before each test.
class LocalCallsTest {
    private static final Context.Key<String> WHO = Context.key("who");

    private final ArrayDeque<Runnable> loop = new ArrayDeque<>();
    private final List<String> events = new ArrayList<>();
    private final DelayedTasks renewals = new DelayedTasks(NanoClock.SYSTEM, LocalCalls.RENEWAL_INTERVAL);
    private final Leases leases = new Leases();
    private final Watches watches = new Watches();
    private MemberCalls calls;

    private final class Leases extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> call) {
            events.add("grant for " + WHO.get());
            if (request.getID() == 0) {
                call.onError(EtcdError.NO_SPACE.asException());
            } else {
                call.onNext(
                        LeaseGrantResponse.newBuilder().setID(request.getID()).build());
                call.onCompleted();
            }
        }

        @Override
        public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(StreamObserver<LeaseKeepAliveResponse> call) {
            return new StreamObserver<>() {
                @Override
                public void onNext(LeaseKeepAliveRequest request) {
                    events.add("renewal of " + request.getID());
                    call.onNext(LeaseKeepAliveResponse.getDefaultInstance());
                }

                @Override
                public void onError(Throwable cause) {
                    events.add("renewal over");
                }

                @Override
                public void onCompleted() {
                    events.add("renewal complete");
                }
            };
        }
    }

    private final class Watches extends WatchGrpc.WatchImplBase {
        private @Nullable ServerCallStreamObserver<WatchResponse> call;

        @Override
        public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
            ServerCallStreamObserver<WatchResponse> opened = (ServerCallStreamObserver<WatchResponse>) observer;
            call = opened;
            opened.setOnReadyHandler(() -> events.add("ready for " + WHO.get()));
            opened.setOnCancelHandler(() -> events.add("cancelled"));
            return new StreamObserver<>() {
                @Override
                public void onNext(WatchRequest request) {
                    events.add("watch");
                }

                @Override
                public void onError(Throwable cause) {
                    events.add("error");
                }

                @Override
                public void onCompleted() {
                    events.add("complete");
                }
            };
        }

        ServerCallStreamObserver<WatchResponse> call() {
            return Objects.requireNonNull(call);
        }
    }

    @BeforeEach
    void begin() {
        begin(watches.bindService());
    }

    /** Creates the inner calls of an outer call, whose context contains the caller and is cancelled afterwards. */
    private void begin(ServerServiceDefinition watch) {
        Access access = new Access(
                new AuthStore(new MemoryTables(), UserTokens.STATELESS),
                TokenProviders.none(),
                new RequestAuthorizer(new NoLeaseKeys()),
                new StatusBoard(1, () -> 0, NanoClock.SYSTEM),
                read -> read.complete(0L),
                (executor, then) -> then.complete(true),
                false);
        LocalCalls.Services services = new LocalCalls.Services(List.of(leases.bindService(), watch), access, renewals);
        Context.CancellableContext outer =
                Context.current().withValue(WHO, "somebody").withCancellation();
        outer.run(() -> {
            var ignored = new Caller.Interceptor()
                    .interceptCall(
                            new RecordedCall<>(LeaseGrpc.getLeaseGrantMethod(), loop::add),
                            new Metadata(),
                            (call, metadata) -> {
                                calls = services.ofCurrentCaller();
                                return new ServerCall.Listener<LeaseGrantRequest>() {};
                            });
        });
        outer.cancel(null);
    }

    private void runTasks() {
        for (Runnable task = loop.poll(); task != null; task = loop.poll()) {
            task.run();
        }
    }

    @Test
    void shouldCompleteOnTheEventLoopInTheCallersContext() {
        grant(7);
        assertThat(events).as("no answer inside the call").isEmpty();
        runTasks();
        assertThat(events).containsExactly("grant for somebody", "granted 7 to somebody");
    }

    @Test
    void shouldFailWithTheStatusOfTheService() {
        grant(0);
        runTasks();
        assertThat(events).endsWith("RESOURCE_EXHAUSTED etcdserver: mvcc: database space exceeded");
    }

    private void grant(long id) {
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setID(id).build();
        calls.call(LeaseGrpc.getLeaseGrantMethod(), request, new InnerCallListener<LeaseGrantResponse>() {
            @Override
            public void complete(LeaseGrantResponse response) {
                events.add("granted " + response.getID() + " to " + WHO.get());
            }

            @Override
            public void fail(Status status) {
                events.add(status.getCode() + " " + status.getDescription());
            }
        });
    }

    @Test
    void shouldReceiveOneWatchResponseAtATime() {
        MemberCalls.Watch watch = watch();
        runTasks();
        assertThat(events).isEmpty();
        watch.next();
        runTasks();
        assertThat(events).containsExactly("watch");
        assertThat(watches.call().isReady()).isTrue();
        watches.call().onNext(WatchResponse.newBuilder().setWatchId(3).build());
        assertThat(watches.call().isReady()).isFalse();
        runTasks();
        assertThat(events).endsWith("response 3");
        watch.next();
        runTasks();
        assertThat(watches.call().isReady()).isTrue();
        watch.cancel();
        watch.cancel();
        runTasks();
        assertThat(events).endsWith("response 3", "ready for somebody", "cancelled", "error");
    }

    @Test
    void shouldReceiveNothingAfterCancellation() {
        MemberCalls.Watch watch = watch();
        watch.next();
        runTasks();
        watches.call().onNext(WatchResponse.getDefaultInstance());
        watch.cancel();
        runTasks();
        assertThat(events).doesNotContain("response 0").endsWith("cancelled", "error");
        assertThat(watches.call().isCancelled()).isTrue();
    }

    @Test
    void shouldReportTheEndOfAWatch() {
        watch().next();
        runTasks();
        watches.call().onError(EtcdError.STOPPED.asException());
        runTasks();
        assertThat(events).endsWith("closed UNAVAILABLE");
    }

    /** A long response is read from the store when it is delivered, and the store may have given it up by then. */
    @Test
    void shouldEndAWatchWhoseResponseCannotBeRead() {
        MethodDescriptor<WatchRequest, InputStream> encoded = WatchGrpc.getWatchMethod().toBuilder(
                        WatchGrpc.getWatchMethod().getRequestMarshaller(), new AsItIs())
                .build();
        begin(ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
                .addMethod(encoded, (call, metadata) -> {
                    // This field is cut off after its length.
                    call.sendMessage(new ByteArrayInputStream(new byte[] {0x5a, 100}));
                    return new ServerCall.Listener<>() {
                        @Override
                        public void onCancel() {
                            events.add("cancelled");
                        }
                    };
                })
                .build());

        watch().next();
        runTasks();

        assertThat(events).containsExactly("closed UNAVAILABLE", "cancelled");
    }

    private static final class AsItIs implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public InputStream stream(InputStream value) {
            return value;
        }

        @Override
        public InputStream parse(InputStream stream) {
            return stream;
        }
    }

    private MemberCalls.Watch watch() {
        return calls.watch(WatchCreateRequest.getDefaultInstance(), new MemberCalls.WatchListener() {
            @Override
            public void onResponse(WatchResponse response) {
                events.add("response " + response.getWatchId());
            }

            @Override
            public void onClosed(Status status) {
                events.add("closed " + status.getCode());
            }
        });
    }

    @Test
    void shouldRenewUntilStopped() {
        Runnable stop = calls.keepAlive(5);
        for (int i = 1; i <= 3; i++) {
            assertThat(renewals.doWork(System.nanoTime() + LocalCalls.RENEWAL_INTERVAL.toNanos()))
                    .isEqualTo(1);
            runTasks();
            assertThat(events.stream().filter("renewal of 5"::equals)).hasSize(i);
            assertThat(renewals.size()).isEqualTo(1);
        }
        stop.run();
        assertThat(renewals.size()).isZero();
    }

    @Test
    void shouldNotRenewWhenStoppedWhileDue() {
        Runnable stop = calls.keepAlive(5);
        assertThat(renewals.doWork(System.nanoTime() + LocalCalls.RENEWAL_INTERVAL.toNanos()))
                .isEqualTo(1);
        stop.run();
        runTasks();
        assertThat(events).isEmpty();
        assertThat(renewals.size()).isZero();
    }
}
