package dev.cairn.it.client;

import static dev.cairn.it.kit.KvRequests.rangeOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.testing.ReceivedBytes;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Both servers answer as the client compresses: compressed requests get compressed responses, others do not. */
@Timeout(120)
class CompressionTest {
    private static final int VALUE_BYTES = 100_000;

    @TempDir
    Path directory;

    @Test
    void shouldCompressForClientsThatCompress() {
        for (Path server : new Path[] {Programs.real("etcd"), Programs.ours()}) {
            try (ServerProcess process = ServerProcess.start(
                            server, directory.resolve(server.getFileName() + "-" + server.hashCode()));
                    StubClient client = StubClient.of(process)) {
                client.put("k", ByteString.copyFrom(new byte[VALUE_BYTES]));
                assertThat(responseBytes(client, CallOptions.DEFAULT.withCompression("gzip")))
                        .as("%s, compressed", server)
                        .isBetween(1L, 2_000L);
                assertThat(responseBytes(client, CallOptions.DEFAULT))
                        .as("%s, plain", server)
                        .isGreaterThan(VALUE_BYTES);
            }
        }
    }

    /** The length of the response on the wire, after checking its content. */
    private static long responseBytes(StubClient client, CallOptions options) {
        ReceivedBytes received = new ReceivedBytes();
        CallOptions traced = options.withStreamTracerFactory(received);
        RangeRequest request = rangeOf("k").build();
        assertThat(ClientCalls.blockingUnaryCall(client.channel(), KVGrpc.getRangeMethod(), traced, request)
                        .getKvs(0)
                        .getValue()
                        .size())
                .isEqualTo(VALUE_BYTES);
        return received.count();
    }
}
