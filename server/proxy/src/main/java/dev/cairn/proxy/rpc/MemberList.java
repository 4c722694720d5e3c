package dev.cairn.proxy.rpc;

import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberListResponse;
import io.grpc.Channel;
import io.grpc.ServerMethodDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The member list that clients use to discover endpoints. It lists proxies instead of members, so that clients keep
 * using the proxies: all registered proxies or, without registration, this one. Without an advertised address it
 * returns the members themselves. Thread-safe.
 */
final class MemberList {
    private final ClusterGrpc.ClusterStub members;
    private final String advertised;
    private final @Nullable RegisteredProxies proxies;

    /**
     * @param advertised empty for none
     * @param proxies null if proxies do not register
     */
    MemberList(Channel channel, String advertised, @Nullable RegisteredProxies proxies) {
        this.members = ClusterGrpc.newStub(channel);
        this.advertised = advertised;
        this.proxies = proxies;
    }

    ServerMethodDefinition<MemberListRequest, MemberListResponse> method() {
        return ServerMethodDefinition.create(
                ClusterGrpc.getMemberListMethod(), ServerCalls.asyncUnaryCall(this::respond));
    }

    private void respond(MemberListRequest request, StreamObserver<MemberListResponse> response) {
        if (advertised.isEmpty()) {
            members.memberList(request, response);
            return;
        }
        List<ProxyNames.ProxyAddress> known = proxies == null ? List.of() : proxies.all();
        MemberListResponse.Builder list = MemberListResponse.newBuilder();
        for (ProxyNames.ProxyAddress place :
                known.isEmpty() ? List.of(new ProxyNames.ProxyAddress(advertised, ProxyNames.host())) : known) {
            list.addMembers(Member.newBuilder().setName(place.host()).addClientURLs(place.address()));
        }
        response.onNext(list.build());
        response.onCompleted();
    }
}
