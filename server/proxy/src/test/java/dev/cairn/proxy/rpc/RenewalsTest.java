package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RenewalsTest {
    private final Member member = new Member();
    private final Renewals renewals = new Renewals(member, 2L * MemberCallMemory.CALL_BYTES);
    private final List<String> outcomes = new ArrayList<>();

    @Test
    void shouldAnswerOnlyWithARenewalThatWasSentAfterTheRequest() {
        renew("first");
        renew("second");
        renew("third");
        assertThat(member.calls).hasSize(1);

        member.calls.get(0).run();
        assertThat(outcomes).containsExactly("first");
        assertThat(member.calls).hasSize(2);

        member.calls.get(1).run();
        assertThat(outcomes).containsExactly("first", "second", "third");
        assertThat(member.calls).hasSize(2);
        renew("fourth");
        assertThat(member.calls).hasSize(3);
    }

    @Test
    void shouldLimitTheRenewalsInFlightAndSkipThoseThatAreWithdrawn() {
        renew(1, "first");
        renew(2, "second").run();
        renew(3, "withdrawn").run();
        renew(1, "again");
        renew(4, "last");
        assertThat(member.calls).hasSize(2);

        for (int i = 0; i < member.calls.size(); i++) {
            assertThat(member.calls.size() - i).isLessThanOrEqualTo(2);
            member.calls.get(i).run();
        }

        assertThat(outcomes).containsExactly("first", "last", "again");
        assertThat(member.calls).hasSize(4);
    }

    @Test
    void shouldFailALongQueueWhoseCallsFailAtOnce() {
        int leases = 50_000;
        for (int lease = 1; lease <= leases; lease++) {
            renew(lease, "any");
        }
        member.failing = true;

        member.calls.forEach(Runnable::run);

        assertThat(outcomes).hasSize(leases).endsWith("any failed", "any");
    }

    private void renew(String name) {
        renew(1, name);
    }

    private Runnable renew(long lease, String name) {
        return renewals.renew(ProxiedCaller.NOBODY, lease, new Renewals.Waiting() {
            @Override
            public void renewed(LeaseKeepAliveResponse response) {
                outcomes.add(name);
            }

            @Override
            public void failed(Status status) {
                outcomes.add(name + " failed");
            }
        });
    }

    /** Keeps for each call a task that answers and ends it. */
    private static final class Member extends Channel {
        final List<Runnable> calls = new ArrayList<>();
        boolean failing;

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    if (failing) {
                        listener.onClose(Status.UNAVAILABLE, new Metadata());
                        return;
                    }
                    calls.add(() -> {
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
