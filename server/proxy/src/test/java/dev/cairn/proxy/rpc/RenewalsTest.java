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
    private final Renewals renewals = new Renewals(member);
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

    private void renew(String name) {
        renewals.renew(Caller.NOBODY, 1, new Renewals.Waiting() {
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

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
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
