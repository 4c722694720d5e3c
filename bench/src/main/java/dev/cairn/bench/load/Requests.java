package dev.cairn.bench.load;

import dev.cairn.bench.load.OpenLoop.Request;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.function.LongFunction;

/** The requests that {@link OpenLoop} sends. Stateless. */
public final class Requests {
    /** Coprime to all numbers of keys used, so that consecutive requests are spread over the whole key range. */
    private static final long STRIDE = 7919;

    private Requests() {}

    public static Request put() {
        return put(number -> Keys.put(number % Keys.SPACE));
    }

    public static Request put(LongFunction<PutRequest> put) {
        return (channel, number, answer) -> call(channel, KVGrpc.getPutMethod(), put.apply(number), answer);
    }

    public static Request get() {
        return (channel, number, answer) -> {
            RangeRequest range = RangeRequest.newBuilder()
                    .setKey(Keys.key(number * STRIDE % Keys.SPACE))
                    .build();
            call(channel, KVGrpc.getRangeMethod(), range, answer);
        };
    }

    public static Request range(int keys) {
        return (channel, number, answer) -> {
            long from = number * STRIDE % (Keys.SPACE - keys);
            RangeRequest range = RangeRequest.newBuilder()
                    .setKey(Keys.key(from))
                    .setRangeEnd(Keys.key(from + keys))
                    .build();
            call(channel, KVGrpc.getRangeMethod(), range, answer);
        };
    }

    @SuppressWarnings("unchecked") // The observer accepts any type.
    private static <Q, A> void call(
            ManagedChannel channel, MethodDescriptor<Q, A> method, Q request, StreamObserver<Object> answer) {
        ClientCalls.asyncUnaryCall(
                channel.newCall(method, CallOptions.DEFAULT), request, (StreamObserver<A>) (StreamObserver<?>) answer);
    }
}
