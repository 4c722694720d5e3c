package dev.cairn.it.past;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** What clients do to the data of a cluster, through one member. Confined to one thread. */
record Writes(ServerProcess member, Random random) {
    private static final int KEYS = 12;

    /** Puts and deletes keys, some of them with a new lease that outlives the test. */
    void keys(int count) {
        long lease = 1 + random.nextInt(Integer.MAX_VALUE);
        long seconds = 3600 + random.nextInt(3600);
        Calls.change(member, client -> client.grant(lease, seconds));
        List<TxnRequest> writes =
                Stream.generate(() -> write(lease)).limit(count).toList();
        Calls.call(member, client -> writes.stream().map(client.kv()::txn).toList());
        if (random.nextInt(4) == 0) {
            Calls.change(member, client -> client.revoke(lease));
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
        Calls.change(member, client -> client.compact(revision));
    }

    /** Adds a user with a role, and enables authentication. */
    void user() {
        String name = "user" + random.nextInt(1000);
        for (String each : List.of(Calls.ROOT, name)) {
            Calls.change(member, client -> client.addUser(each, Calls.PASSWORD));
            Calls.change(member, client -> client.addRole(each));
            Calls.change(member, client -> client.grantRole(each, each));
        }
        Permission.Builder permission = Permission.newBuilder()
                .setPermTypeValue(random.nextInt(3))
                .setKey(copyFromUtf8("key" + random.nextInt(KEYS)));
        Calls.change(member, client -> client.permit(name, permission));
        Calls.change(member, StubClient::enableAuth);
    }

    /** Gives every user the role root. */
    void grantRootToAll() {
        List<String> users = Calls.call(
                member,
                client -> client.auth()
                        .userList(AuthUserListRequest.getDefaultInstance())
                        .getUsersList());
        for (String user : users) {
            Calls.change(member, client -> client.grantRole(user, Calls.ROOT));
        }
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
        Calls.call(member, client -> client.maintenance().alarm(request));
    }
}
