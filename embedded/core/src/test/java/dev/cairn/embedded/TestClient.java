package dev.cairn.embedded;

import com.google.protobuf.ByteString;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthenticateRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.net.URI;
import java.util.Optional;

/** A gRPC client of one member. */
final class TestClient implements AutoCloseable {
    private final ManagedChannel connection;
    private final Metadata headers = new Metadata();

    TestClient(EtcdMember member) {
        this(member, InsecureChannelCredentials.create());
    }

    TestClient(EtcdMember member, ChannelCredentials credentials) {
        this(member.clientUri(), credentials);
    }

    TestClient(URI uri, ChannelCredentials credentials) {
        connection = Grpc.newChannelBuilder(uri.getAuthority(), credentials).build();
    }

    Channel channel() {
        return ClientInterceptors.intercept(connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    KVGrpc.KVBlockingStub kv() {
        return KVGrpc.newBlockingStub(channel());
    }

    static PutRequest.Builder putOf(String key, String value) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(value));
    }

    static RangeRequest.Builder rangeOf(String key) {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    long put(String key, String value) {
        return kv().put(putOf(key, value).build()).getHeader().getRevision();
    }

    /** Reads from this member alone, so it shows whether the member is up to date. */
    Optional<String> get(String key) {
        return kv().range(rangeOf(key).setSerializable(true).build()).getKvsList().stream()
                .map(pair -> pair.getValue().toStringUtf8())
                .findFirst();
    }

    long putWithLease(String key, long seconds) {
        long lease = LeaseGrpc.newBlockingStub(channel())
                .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build())
                .getID();
        kv().put(putOf(key, "leased").setLease(lease).build());
        return lease;
    }

    void enableAuthAndLogIn() {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel());
        auth.userAdd(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("secret")
                .build());
        auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        String token = auth.authenticate(AuthenticateRequest.newBuilder()
                        .setName("root")
                        .setPassword("secret")
                        .build())
                .getToken();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }

    static void put(EtcdMember member, String key, String value) {
        try (TestClient client = new TestClient(member)) {
            client.put(key, value);
        }
    }

    static Optional<String> get(EtcdMember member, String key) {
        try (TestClient client = new TestClient(member)) {
            return client.get(key);
        }
    }

    @Override
    public void close() {
        connection.shutdownNow();
    }
}
