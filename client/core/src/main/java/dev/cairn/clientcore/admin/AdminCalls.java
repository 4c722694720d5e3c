package dev.cairn.clientcore.admin;

import com.google.protobuf.ByteString;
import dev.cairn.client.EtcdAdmin.Access;
import dev.cairn.client.EtcdAdmin.Alarm;
import dev.cairn.client.EtcdAdmin.Member;
import dev.cairn.client.EtcdAdmin.MemberStatus;
import dev.cairn.client.EtcdAdmin.Permission;
import dev.cairn.client.EtcdException;
import dev.cairn.client.EtcdException.Reason;
import dev.cairn.client.KeyRange;
import dev.cairn.client.Watch;
import dev.cairn.clientcore.engine.Calls;
import dev.cairn.clientcore.engine.ClientContext;
import dev.cairn.clientcore.engine.TimedOperation;
import dev.cairn.clientcore.kv.EtcdCalls;
import dev.cairn.clientcore.watch.SourceWatch;
import dev.cairn.proto.authpb.UserAddOptions;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleListRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthStatusRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.AuthUserDeleteRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MemberUpdateRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Builds the request for each method of {@link EtcdAdmin}, and says whether it may be repeated. Immutable. */
record AdminCalls(Calls calls) {
    TimedOperation<List<Member>> members() {
        return calls.repeatable(
                ClusterGrpc.getMemberListMethod(),
                MemberListRequest.newBuilder().setLinearizable(true).build(),
                response -> response.getMembersList().stream()
                        .map(AdminMessages::member)
                        .toList());
    }

    TimedOperation<Long> addLearner(List<String> peerUrls) {
        return calls.write(
                ClusterGrpc.getMemberAddMethod(),
                MemberAddRequest.newBuilder()
                        .addAllPeerURLs(peerUrls)
                        .setIsLearner(true)
                        .build(),
                response -> response.getMember().getID());
    }

    TimedOperation<Long> addVoter(List<String> peerUrls) {
        return calls.write(
                ClusterGrpc.getMemberAddMethod(),
                MemberAddRequest.newBuilder().addAllPeerURLs(peerUrls).build(),
                response -> response.getMember().getID());
    }

    TimedOperation<Void> promote(long memberId) {
        return calls.write(
                ClusterGrpc.getMemberPromoteMethod(),
                MemberPromoteRequest.newBuilder().setID(memberId).build());
    }

    TimedOperation<Void> updateMember(long memberId, List<String> peerUrls) {
        return calls.write(
                ClusterGrpc.getMemberUpdateMethod(),
                MemberUpdateRequest.newBuilder()
                        .setID(memberId)
                        .addAllPeerURLs(peerUrls)
                        .build());
    }

    TimedOperation<Void> removeMember(long memberId) {
        return calls.write(
                ClusterGrpc.getMemberRemoveMethod(),
                MemberRemoveRequest.newBuilder().setID(memberId).build());
    }

    TimedOperation<Void> moveLeader(long memberId) {
        return calls.write(
                MaintenanceGrpc.getMoveLeaderMethod(),
                MoveLeaderRequest.newBuilder().setTargetID(memberId).build());
    }

    TimedOperation<MemberStatus> status() {
        return calls.localRead(
                MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), AdminMessages::status);
    }

    TimedOperation<Void> defragment() {
        return calls.write(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
    }

    TimedOperation<List<Alarm>> alarms() {
        return calls.repeatable(
                MaintenanceGrpc.getAlarmMethod(),
                AlarmRequest.getDefaultInstance(),
                response -> response.getAlarmsList().stream()
                        .map(AdminMessages::alarm)
                        .toList());
    }

    TimedOperation<Void> disarm(Alarm alarm) {
        return calls.write(MaintenanceGrpc.getAlarmMethod(), AdminMessages.disarming(alarm));
    }

    TimedOperation<Boolean> isAuthEnabled() {
        return calls.repeatable(
                AuthGrpc.getAuthStatusMethod(),
                AuthStatusRequest.getDefaultInstance(),
                response -> response.getEnabled());
    }

    TimedOperation<Void> enableAuth() {
        return calls.write(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
    }

    TimedOperation<Void> disableAuth() {
        return calls.write(AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
    }

    TimedOperation<List<String>> users() {
        return calls.repeatable(
                AuthGrpc.getUserListMethod(),
                AuthUserListRequest.getDefaultInstance(),
                response -> List.copyOf(response.getUsersList()));
    }

    TimedOperation<Void> addUser(String user, String password) {
        return calls.write(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(nonEmpty(user))
                        .setPassword(password)
                        .build());
    }

    TimedOperation<Void> addUserWithoutPassword(String user) {
        return calls.write(
                AuthGrpc.getUserAddMethod(),
                AuthUserAddRequest.newBuilder()
                        .setName(nonEmpty(user))
                        .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                        .build());
    }

    TimedOperation<Void> changePassword(String user, String password) {
        return calls.write(
                AuthGrpc.getUserChangePasswordMethod(),
                AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setPassword(password)
                        .build());
    }

    TimedOperation<Void> deleteUser(String user) {
        return calls.write(
                AuthGrpc.getUserDeleteMethod(),
                AuthUserDeleteRequest.newBuilder().setName(user).build());
    }

    TimedOperation<List<String>> rolesOf(String user) {
        return calls.repeatable(
                AuthGrpc.getUserGetMethod(),
                AuthUserGetRequest.newBuilder().setName(user).build(),
                response -> List.copyOf(response.getRolesList()));
    }

    TimedOperation<Void> grantRole(String user, String role) {
        return calls.write(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    TimedOperation<Void> revokeRole(String user, String role) {
        return calls.write(
                AuthGrpc.getUserRevokeRoleMethod(),
                AuthUserRevokeRoleRequest.newBuilder()
                        .setName(user)
                        .setRole(role)
                        .build());
    }

    TimedOperation<List<String>> roles() {
        return calls.repeatable(
                AuthGrpc.getRoleListMethod(),
                AuthRoleListRequest.getDefaultInstance(),
                response -> List.copyOf(response.getRolesList()));
    }

    TimedOperation<Void> addRole(String role) {
        return calls.write(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    TimedOperation<Void> deleteRole(String role) {
        return calls.write(
                AuthGrpc.getRoleDeleteMethod(),
                AuthRoleDeleteRequest.newBuilder().setRole(role).build());
    }

    TimedOperation<List<Permission>> permissionsOf(String role) {
        return calls.repeatable(
                AuthGrpc.getRoleGetMethod(),
                AuthRoleGetRequest.newBuilder().setRole(role).build(),
                AdminMessages::permissions);
    }

    TimedOperation<Void> grantPermission(String role, KeyRange keys, Access access) {
        return calls.write(AuthGrpc.getRoleGrantPermissionMethod(), AdminMessages.grant(role, keys, access));
    }

    TimedOperation<Void> revokePermission(String role, KeyRange keys) {
        return calls.write(
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role)
                        .setKey(ByteString.copyFrom(keys.start()))
                        .setRangeEnd(ByteString.copyFrom(keys.end()))
                        .build());
    }

    long snapshot(Path file) throws IOException, InterruptedException {
        try (Watch<Optional<ByteBuffer>> chunks = openSnapshot()) {
            return SnapshotFile.save(() -> take(chunks), file);
        }
    }

    private <T> T take(Watch<T> chunks) throws InterruptedException {
        return chunks.poll(calls.caller().timeout())
                .orElseThrow(() -> new EtcdException(Reason.UNAVAILABLE, "timed out while waiting for the snapshot"));
    }

    CompletableFuture<Long> startSnapshot(Path file) {
        return calls.offload(() -> snapshot(file));
    }

    /** Waits until the member has caught up. The last item of the stream is empty. */
    private Watch<Optional<ByteBuffer>> openSnapshot() {
        ClientContext caller = calls.caller();
        new TimedOperation<>(caller, EtcdCalls.catchUp(caller)).await();
        return SourceWatch.open(caller, new SnapshotChunks(caller));
    }

    /** etcd refuses an empty name with the error that also asks for a login, so the client would keep trying. */
    private static String nonEmpty(String user) {
        if (user.isEmpty()) {
            throw new IllegalArgumentException("the name of a user must not be empty");
        }
        return user;
    }
}
