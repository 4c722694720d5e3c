package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.PutResponse;
import dev.cairn.transport.calls.CallAttributes;
import dev.cairn.transport.calls.SentResponse;
import dev.cairn.transport.inprocess.ClientStream;
import dev.cairn.transport.inprocess.InProcessPort;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Applications call a service that continues on the event loop of the call, while the port closes. The events of a call
 * never overlap, and each call ends once. In half of the runs the service never responds.
 */
final class InProcessScenario {
    private static final List<String> CALLERS = List.of("a", "b");

    private final Schedule schedule;
    private final Queue<String> ended = new ConcurrentLinkedQueue<>();

    InProcessScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    void run() throws Exception {
        ExecutorService loop = schedule.newLoop("io");
        boolean responds = schedule.oneIn(2);
        ServerServiceDefinition service = ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
                .addMethod(KVGrpc.getPutMethod(), (call, headers) -> new Put(call, responds, loop))
                .build();
        InProcessPort port = new InProcessPort(List.of(service), new Untraced(), loop);
        for (String name : CALLERS) {
            schedule.start(
                    name,
                    () -> port.start(
                            KVGrpc.getPutMethod(), new Metadata(), PutRequest.getDefaultInstance(), new Ending(name)));
        }
        schedule.start("stop", port::close);
        schedule.awaitIdle();
        loop.shutdown();
        assertThat(ended).as("ended calls").containsExactlyInAnyOrderElementsOf(CALLERS);
    }

    private static final class Put extends ServerCall.Listener<PutRequest> {
        private final ServerCall<PutRequest, PutResponse> call;
        private final boolean responds;
        private final Executor elsewhere;
        private final AtomicBoolean busy = new AtomicBoolean();

        Put(ServerCall<PutRequest, PutResponse> call, boolean responds, Executor elsewhere) {
            this.call = call;
            this.responds = responds;
            this.elsewhere = elsewhere;
            call.request(1);
        }

        @Override
        public void onMessage(PutRequest request) {
            Executor lane = Objects.requireNonNull(call.getAttributes().get(CallAttributes.EVENT_LOOP));
            alone(() -> elsewhere.execute(() -> lane.execute(() -> alone(this::respond))));
        }

        private void respond() {
            if (responds) {
                call.sendMessage(PutResponse.getDefaultInstance());
                call.close(Status.OK, new Metadata());
            }
        }

        @Override
        public void onCancel() {
            alone(() -> {});
        }

        private void alone(Runnable event) {
            assertThat(busy.getAndSet(true)).as("another event runs").isFalse();
            event.run();
            busy.set(false);
        }
    }

    private final class Ending implements ClientStream.Listener<PutResponse> {
        private final String name;

        Ending(String name) {
            this.name = name;
        }

        @Override
        public void onResponse(SentResponse<PutResponse> response) {
            response.discard();
        }

        @Override
        public void onClose(Status status) {
            ended.add(name);
        }
    }

    static final class Untraced extends ServerStreamTracer.Factory {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new ServerStreamTracer() {};
        }
    }
}
