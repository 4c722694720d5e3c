package dev.cairn.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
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
        try (Group group =
                Group.bootstrapWithFailPoints(directory, List.of(), Group.ours(), Group.ours(), Group.ours())) {
            int leader = group.awaitLeader();
            int follower = (leader + 1) % 3;
            group.ctl(follower, "put", "key", "value").success();
            group.ctl(follower, "user", "add", "root:secret").success();
            group.ctl(follower, "auth", "enable").success();
            FailPointControl.set(group.member(follower), "beforeApplyOneEntryNormal", "1*sleep(\"2s\")");

            String token = logIn(group.member(leader));

            assertThat(read(group.member(follower), token)).isEqualTo("value");
        }
    }

    private static String logIn(ServerProcess member) {
        var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret");
        try (Client client = new Client(member)) {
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
        try (Client client = new Client(member)) {
            return KVGrpc.newBlockingStub(client.channel())
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .range(range.build())
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        }
    }
}
