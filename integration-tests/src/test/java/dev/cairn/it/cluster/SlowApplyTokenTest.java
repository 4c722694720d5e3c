package dev.cairn.it.cluster;

import static dev.cairn.it.process.Programs.ours;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.LocalCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a member accepts a token whose login it has not applied yet. Method: a fail point delays the login on a
 * follower. The read is serializable, so only the token makes it wait.
 */
@Timeout(180)
class SlowApplyTokenTest {
    @TempDir
    Path directory;

    @Test
    void shouldWaitForTheEntryOfAToken() {
        try (LocalCluster cluster =
                LocalCluster.bootstrap(directory, List.of(), ServerProcess::withFailPoints, ours(), ours(), ours())) {
            int leader = cluster.awaitLeader();
            int follower = (leader + 1) % 3;
            cluster.ctl(follower, "put", "key", "value").success();
            cluster.ctl(follower, "user", "add", "root:secret").success();
            cluster.ctl(follower, "auth", "enable").success();
            FailPointControl.set(cluster.member(follower), "beforeApplyOneEntryNormal", "1*sleep(\"2s\")");

            String token = logIn(cluster.member(leader));

            assertThat(read(cluster.member(follower), token)).isEqualTo("value");
        }
    }

    private static String logIn(ServerProcess member) {
        var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret");
        try (StubClient client = StubClient.retrying(member)) {
            return AuthGrpc.newBlockingStub(client.channel())
                    .authenticate(login.build())
                    .getToken();
        }
    }

    private static String read(ServerProcess member, String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        var range =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).setSerializable(true);
        try (StubClient client = StubClient.retrying(member)) {
            return KVGrpc.newBlockingStub(client.channel())
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .range(range.build())
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        }
    }
}
