package dev.cairn.it.locks;

import static dev.cairn.it.locks.Session.outcome;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.authpb.Permission;
import dev.cairn.proto.etcdserverpb.LeaseGrantRequest;
import dev.cairn.proto.v3electionpb.CampaignRequest;
import dev.cairn.proto.v3electionpb.ElectionGrpc;
import dev.cairn.proto.v3electionpb.LeaderKey;
import dev.cairn.proto.v3electionpb.LeaderRequest;
import dev.cairn.proto.v3electionpb.LeaderResponse;
import dev.cairn.proto.v3electionpb.ProclaimRequest;
import dev.cairn.proto.v3electionpb.ResignRequest;
import dev.cairn.proto.v3lockpb.LockGrpc;
import dev.cairn.proto.v3lockpb.LockRequest;
import dev.cairn.proto.v3lockpb.UnlockRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: with authentication enabled, locks and elections have the same access rules as in etcd. Method: several users
 * make the same calls to our server and a real etcd: one may read and write the names' prefixes, one may only read
 * them, one may only write them, one has no permission, one sends an invalid token, one sends none.
 */
@Timeout(180)
class LocksWithUsersTest {

    private static final List<String> USERS = List.of("root", "both", "reader", "writer", "none");

    @TempDir
    Path directory;

    @Test
    void shouldAuthorizeAsEtcdDoes() throws Exception {
        List<String> ours = run(Programs.ours(), "ours");
        List<String> real = run(Programs.real("etcd"), "real");

        assertThat(ours).isEqualTo(real);
        assertThat(real)
                .contains("both locks: locked", "both leads: e", "none locks: UNKNOWN: etcdserver: permission denied");
    }

    private List<String> run(Path program, String name) throws Exception {
        List<String> transcript = new ArrayList<>();
        try (ServerProcess server = ServerProcess.start(program, directory.resolve(name), "--bcrypt-cost=4");
                StubClient client = StubClient.of(server).withDeadline(Duration.ofSeconds(Session.WAIT_SECONDS))) {
            addUsers(client);
            for (String user : USERS) {
                script(user, client.withToken(client.logIn(user, user)), transcript);
            }
            script("false token", client.withToken("no.token"), transcript);
            script("nobody", client, transcript);
        }
        return transcript;
    }

    /**
     * Makes every call of the two services as this user, with a lease created by the server and with a lease of the
     * user.
     */
    private static void script(String user, StubClient client, List<String> transcript) throws Exception {
        LockGrpc.LockBlockingStub locks = client.stub(LockGrpc::newBlockingStub);
        ElectionGrpc.ElectionBlockingStub elections = client.stub(ElectionGrpc::newBlockingStub);
        ByteString[] key = {bytes("l/nokey")};
        transcript.add(user + " locks: "
                + outcome(() -> {
                    key[0] = locks.lock(
                                    LockRequest.newBuilder().setName(bytes("l")).build())
                            .getKey();
                    return "locked";
                }));
        transcript.add(user + " unlocks: "
                + outcome(() -> locks.unlock(
                                UnlockRequest.newBuilder().setKey(key[0]).build())
                        .hasHeader()));
        transcript.add(user + " locks elsewhere: "
                + outcome(() -> locks.lock(LockRequest.newBuilder()
                                .setName(bytes("x-" + user))
                                .build())
                        .hasHeader()));
        transcript.add(user + " grants: "
                + outcome(() -> client.leases()
                        .leaseGrant(LeaseGrantRequest.newBuilder()
                                .setID(lease(user))
                                .setTTL(600)
                                .build())
                        .getTTL()));
        LeaderKey[] leader = {
            LeaderKey.newBuilder().setName(bytes("e")).setKey(bytes("e/1")).build()
        };
        transcript.add(user + " leads: "
                + outcome(() -> {
                    leader[0] = elections
                            .campaign(CampaignRequest.newBuilder()
                                    .setName(bytes("e"))
                                    .setLease(lease(user))
                                    .setValue(bytes(user))
                                    .build())
                            .getLeader();
                    return leader[0].getName().toStringUtf8();
                }));
        LeaderRequest who = LeaderRequest.newBuilder().setName(bytes("e")).build();
        transcript.add(user + " asks: "
                + outcome(() -> elections.leader(who).getKv().getValue().toStringUtf8()));
        if (leader[0].getLease() != 0) {
            transcript.add(user + " observes: "
                    + outcome(() -> {
                        Iterator<LeaderResponse> leaders = elections.observe(who);
                        return leaders.hasNext()
                                ? leaders.next().getKv().getValue().toStringUtf8()
                                : "nothing";
                    }));
        }
        transcript.add(user + " proclaims: "
                + outcome(() -> elections
                        .proclaim(ProclaimRequest.newBuilder()
                                .setLeader(leader[0])
                                .setValue(bytes("again"))
                                .build())
                        .hasHeader()));
        transcript.add(user + " resigns: "
                + outcome(() -> elections
                        .resign(ResignRequest.newBuilder().setLeader(leader[0]).build())
                        .hasHeader()));
    }

    private static void addUsers(StubClient client) {
        List<Boolean> done = new ArrayList<>();
        USERS.forEach(user -> done.add(client.addUser(user, user).hasHeader()));
        done.add(client.grantRole("root", "root").hasHeader());
        for (Permission.Type type : List.of(Permission.Type.READWRITE, Permission.Type.READ, Permission.Type.WRITE)) {
            String user =
                    type == Permission.Type.READWRITE ? "both" : type == Permission.Type.READ ? "reader" : "writer";
            done.add(client.addRole(user).hasHeader());
            for (String prefix : List.of("l/", "e/")) {
                var keys = Permission.newBuilder().setKey(bytes(prefix)).setRangeEnd(bytes(prefix.charAt(0) + "0"));
                done.add(client.permit(user, keys.setPermType(type)).hasHeader());
            }
            done.add(client.grantRole(user, user).hasHeader());
        }
        done.add(client.enableAuth().hasHeader());
        assertThat(done).containsOnly(true);
    }

    private static long lease(String user) {
        return 1 + Math.max(0, USERS.indexOf(user));
    }
}
