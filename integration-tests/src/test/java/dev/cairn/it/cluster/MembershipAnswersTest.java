package dev.cairn.it.cluster;

import static dev.cairn.it.kit.ProcessCluster.LIMIT;
import static dev.cairn.it.process.Programs.ours;
import static dev.cairn.it.process.Programs.real;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.KvRequests;
import dev.cairn.it.kit.ProcessCluster;
import dev.cairn.it.kit.StubClient;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberPromoteRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MemberUpdateRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.testing.Ports;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: each call about the membership gets the answer that etcd gives, at each member and each size of the cluster,
 * and a removed member exits as etcd does. Method: both clusters shrink to one member. The pauses of writes are
 * printed.
 */
@Timeout(600)
class MembershipAnswersTest {
    private static final String OK = "OK";
    private static final String STOPPED = "UNAVAILABLE: etcdserver: server stopped";

    @TempDir
    Path directory;

    /** Who is removed, and who is asked. */
    enum Removal {
        LEADER_AT_FOLLOWER,
        FOLLOWER_AT_ITSELF,
        LEADER_AT_ITSELF,
        FOLLOWER_AT_LEADER
    }

    @ParameterizedTest
    @EnumSource(names = {"LEADER_AT_FOLLOWER", "FOLLOWER_AT_ITSELF"})
    void shouldAnswerAsEtcdWithUpToTwoMembers(Removal removal) {
        assertThat(shrink(ours(), 2, removal)).isEqualTo(shrink(real(), 2, removal));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("long")
    @Tag("comparisons")
    void shouldAnswerAsEtcdWithUpToFiveMembers(Removal removal) {
        assertThat(shrink(ours(), 5, removal)).isEqualTo(shrink(real(), 5, removal));
    }

    private List<String> shrink(Path program, int size, Removal removal) {
        String name = program.equals(real()) ? "etcd" : "Cairn";
        List<String> answers = new ArrayList<>();
        Path[] programs = Collections.nCopies(size, program).toArray(Path[]::new);
        // The strict check refuses changes for five seconds after each new connection.
        List<String> flags = List.of("--strict-reconfig-check=false");
        try (ProcessCluster cluster = ProcessCluster.bootstrap(directory.resolve(name), flags, programs)) {
            List<Integer> members = IntStream.range(0, size).boxed().collect(Collectors.toList());
            while (true) {
                // The leader comes first.
                Collections.swap(members, 0, members.indexOf(cluster.awaitLeader()));
                members.forEach(member -> answers.add(members.size() + " members: " + callAll(cluster.member(member))));
                if (members.size() == 1) {
                    return answers;
                }
                int victim = members.get(removal.name().startsWith("LEADER") ? 0 : 1);
                int asked = switch (removal) {
                    case LEADER_AT_FOLLOWER -> members.get(1);
                    case FOLLOWER_AT_LEADER -> members.get(0);
                    case LEADER_AT_ITSELF, FOLLOWER_AT_ITSELF -> victim;
                };
                members.remove((Integer) victim);
                long id = cluster.client(victim).status().getHeader().getMemberId();
                long begunNanos = System.nanoTime();
                String answer = outcome(() -> cluster.client(asked).cluster().memberRemove(removalOf(id)));
                // A member may stop before it has applied its own removal. Rarely, etcd then closes the connection.
                boolean mayStop = asked == victim && (answer.equals(STOPPED) || program.equals(real()));
                answers.add("removal: " + (mayStop ? OK : answer));
                StubClient survivor = cluster.client(members.get(0));
                ProcessCluster.poll("a write")
                        .until(() -> outcome(() -> put(survivor)).equals(OK));
                System.out.printf(
                        "%s, %s, %d remain: removal and write take %d ms%n",
                        name, removal, members.size(), (System.nanoTime() - begunNanos) / 1_000_000);
                answers.add("exit: " + cluster.member(victim).awaitEnd(LIMIT));
            }
        }
    }

    private static Object put(StubClient client) {
        return client.withDeadline(Duration.ofMillis(200))
                .kv()
                .put(KvRequests.putOf("key", "value").build());
    }

    /** Makes each call that leaves the voters as they are. */
    private static List<String> callAll(ServerProcess member) {
        try (StubClient client = StubClient.of(member)) {
            var calls = client.cluster();
            var list = MemberListRequest.newBuilder().setLinearizable(true).build();
            int before = calls.memberList(list).getMembersCount();
            var learner = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(unusedUrl());
            long id = calls.memberAdd(learner.build()).getMember().getID();
            long self = client.status().getHeader().getMemberId();
            var update = MemberUpdateRequest.newBuilder().setID(id).addPeerURLs(unusedUrl());
            var promote = MemberPromoteRequest.newBuilder();
            var move = MoveLeaderRequest.newBuilder();
            return List.of(
                    before + " listed",
                    outcome(() -> calls.memberAdd(
                            learner.setPeerURLs(0, member.peerUrl()).build())),
                    outcome(() -> calls.memberUpdate(update.build())),
                    outcome(() -> calls.memberPromote(promote.setID(id).build())),
                    outcome(() -> calls.memberPromote(promote.setID(self).build())),
                    outcome(() ->
                            client.maintenance().moveLeader(move.setTargetID(id).build())),
                    outcome(() -> client.maintenance()
                            .moveLeader(move.setTargetID(self).build())),
                    outcome(() -> calls.memberRemove(removalOf(id))),
                    outcome(() -> calls.memberRemove(removalOf(id))),
                    outcome(() -> calls.memberUpdate(update.build())));
        }
    }

    private static String unusedUrl() {
        return "http://127.0.0.1:" + Ports.next();
    }

    private static MemberRemoveRequest removalOf(long id) {
        return MemberRemoveRequest.newBuilder().setID(id).build();
    }

    private static String outcome(Supplier<?> call) {
        try {
            var ignored = call.get();
            return OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + ": " + e.getStatus().getDescription();
        }
    }
}
