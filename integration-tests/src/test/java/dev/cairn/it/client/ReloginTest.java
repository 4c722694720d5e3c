package dev.cairn.it.client;

import static dev.cairn.it.kit.KvRequests.watchOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.ConnectivityState;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: a client gets a valid token after its server was stopped or restored. Method: a real process, plain gRPC. */
@Timeout(120)
class ReloginTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void shouldRefuseATokenOfAnEarlierClusterAtOnceAndSendGoAwayBeforeWatchesEnd() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "secret");
        // The election timeout makes the request timeout 65 s, so only a refusal without that wait is in time.
        try (ServerProcess server = ServerProcess.start(
                        Programs.ours(),
                        directory,
                        "--initial-root-password-file=" + password,
                        "--election-timeout=30000");
                StubClient client = StubClient.of(server.target(), NettyChannelBuilder::directExecutor)) {
            StubClient stale = client.withToken("abcdefghijklmnop.999999").withDeadline(Duration.ofSeconds(20));
            assertThatThrownBy(() -> stale.get("key")).hasMessageContaining("invalid auth token");

            // The Go client logs in as soon as its watch ends. On this connection it would get a token that the
            // next server does not know, and its watches would then fail for good.
            CompletableFuture<ConnectivityState> stateAtEnd = watch(client);
            server.terminate(LIMIT);
            assertThat(stateAtEnd.get()).isNotEqualTo(ConnectivityState.READY);
        }
    }

    /** Creates a watch as root. The result is the state of the channel at the moment when the watch ends. */
    private static CompletableFuture<ConnectivityState> watch(StubClient client) throws Exception {

        CompletableFuture<WatchResponse> created = new CompletableFuture<>();
        CompletableFuture<ConnectivityState> stateAtEnd = new CompletableFuture<>();
        WatchGrpc.newStub(client.withToken(client.logIn("root", "secret")).channel())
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
                        stateAtEnd.complete(client.connection().getState(false));
                    }
                })
                .onNext(watchOf("key"));
        assertThat(created.get().getCanceled()).isFalse();
        return stateAtEnd;
    }
}
