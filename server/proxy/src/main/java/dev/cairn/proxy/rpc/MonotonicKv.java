package dev.cairn.proxy.rpc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;

/**
 * Guarantees that reads never return an older revision than before: if a response is older, the request is repeated on
 * the next member. After five rounds over all endpoints the call fails. Thread-safe.
 */
final class MonotonicKv extends MemberKv {
    private static final int ROUNDS_MAX = 5;
    private static final Status NO_NEWER_REVISION = Status.UNKNOWN.withDescription(
            "etcdclient: no cluster members have a revision higher than the previously received revision");

    private final IntSupplier endpoints;
    private final AtomicLong newest = new AtomicLong();

    /** @param endpoints the number of endpoints */
    MonotonicKv(Channel members, IntSupplier endpoints) {
        super(members);
        this.endpoints = endpoints;
    }

    @Override
    public void range(RangeRequest request, StreamObserver<ByteString> reply) {
        attempt(request, reply, super::range, newest.get(), 0);
    }

    @Override
    public void txn(TxnRequest request, StreamObserver<ByteString> reply) {
        attempt(request, reply, super::txn, newest.get(), 0);
    }

    private <Q> void attempt(
            Q request,
            StreamObserver<ByteString> reply,
            BiConsumer<Q, StreamObserver<ByteString>> call,
            long atLeast,
            int failed) {
        call.accept(request, new StreamObserver<>() {
            private boolean fits;
            private boolean givenUp;

            @Override
            public void onNext(ByteString response) {
                long revision = RawResponses.revisionOf(response);
                if (revision >= atLeast) {
                    newest.accumulateAndGet(revision, Math::max);
                    fits = true;
                    reply.onNext(response);
                } else if (failed >= ROUNDS_MAX * endpoints.getAsInt()) {
                    givenUp = true;
                    reply.onError(NO_NEWER_REVISION.asRuntimeException());
                }
            }

            @Override
            public void onError(Throwable error) {
                reply.onError(error);
            }

            @Override
            public void onCompleted() {
                if (fits) {
                    reply.onCompleted();
                } else if (!givenUp) {
                    attempt(request, reply, call, atLeast, failed + 1);
                }
            }
        });
    }
}
