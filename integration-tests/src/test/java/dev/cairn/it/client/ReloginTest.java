package dev.cairn.it.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a client gets a valid token after its server was stopped or restored. Method: a real process, plain gRPC. */
@Timeout(120)
class ReloginTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("key");

    @TempDir
    Path directory;

    @Test
    void shouldRefuseATokenOfAnEarlierClusterAtOnceAndSendGoAwayBeforeWatchesEnd() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "secret");
        // The election timeout makes the request timeout 65 s, so only a refusal without that wait is in time.
        try (ServerProcess server = ServerProcess.start(
                Programs.ours(), directory, "--initial-root-password-file=" + password, "--election-timeout=30000")) {
            ManagedChannel channel = ManagedChannelBuilder.forTarget(server.target())
                    .usePlaintext()
                    .directExecutor()
                    .build();
            try {
                var kv = KVGrpc.newBlockingStub(channel)
                        .withInterceptors(token("abcdefghijklmnop.999999"))
                        .withDeadlineAfter(20, TimeUnit.SECONDS);
                assertThatThrownBy(() ->
                                kv.range(RangeRequest.newBuilder().setKey(KEY).build()))
                        .hasMessageContaining("invalid auth token");

                // The Go client logs in as soon as its watch ends. On this connection it would get a token that the
                // next server does not know, and its watches would then fail for good.
                CompletableFuture<ConnectivityState> stateAtEnd = watch(channel);
                server.terminate(LIMIT);
                assertThat(stateAtEnd.get()).isNotEqualTo(ConnectivityState.READY);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static ClientInterceptor token(String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /** Creates a watch as root. The result is the state of the channel at the moment when the watch ends. */
    private static CompletableFuture<ConnectivityState> watch(ManagedChannel channel) throws Exception {
        var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret");
        String token =
                AuthGrpc.newBlockingStub(channel).authenticate(login.build()).getToken();
        CompletableFuture<WatchResponse> created = new CompletableFuture<>();
        CompletableFuture<ConnectivityState> stateAtEnd = new CompletableFuture<>();
        WatchGrpc.newStub(channel)
                .withInterceptors(token(token))
                .watch(new StreamObserver<>() {
                    @Override
                    public void onNext(WatchResponse response) {
                        created.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        onCompleted();
                    }

                    @Override
                    public void onCompleted() {
                        stateAtEnd.complete(channel.getState(false));
                    }
                })
                .onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                        .build());
        assertThat(created.get().getCanceled()).isFalse();
        return stateAtEnd;
    }
}
