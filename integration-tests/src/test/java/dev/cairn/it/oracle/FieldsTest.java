package dev.cairn.it.oracle;

import static dev.cairn.it.kit.KvRequests.putOf;
import static dev.cairn.it.kit.KvRequests.watchOf;
import static dev.cairn.testing.history.Messages.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.cairn.it.process.Programs;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.ClusterGrpc;
import dev.cairn.proto.etcdserverpb.DefragmentRequest;
import dev.cairn.proto.etcdserverpb.DowngradeRequest;
import dev.cairn.proto.etcdserverpb.HashRequest;
import dev.cairn.proto.etcdserverpb.HashResponse;
import dev.cairn.proto.etcdserverpb.MaintenanceGrpc;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MemberUpdateRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.ResponseHeader;
import dev.cairn.proto.etcdserverpb.SnapshotRequest;
import dev.cairn.proto.etcdserverpb.SnapshotResponse;
import dev.cairn.proto.etcdserverpb.StatusRequest;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import dev.cairn.proto.etcdserverpb.WatchCancelRequest;
import dev.cairn.proto.etcdserverpb.WatchCreateRequest;
import dev.cairn.proto.etcdserverpb.WatchProgressRequest;
import dev.cairn.proto.etcdserverpb.WatchRequest;
import dev.cairn.proto.etcdserverpb.WatchResponse;
import dev.cairn.proto.mvccpb.Event;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: fields that the generated calls do not cover have the same values as in etcd. Method: one script for each
 * service, run against our server and a real etcd. The responses must be equal, except for values that each server
 * chooses: its IDs and the pages of its database.
 */
@Timeout(240)
class FieldsTest {
    private static final int DIGEST_BYTES = 32;
    private static final int LARGE = 700_000;
    private static final int LARGE_KEYS = 4;

    private static final Set<String> EXERCISED = new TreeSet<>();

    @TempDir
    Path directory;

    /** Verifies the entries for this test in the coverage table. */
    @AfterAll
    static void shouldExerciseWhatTheTableSays() throws IOException {
        ApiCoverage.read().verify(FieldsTest.class, EXERCISED);
    }

    private interface Script {
        void run(ServerProcess server, CensusClient client, List<String> answers) throws Exception;
    }

    private List<String> onBoth(Script script) throws Exception {
        List<List<String>> both = new ArrayList<>();
        for (Path program : List.of(Programs.ours(), Programs.real("etcd"))) {
            List<String> answers = new ArrayList<>();
            try (ServerProcess server = ServerProcess.start(program, directory.resolve("server" + both.size()));
                    CensusClient client = new CensusClient(server)) {
                script.run(server, client, answers);
                if (both.isEmpty()) {
                    client.addTo(EXERCISED);
                }
            }
            both.add(answers);
        }
        assertThat(both.get(0)).isNotEmpty().isEqualTo(both.get(1));
        return both.get(1);
    }

    @Test
    void shouldTellOfItsMembersAfterEachChange() throws Exception {
        List<String> answers = onBoth((server, client, told) -> {
            ClusterGrpc.ClusterBlockingStub cluster = client.stub(ClusterGrpc::newBlockingStub);
            var added = cluster.memberAdd(MemberAddRequest.newBuilder()
                    .setIsLearner(true)
                    .addPeerURLs("http://127.0.0.1:9")
                    .build());
            long learner = added.getMember().getID();
            told.add("added " + header(added.getHeader()) + members(List.of(added.getMember()), learner)
                    + members(added.getMembersList(), learner));
            var updated = cluster.memberUpdate(MemberUpdateRequest.newBuilder()
                    .setID(learner)
                    .addPeerURLs("http://127.0.0.1:10")
                    .build());
            told.add("updated " + header(updated.getHeader()) + members(updated.getMembersList(), learner));
            var list = cluster.memberList(MemberListRequest.getDefaultInstance());
            told.add("listed " + header(list.getHeader()) + members(list.getMembersList(), learner));
            var removed = cluster.memberRemove(
                    MemberRemoveRequest.newBuilder().setID(learner).build());
            told.add("removed " + header(removed.getHeader()) + members(removed.getMembersList(), learner));
        });

        assertThat(answers).hasSize(4).first().asString().contains("the other, learner");
    }

    @Test
    void shouldMaintainItself() throws Exception {
        List<String> answers = onBoth((server, client, told) -> {
            server.awaitStorageVersion();
            MaintenanceGrpc.MaintenanceBlockingStub maintenance = client.stub(MaintenanceGrpc::newBlockingStub);
            put(client, "k", "v");
            HashResponse hash = maintenance.hash(HashRequest.getDefaultInstance());
            told.add("hash " + header(hash.getHeader()) + (hash.getHash() != 0));
            told.add("hash stays "
                    + (hash.getHash()
                            == maintenance
                                    .hash(HashRequest.getDefaultInstance())
                                    .getHash()));
            // LeaderHintTest checks the headers of these three, which etcd 3.7 does not send.
            told.add("defragment "
                    + text(maintenance.defragment(DefragmentRequest.getDefaultInstance()).toBuilder()
                            .clearHeader()
                            .build()));
            told.add("snapshot " + snapshot(maintenance.snapshot(SnapshotRequest.getDefaultInstance())));
            var status = maintenance.status(StatusRequest.getDefaultInstance());
            told.add("move "
                    + text(maintenance
                            .moveLeader(MoveLeaderRequest.newBuilder()
                                    .setTargetID(status.getHeader().getMemberId())
                                    .build())
                            .toBuilder()
                            .clearHeader()
                            .build()));
            told.add("status " + status.hasDowngradeInfo() + text(status.getDowngradeInfo()));
            var downgrade = maintenance.downgrade(DowngradeRequest.newBuilder()
                    .setAction(DowngradeRequest.DowngradeAction.ENABLE)
                    .setVersion("3.6")
                    .build());
            told.add("downgrade " + downgrade.hasHeader() + downgrade.getVersion());
            told.add("status "
                    + text(maintenance
                            .status(StatusRequest.getDefaultInstance())
                            .getDowngradeInfo()));
        });

        assertThat(answers).contains("status enabled: true targetVersion: \"3.6.0\"");
    }

    @Test
    void shouldWatchCancelAndTellItsProgress() throws Exception {
        List<String> answers = onBoth((server, client, told) -> {
            var create = WatchCreateRequest.newBuilder()
                    .setKey(bytes("k"))
                    .setWatchId(5)
                    .setPrevKv(true);
            var watch = client.stubs.watch(watchOf(create));
            told.add("created " + describe(watch.next()));
            put(client, "k", "v");
            told.add("event " + describe(watch.next()));
            put(client, "k", "w");
            told.add("event " + describe(watch.next()));
            watch.send(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
            told.add("progress " + describe(watch.next()));
            watch.send(WatchRequest.newBuilder()
                    .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(5))
                    .build());
            told.add("cancelled " + describe(watch.next()));
            watch.halfClose();
        });

        assertThat(answers).hasSize(5).last().asString().contains("watch 5 canceled");
    }

    @Test
    void shouldCutALargeRevisionWhereFragmentsAreWanted() throws Exception {
        List<String> answers = onBoth((server, client, told) -> {
            var keys = WatchCreateRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l"));
            var watch = client.stubs
                    .withLargeResponses()
                    .watch(watchOf(keys.setPrevKv(true).setFragment(true)));
            told.add("created " + describe(watch.next()));
            TxnRequest.Builder deletion = TxnRequest.newBuilder();
            for (int i = 0; i < LARGE_KEYS; i++) {
                put(client, "k" + i, "v".repeat(LARGE));
                assertThat(describe(watch.next())).contains("k" + i);
                deletion.addSuccessBuilder().setRequestPut(putOf("k" + i, ""));
            }
            var done = client.stubs.txn(deletion);
            assertThat(done.getSucceeded()).isTrue();
            String last = "fragment";
            while (last.contains("fragment")) {
                last = describe(watch.next());
                told.add(last);
            }
        });

        assertThat(answers).hasSizeGreaterThan(2);
    }

    private static String describe(WatchResponse response) {
        StringBuilder text = new StringBuilder(header(response.getHeader()))
                .append(" watch ")
                .append(response.getWatchId())
                .append(response.getCreated() ? " created" : "")
                .append(response.getCanceled() ? " canceled" : "")
                .append(response.getFragment() ? " fragment" : "")
                .append(response.getCancelReason());
        for (Event event : response.getEventsList()) {
            text.append(" " + event.getType() + event.getKv().getKey().toStringUtf8()
                    + event.getKv().getModRevision());
            text.append(" was " + event.getPrevKv().getValue().size());
        }
        return text.toString();
    }

    /** Makes the checks of a client that receives a snapshot: the total size, and the digest at the end. */
    private static String snapshot(Iterator<SnapshotResponse> responses) throws Exception {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        String text = "";
        byte[] last = {};
        while (responses.hasNext()) {
            digest.update(last);
            SnapshotResponse response = responses.next();
            last = response.getBlob().toByteArray();
            text = response.getVersion() + " left " + response.getRemainingBytes();
        }
        assertThat(last).hasSize(DIGEST_BYTES);
        return text + " digest " + Arrays.equals(last, digest.digest());
    }

    private static String header(ResponseHeader header) {
        return "[" + (header.getClusterId() != 0) + (header.getMemberId() != 0) + header.getRevision()
                + (header.getRaftTerm() != 0) + "]";
    }

    private static String members(List<Member> members, long other) {
        List<String> texts = new ArrayList<>();
        for (Member member : members) {
            boolean isOther = member.getID() == other;
            texts.add((isOther ? "the other" + member.getPeerURLsList() : "self" + member.getPeerURLsCount()) + ", "
                    + (member.getIsLearner() ? "learner" : "voter") + member.getName() + member.getClientURLsCount());
        }
        texts.sort(null);
        return texts.toString().replaceAll("\\[http[^]]*]", "");
    }

    private static void put(CensusClient client, String key, String value) {
        var done = client.stubs.kv().put(putOf(key, value).build());
        assertThat(done.hasHeader()).isTrue();
    }

    private static String text(Message message) {
        return TextFormat.printer().emittingSingleLine(true).printToString(message);
    }
}
