package dev.cairn.etcdutl.member;

import dev.cairn.config.ConfigException;
import dev.cairn.config.EtcdUrl;
import dev.cairn.dns.UnknownNameException;
import dev.cairn.proto.cairnpb.Diagnosis;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** The connection to a cluster, with the user's certificates and password. */
public interface ClusterEndpoints {
    /** The endpoints that the user has given; at least one. */
    List<String> all();

    /** Makes one call with a time limit. A failed call throws {@link io.grpc.StatusRuntimeException}. */
    <S extends AbstractStub<S>, R> R call(String endpoint, Function<Channel, S> service, Function<S, R> request)
            throws IOException;

    /** Makes one call to the service for membership. */
    default <R> R call(String endpoint, Function<ClusterGrpc.ClusterBlockingStub, R> request) throws IOException {
        return call(endpoint, ClusterGrpc::newBlockingStub, request);
    }

    /** Adds the scheme if the endpoint has none. */
    EtcdUrl url(String endpoint) throws ConfigException;

    /**
     * Asks for the diagnosis, which a member of Cairn gives without a login, and even before it serves clients.
     *
     * @throws java.net.ConnectException if the port refuses the connection
     */
    Diagnosis diagnose(String endpoint) throws IOException, UnknownNameException;

    /** The text for the user about a failed call. */
    String reason(Status status);
}
