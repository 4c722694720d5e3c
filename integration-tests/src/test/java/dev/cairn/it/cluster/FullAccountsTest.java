package dev.cairn.it.cluster;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.EtcdError;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.WatchGrpc;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member lives, and grants locks, when several kinds of load are near their limits at once. Method: long keys
 * fill the accounts of leases, users, watchers and responses with few calls.
 */
@Timeout(300)
class FullAccountsTest {
    private static final String LONG = "-".repeat(30_000);

    @Test
    void shouldServeBesideLeasesRolesWatchersAndUnreadLists(@TempDir Path directory) {
        try (ServerProcess server = ServerProcess.prepare(ours(), directory).withJavaOptions("-Xmx48m")) {
            server.start();
            try (StubClient heavy = StubClient.of(server.target(), builder -> builder.flowControlWindow(1 << 16));
                    StubClient client = StubClient.retrying(server)) {
                for (int i = 0; i < 110; i++) {
                    client.put("a" + i + LONG.repeat(4), "", client.grant(3600));
                }
                assertThatThrownBy(() -> addRoles(client)).hasMessageContaining(EtcdError.TOO_MANY_USERS.message());
                watchUntilRefused(server, heavy.channel());
                for (int i = 0; i < 100; i++) {
                    // Nobody reads the response.
                    heavy.open(
                            KVGrpc.getRangeMethod(),
                            prefixOf("a").setKeysOnly(true).setLimit(8).build());
                    client.put("written", LONG.repeat(10));
                }
                client.put("lock", "", client.grant(60));
            } finally {

                assertThat(server.log()).doesNotContain("OutOfMemoryError");
            }
        }
    }

    private static void addRoles(StubClient client) {
        for (int i = 0; i < 1000; i++) {
            client.addRole(i + LONG);
        }
    }

    private static void watchUntilRefused(ServerProcess server, Channel channel) {
        AtomicBoolean refused = new AtomicBoolean();
        WatchRequest create = watchOf(LONG);
        var call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        if (response.getCanceled()) {
                            refused.set(true);
                        }
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        for (int i = 0; i < 300; i++) {
            call.sendMessage(create);
        }
        server.await("a refused watcher", LIMIT, refused::get);
    }
}
