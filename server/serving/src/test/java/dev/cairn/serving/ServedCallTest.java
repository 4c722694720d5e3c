package dev.cairn.serving;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class ServedCallTest {
    private static final MethodDescriptor.Marshaller<byte[]> UNUSED = WireMessage.marshaller(message -> {
        throw new UnsupportedOperationException();
    });
    private static final MethodDescriptor<byte[], byte[]> TALK = MethodDescriptor.newBuilder(UNUSED, UNUSED)
            .setFullMethodName("test.Echo/Talk")
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .build();

    private final List<String> events = new ArrayList<>();
    private final Call call = new Call();

    /** A call without a transport, which an exception cancels. */
    private final class Call extends ServedCall<byte[], byte[]> {
        Call() {
            super(
                    ServerMethodDefinition.create(TALK, (started, headers) -> new Service()),
                    Attributes.EMPTY,
                    Context.ROOT.withCancellation());
            traceWith(new ServerStreamTracer() {
                @Override
                public void streamClosed(Status status) {
                    events.add("traced " + status.getCode());
                }
            });
            whileOpen(() -> startService(new Metadata()));
        }

        @Override
        protected void onFailure(Throwable failure) {
            if (markCancelled()) {
                reportEnd(APPLICATION_ERROR);
            }
        }

        @Override
        public void request(int count) {
            addDemand(count);
        }

        @Override
        public void sendHeaders(Metadata headers) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void sendMessage(byte[] message) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            throw new UnsupportedOperationException();
        }
    }

    /** Records its end, with the status that its context has then. */
    private final class Service extends ServerCall.Listener<byte[]> {
        @Override
        public void onComplete() {
            events.add("complete " + codeOfContext());
        }

        @Override
        public void onCancel() {
            events.add("cancelled " + codeOfContext());
        }
    }

    private static Status.Code codeOfContext() {
        return Objects.requireNonNull(Contexts.statusFromCancelled(Context.current()))
                .getCode();
    }

    @Test
    void shouldPassNoEventWhileDrainingAndThenCompleteOnce() {
        assertThat(call.markDraining()).isTrue();
        assertThat(call.markDraining()).isFalse();
        call.whileOpen(() -> events.add("late event"));
        assertThat(call.hasEnded()).isFalse();

        assertThat(call.markCompleted()).isTrue();
        assertThat(call.markCompleted()).isFalse();
        assertThat(call.markCancelled()).isFalse();
        call.reportEnd(Status.RESOURCE_EXHAUSTED);

        assertThat(call.isCancelled()).isFalse();
        assertThat(events).containsExactly("traced RESOURCE_EXHAUSTED", "complete RESOURCE_EXHAUSTED");
    }

    @Test
    void shouldCancelADrainingCallOnce() {
        call.markDraining();

        assertThat(call.markCancelled()).isTrue();
        assertThat(call.markCompleted()).isFalse();
        assertThat(call.markDraining()).isFalse();
        call.reportEnd(Status.DEADLINE_EXCEEDED);

        assertThat(call.isCancelled()).isTrue();
        assertThat(events).containsExactly("traced DEADLINE_EXCEEDED", "cancelled DEADLINE_EXCEEDED");
    }

    @Test
    void shouldEndOnlyTheCallAtAnException() {
        call.whileOpen(() -> {
            throw new IllegalStateException("on purpose");
        });

        assertThat(events).containsExactly("traced UNKNOWN", "cancelled UNKNOWN");
        assertThat(Context.current().isCancelled()).isFalse();
    }

    @Test
    void shouldEndTheCallAndRethrowAnError() {
        Error error = new LinkageError("on purpose");

        assertThatThrownBy(() -> call.whileOpen(() -> {
                    throw error;
                }))
                .isSameAs(error);
        assertThat(events).containsExactly("traced UNKNOWN", "cancelled UNKNOWN");
    }

    @Test
    void shouldUseUpTheDemandWithoutOverflow() {
        call.request(1);
        call.countRequest(0);
        assertThat(call.hasDemand()).isFalse();

        call.request(Integer.MAX_VALUE);
        call.request(Integer.MAX_VALUE);
        assertThat(call.hasDemand()).isTrue();
    }
}
