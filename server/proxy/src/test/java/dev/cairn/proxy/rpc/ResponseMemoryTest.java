package dev.cairn.proxy.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeResponse;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A client, a proxy that forwards calls, and a member whose response has as many bytes as the limit in the request. */
@Timeout(60)
class ResponseMemoryTest {
    private final Deque<Runnable> opened = new ArrayDeque<>();

    @AfterEach
    void stop() {
        while (!opened.isEmpty()) {
            opened.pop().run();
        }
    }

    private Channel connect(Server server) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), server.getPort()))
                .usePlaintext()
                .build();
        opened.push(channel::shutdownNow);
        return channel;
    }

    private static NettyServerBuilder server() {
        return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    private KVGrpc.KVBlockingStub start(ResponseMemory.Budget budget) throws Exception {
        Server member = server().addService(new KVGrpc.KVImplBase() {
                    @Override
                    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
                        ByteString value = ByteString.copyFrom(new byte[(int) request.getLimit()]);
                        answer.onNext(RangeResponse.newBuilder()
                                .addKvs(KeyValue.newBuilder().setValue(value))
                                .build());
                        answer.onCompleted();
                    }
                })
                .build()
                .start();
        opened.push(member::shutdownNow);
        Channel members = ClientInterceptors.intercept(connect(member), new ResponseMemory.ClientSide());
        Server proxy = server().addService(ServerInterceptors.intercept(
                        PassThroughService.of(KVGrpc.getServiceDescriptor(), members, Map.of()),
                        new ResponseMemory.ServerSide(budget)))
                .build()
                .start();
        opened.push(proxy::shutdownNow);
        return KVGrpc.newBlockingStub(connect(proxy));
    }

    private static void awaitEmpty(ResponseMemory.Budget budget) throws InterruptedException {
        while (budget.taken() != 0) {
            TimeUnit.MILLISECONDS.sleep(1);
        }
    }

    private static RangeRequest bytes(int bytes) {
        return RangeRequest.newBuilder().setLimit(bytes).build();
    }

    @Test
    void shouldRefuseWhatDoesNotFitAndGiveBackWhatItTook() throws Exception {
        ResponseMemory.Budget budget = new ResponseMemory.Budget(4_000_000);
        KVGrpc.KVBlockingStub kv = start(budget);
        for (int i = 0; i < 5; i++) {
            assertThat(kv.range(bytes(1_500_000)).getKvs(0).getValue().size()).isEqualTo(1_500_000);
            awaitEmpty(budget);
            assertThatThrownBy(() -> kv.range(bytes(3_000_000)))
                    .isInstanceOfSatisfying(StatusRuntimeException.class, refused -> {
                        assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
                        assertThat(refused.getStatus().getDescription()).contains("a quarter of the heap");
                    });
            awaitEmpty(budget);
        }
    }

    @Test
    void shouldNotCountShortAnswers() throws Exception {
        KVGrpc.KVBlockingStub kv = start(new ResponseMemory.Budget(0));
        assertThat(kv.range(bytes(60_000)).getKvsCount()).isEqualTo(1);
    }
}
