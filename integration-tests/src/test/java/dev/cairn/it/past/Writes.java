package dev.cairn.it.past;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthEnableRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleAddRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.AuthUserAddRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGrantRoleRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.etcdserverpb.LeaseGrpc;
import dev.cairn.proto.etcdserverpb.LeaseRevokeRequest;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;

/** What clients do to the data of a cluster, through one member. Confined to one thread. */
record Writes(ServerProcess member, Random random) {
    private static final int KEYS = 12;

    /** Puts and deletes keys, some of them with a new lease that outlives the test. */
    void keys(int count) {
        long lease = 1 + random.nextInt(Integer.MAX_VALUE);
        LeaseGrantRequest grant = LeaseGrantRequest.newBuilder()
                .setID(lease)
                .setTTL(3600 + random.nextInt(3600))
                .build();
        Calls.change(member, channel -> LeaseGrpc.newBlockingStub(channel).leaseGrant(grant));
        List<TxnRequest> writes =
                Stream.generate(() -> write(lease)).limit(count).toList();
        Calls.call(
                member,
                channel -> writes.stream()
                        .map(KVGrpc.newBlockingStub(channel)::txn)
                        .toList());
        if (random.nextInt(4) == 0) {
            LeaseRevokeRequest revoke =
                    LeaseRevokeRequest.newBuilder().setID(lease).build();
            Calls.change(member, channel -> LeaseGrpc.newBlockingStub(channel).leaseRevoke(revoke));
        }
    }

    private TxnRequest write(long lease) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        ByteString key = copyFromUtf8("key" + random.nextInt(KEYS));
        if (random.nextInt(3) == 0) {
            txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(key);
        } else {
            txn.addSuccessBuilder()
                    .getRequestPutBuilder()
                    .setKey(key)
                    .setValue(copyFromUtf8("value" + random.nextInt()))
                    .setLease(random.nextBoolean() ? lease : 0);
        }
        return txn.build();
    }

    /** Often compacts at the newest revision. If that is a deletion, old releases leave no record of it. */
    void compact() {
        long revision = Math.max(1, Calls.call(member, Content::revision) - 3L * random.nextInt(2));
        CompactionRequest request = CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build();
        Calls.change(member, channel -> KVGrpc.newBlockingStub(channel).compact(request));
    }

    /** Adds a user with a role, and enables authentication. */
    void user() {
        String name = "user" + random.nextInt(1000);
        for (String each : List.of(Calls.ROOT, name)) {
            auth(auth -> auth.userAdd(AuthUserAddRequest.newBuilder()
                    .setName(each)
                    .setPassword(Calls.PASSWORD)
                    .build()));
            auth(auth ->
                    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(each).build()));
            auth(auth -> auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(each)
                    .setRole(each)
                    .build()));
        }
        Permission permission = Permission.newBuilder()
                .setPermTypeValue(random.nextInt(3))
                .setKey(copyFromUtf8("key" + random.nextInt(KEYS)))
                .build();
        auth(auth -> auth.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder()
                .setName(name)
                .setPerm(permission)
                .build()));
        auth(auth -> auth.authEnable(AuthEnableRequest.getDefaultInstance()));
    }

    /** Gives every user the role root. */
    void grantRootToAll() {
        List<String> users = Calls.call(
                member,
                channel -> AuthGrpc.newBlockingStub(channel)
                        .userList(AuthUserListRequest.getDefaultInstance())
                        .getUsersList());
        for (String user : users) {
            auth(auth -> auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                    .setUser(user)
                    .setRole(Calls.ROOT)
                    .build()));
        }
    }

    private void auth(Function<AuthGrpc.AuthBlockingStub, ?> change) {
        Calls.change(member, channel -> change.apply(AuthGrpc.newBlockingStub(channel)));
    }

    void raiseAlarm(long memberId) {
        alarm(AlarmRequest.AlarmAction.ACTIVATE, memberId);
    }

    void disarm() {
        Calls.call(member, Content::alarms)
                .forEach(alarm -> alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm.getMemberID()));
    }

    private void alarm(AlarmRequest.AlarmAction action, long memberId) {
        AlarmRequest request = AlarmRequest.newBuilder()
                .setAction(action)
                .setAlarm(AlarmType.NOSPACE)
                .setMemberID(memberId)
                .build();
        Calls.call(member, channel -> MaintenanceGrpc.newBlockingStub(channel).alarm(request));
    }
}
