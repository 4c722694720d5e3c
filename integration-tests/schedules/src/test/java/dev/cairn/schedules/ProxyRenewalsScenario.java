package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import dev.cairn.proxy.rpc.ProxiedCaller;
import dev.cairn.proxy.rpc.Renewals;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Clients on two event loops renew leases through a proxy that has room for one call to a member, and withdraw some of
 * their requests. Each of the others is answered once.
 */
final class ProxyRenewalsScenario {
    private static final int REQUESTS = 5;
    private static final int LEASES = 3;

    private final Schedule schedule;
    private final ExecutorService memberLoop;
    private final AtomicInteger inFlight = new AtomicInteger();

    ProxyRenewalsScenario(Schedule schedule) {
        this.schedule = schedule;
        this.memberLoop = schedule.newLoop("member");
    }

    void run() {
        Renewals renewals = new Renewals(new Member(), 1);
        List<ExecutorService> clients = List.of(schedule.newLoop("client-0"), schedule.newLoop("client-1"));
        List<Request> kept = new ArrayList<>();
        for (int i = 0; i < REQUESTS; i++) {
            Request request = new Request();
            long lease = schedule.below(LEASES);
            ExecutorService client = clients.get(schedule.below(clients.size()));
            if (schedule.oneIn(4)) {
                client.execute(() ->
                        renewals.renew(ProxiedCaller.NOBODY, lease, request).run());
            } else {
                kept.add(request);
                client.execute(() -> renewals.renew(ProxiedCaller.NOBODY, lease, request));
            }
        }
        schedule.awaitIdle();
        assertThat(kept).as("requests with one outcome").allMatch(request -> request.outcomes.get() == 1);
        memberLoop.shutdown();
        clients.forEach(ExecutorService::shutdown);
    }

    private static final class Request implements Renewals.Waiting {
        final AtomicInteger outcomes = new AtomicInteger();

        @Override
        public void renewed(LeaseKeepAliveResponse response) {
            outcomes.incrementAndGet();
        }

        @Override
        public void failed(Status status) {
            outcomes.incrementAndGet();
        }
    }

    /** Answers each call on its event loop. */
    private final class Member extends Channel {
        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    inFlight.incrementAndGet();
                    memberLoop.execute(() -> {
                        assertThat(inFlight.getAndDecrement())
                                .as("calls in flight")
                                .isOne();
                        listener.onMessage(method.parseResponse(ByteString.EMPTY.newInput()));
                        listener.onClose(Status.OK, new Metadata());
                    });
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public String authority() {
            return "member";
        }
    }
}
