package dev.cairn.it.past;

import static dev.cairn.it.kit.KvRequests.prefixOf;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.AlarmMember;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AuthGrpc;
import dev.cairn.proto.etcdserverpb.AuthRoleGetRequest;
import dev.cairn.proto.etcdserverpb.AuthRoleListRequest;
import dev.cairn.proto.etcdserverpb.AuthUserGetRequest;
import dev.cairn.proto.etcdserverpb.AuthUserListRequest;
import dev.cairn.proto.etcdserverpb.LeaseTimeToLiveResponse;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * All that a member reports about its data. Immutable.
 *
 * @param keys the keys at each revision that is not compacted, the newest first
 * @param leases the granted time and the keys of each lease
 * @param users the roles of each user, and the outcome of a login
 */
record Content(
        long revision,
        List<List<KeyValue>> keys,
        Map<Long, String> leases,
        Map<String, String> users,
        Map<String, List<Permission>> roles,
        Set<AlarmMember> alarms) {

    static Content of(ServerProcess member) {
        return Calls.call(member, client -> {
            long revision = revision(client);
            return new Content(
                    revision, keys(client, revision), leases(client), users(client), roles(client), alarms(client));
        });
    }

    static long revision(StubClient client) {
        return client.get("\0").getHeader().getRevision();
    }

    static Set<AlarmMember> alarms(StubClient client) {
        return Set.copyOf(
                client.maintenance().alarm(AlarmRequest.getDefaultInstance()).getAlarmsList());
    }

    private static List<List<KeyValue>> keys(StubClient client, long newest) {
        List<List<KeyValue>> keys = new ArrayList<>();
        RangeRequest.Builder all = prefixOf("").setSerializable(true);
        try {
            for (long revision = newest; revision > 0; revision--) {
                keys.add(client.get(all.setRevision(revision)).getKvsList());
            }
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.OUT_OF_RANGE) {
                throw e;
            }
        }
        return keys;
    }

    private static Map<Long, String> leases(StubClient client) {

        Map<Long, String> leases = new TreeMap<>();
        for (long lease : client.leaseIds()) {
            LeaseTimeToLiveResponse found = client.timeToLive(lease);
            leases.put(
                    lease,
                    found.getGrantedTTL() + " "
                            + found.getKeysList().stream()
                                    .map(ByteString::toStringUtf8)
                                    .sorted()
                                    .toList());
        }
        return leases;
    }

    private static Map<String, String> users(StubClient client) {
        AuthGrpc.AuthBlockingStub auth = client.auth();
        Map<String, String> users = new TreeMap<>();
        for (String name :
                auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
            List<String> roles = auth.userGet(
                            AuthUserGetRequest.newBuilder().setName(name).build())
                    .getRolesList();
            users.put(name, roles + " " + login(client, name));
        }
        return users;
    }

    private static String login(StubClient client, String name) {
        try {
            return client.logIn(name, Calls.PASSWORD).isEmpty() ? "no token" : "token";
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.FAILED_PRECONDITION) {
                throw e;
            }
            return String.valueOf(e.getMessage());
        }
    }

    private static Map<String, List<Permission>> roles(StubClient client) {
        AuthGrpc.AuthBlockingStub auth = client.auth();
        Map<String, List<Permission>> roles = new TreeMap<>();
        for (String name :
                auth.roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
            // Releases differ in how they display the permissions of the role root, which are not stored.
            roles.put(
                    name,
                    name.equals(Calls.ROOT)
                            ? List.of()
                            : auth.roleGet(AuthRoleGetRequest.newBuilder()
                                            .setRole(name)
                                            .build())
                                    .getPermList());
        }
        return roles;
    }
}
