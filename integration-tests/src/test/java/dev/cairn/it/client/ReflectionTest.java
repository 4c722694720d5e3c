package dev.cairn.it.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Goal: generic gRPC tools find every service and its description. Method: gRPC's own reflection client. */
@Timeout(60)
class ReflectionTest {

    @TempDir
    Path directory;

    @Test
    void shouldListAndDescribeEveryService() throws Exception {
        try (ServerProcess server = ServerProcess.start(Programs.ours(), directory);
                StubClient client = StubClient.of(server)) {
            List<String> services = ask(
                            client, ServerReflectionRequest.newBuilder().setListServices("*"))
                    .getListServicesResponse()
                    .getServiceList()
                    .stream()
                    .map(ServiceResponse::getName)
                    .toList();
            assertThat(services)
                    .containsExactlyInAnyOrder(
                            "etcdserverpb.KV",
                            "etcdserverpb.Watch",
                            "etcdserverpb.Lease",
                            "etcdserverpb.Cluster",
                            "etcdserverpb.Maintenance",
                            "etcdserverpb.Auth",
                            "cairnpb.Admin",
                            "v3lockpb.Lock",
                            "v3electionpb.Election",
                            "grpc.health.v1.Health",
                            "grpc.reflection.v1.ServerReflection");
            for (String service : services) {
                assertThat(described(client, service)).as(service).contains(service);
            }
        }
    }

    /** The services in the file descriptor that the server returns for a service. */
    private static List<String> described(StubClient client, String service) throws Exception {
        ByteString file = ask(client, ServerReflectionRequest.newBuilder().setFileContainingSymbol(service))
                .getFileDescriptorResponse()
                .getFileDescriptorProto(0);
        FileDescriptorProto description = FileDescriptorProto.parseFrom(file);
        return description.getServiceList().stream()
                .map(ServiceDescriptorProto::getName)
                .map(name -> description.getPackage() + "." + name)
                .toList();
    }

    private static ServerReflectionResponse ask(StubClient client, ServerReflectionRequest.Builder question) {
        try (var call = client.open(ServerReflectionGrpc.getServerReflectionInfoMethod(), question.build())) {
            return call.next();
        }
    }
}
