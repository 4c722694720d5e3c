package dev.cairn.proxy.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.proto.EtcdError;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The memory used by a member's response until it has been sent to the client. Thread-safe.
 *
 * <p>The transport assembles a complete message before any code can read it. Its length is therefore counted while it
 * arrives, and released when the next message begins or the client's call ends. All responses together may take a
 * quarter of the heap. A response that does not fit is rejected, and the call to the member is cancelled. Calls that
 * several clients share are not counted.
 */
final class ResponseMemory {
    /** Messages up to this length are not counted: their total is bounded by the number of calls. */
    private static final int FREE_BYTES = 64 << 10;

    /** A message is held twice: as received and as encoded for the client. */
    private static final int COPIES = 2;

    private static final Context.Key<ResponseMemory> CURRENT = Context.key("dev.cairn.proxy.heldAnswer");

    private final ReentrantLock lock = new ReentrantLock();
    private final Budget budget;

    @GuardedBy("lock")
    private long bytes;

    @GuardedBy("lock")
    private long taken;

    @GuardedBy("lock")
    private boolean ended;

    private ResponseMemory(Budget budget) {
        this.budget = budget;
    }

    /** The memory that all responses may take together. */
    static final class Budget {
        /** The budget is the heap size divided by this. */
        private static final int HEAP_PARTS = 4;

        private final long bytesMax;
        private final AtomicLong taken = new AtomicLong();

        Budget(long bytesMax) {
            this.bytesMax = bytesMax;
        }

        static Budget ofProcess() {
            return new Budget(Runtime.getRuntime().maxMemory() / HEAP_PARTS);
        }

        long taken() {
            return taken.get();
        }
    }

    @GuardedBy("lock")
    private void giveBack() {
        budget.taken.addAndGet(-taken);
        taken = 0;
    }

    /** A new message begins; the previous one has been forwarded. */
    private void begin() {
        lock.lock();
        try {
            bytes = 0;
            giveBack();
        } finally {
            lock.unlock();
        }
    }

    /** Counts further bytes of the message. Returns false if they exceed the budget. */
    private boolean take(long more) {
        lock.lock();
        try {
            long before = Math.max(FREE_BYTES, bytes);
            bytes += more;
            if (ended || bytes <= before) {
                return true;
            }
            long wanted = COPIES * (bytes - before);
            taken += wanted;
            return budget.taken.addAndGet(wanted) <= budget.bytesMax;
        } finally {
            lock.unlock();
        }
    }

    /** The client's call has ended. */
    private void end() {
        lock.lock();
        try {
            ended = true;
            giveBack();
        } finally {
            lock.unlock();
        }
    }

    /** Attaches an instance to the context of each client call. */
    record ServerSide(Budget budget) implements ServerInterceptor {
        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            ResponseMemory held = new ResponseMemory(budget);
            Context context = Context.current().withValue(CURRENT, held);
            return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(
                    Contexts.interceptCall(context, call, headers, next)) {
                @Override
                public void onComplete() {
                    held.end();
                    super.onComplete();
                }

                @Override
                public void onCancel() {
                    held.end();
                    super.onCancel();
                }
            };
        }
    }

    /** Counts the responses that members send for a client's call. */
    static final class ClientSide implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            ResponseMemory held = CURRENT.get();
            if (held == null) {
                return next.newCall(method, options);
            }
            Counter counter = new Counter(held);
            return new ForwardingClientCall.SimpleForwardingClientCall<>(
                    next.newCall(method, options.withStreamTracerFactory(counter))) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    counter.refusal = () -> cancel(EtcdError.RESPONSE_TOO_LARGE.message(), null);
                    super.start(
                            new ForwardingClientCallListener.SimpleForwardingClientCallListener<>(listener) {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    super.onClose(counter.refused ? TOO_LARGE : status, trailers);
                                }
                            },
                            headers);
                }
            };
        }
    }

    private static final Status TOO_LARGE =
            Status.RESOURCE_EXHAUSTED.withDescription(EtcdError.RESPONSE_TOO_LARGE.message());

    /** One call to a member, including its retries. */
    private static final class Counter extends ClientStreamTracer.Factory {
        private final ResponseMemory held;
        private volatile Runnable refusal = () -> {};
        private volatile boolean refused;

        Counter(ResponseMemory held) {
            this.held = held;
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void inboundMessage(int number) {
                    held.begin();
                }

                @Override
                public void inboundWireSize(long more) {
                    if (!refused && !held.take(more)) {
                        refused = true;
                        refusal.run();
                    }
                }
            };
        }
    }
}
