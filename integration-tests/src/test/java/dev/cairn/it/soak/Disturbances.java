package dev.cairn.it.soak;

import static dev.cairn.it.kit.KvRequests.prefixOf;
import static dev.cairn.it.kit.KvRequests.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.cairn.it.kit.LeaseKeeper;
import dev.cairn.it.operations.FileDamage;
import dev.cairn.it.parallel.Parallel;
import dev.cairn.it.process.FailPointControl;
import dev.cairn.it.process.ServerProcess;
import dev.cairn.proto.etcdserverpb.AlarmRequest;
import dev.cairn.proto.etcdserverpb.AlarmRequest.AlarmAction;
import dev.cairn.proto.etcdserverpb.AlarmType;
import dev.cairn.proto.etcdserverpb.AuthDisableRequest;
import dev.cairn.proto.etcdserverpb.AuthUserChangePasswordRequest;
import dev.cairn.proto.etcdserverpb.Member;
import dev.cairn.proto.etcdserverpb.MemberAddRequest;
import dev.cairn.proto.etcdserverpb.MemberListRequest;
import dev.cairn.proto.etcdserverpb.MemberRemoveRequest;
import dev.cairn.proto.etcdserverpb.MoveLeaderRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries out the rows of {@link Disturbance}. Each runs on a thread of its own, beside one other row. */
final class Disturbances {
    /** Longer than the watchdog's limit, and than the TTL of the kept leases. */
    private static final int SECONDS = 6;

    private static final long UNKNOWN_MEMBER = 4711;
    private static final String UNSTARTED_URL = "https://127.0.0.1:1";

    private final SoakCluster members;
    private final Workloads workloads;
    private final MemberRepairs repairs;
    private final Supplier<SoakClient> clients;

    /** @param clients creates a client for the calling thread */
    Disturbances(SoakCluster members, Workloads workloads, MemberRepairs repairs, Supplier<SoakClient> clients) {
        this.members = members;
        this.workloads = workloads;
        this.repairs = repairs;
        this.clients = clients;
    }

    void stall(int member, String failPoint) {
        FailPointControl.set(members.process(member), failPoint, "1*sleep(\"" + SECONDS + "s\")");
        endure();
    }

    void putLargeValues(int member) {
        repeat(6, client -> client.put("/large/" + client.random.nextInt(10, 40), 1_400_000, 0));
    }

    void sortInTransactions(int member) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().setRequestPut(putOf("/sorted", ""));
        txn.addSuccessBuilder()
                .setRequestRange(prefixOf("/").setSortTarget(SortTarget.VALUE).setKeysOnly(true));
        TxnRequest request = txn.build();
        repeat(8, client -> client.at(member).txn(request.toBuilder()));
    }

    /** Thousands of leases are renewed at once on one stream, and then left to expire. */
    void floodWithLeases(int member) {
        try (LeaseKeeper keeper = new LeaseKeeper(members.client(member))) {
            repeat(16, client -> keeper.keep(workloads.grantShortLease(client)));
        }
    }

    void deleteManyKeys(int member) {
        workloads.fillAndDelete(clients.get());
    }

    void moveLeader(int member) {
        repeat(1, client -> {
            long target = client.any().status().getHeader().getMemberId();
            var _ = client.any()
                    .maintenance()
                    .moveLeader(
                            MoveLeaderRequest.newBuilder().setTargetID(target).build());
            Uninterruptibles.sleepUninterruptibly(1, TimeUnit.SECONDS);
        });
    }

    void addAndRemoveLearner(int member) {
        SoakClient client = clients.get();
        addLearner(client, UNSTARTED_URL);
        endure();
        removeLearner(client, UNSTARTED_URL);
    }

    /** etcd takes no part in a cluster with a quota. */
    void addAndRemoveEtcd(int member) {
        SoakClient client = clients.get();
        ServerProcess etcd = members.etcd();
        workloads.withoutQuota(client, () -> {
            addLearner(client, etcd.peerUrl());
            client.insist(
                    "the start of etcd", () -> members.joinEtcd(client.any().members()));
            endure();
            assertThat(etcd.isRunning()).as(etcd::logTail).isTrue();
            etcd.kill();
            removeLearner(client, etcd.peerUrl());
        });
    }

    private static void addLearner(SoakClient client, String url) {
        MemberAddRequest add = MemberAddRequest.newBuilder()
                .setIsLearner(true)
                .addPeerURLs(url)
                .build();
        client.insist("the addition of a learner", () -> {
            if (withUrl(client, url).isEmpty()) {
                var _ = client.any().cluster().memberAdd(add);
            }
        });
    }

    private static void removeLearner(SoakClient client, String url) {
        client.insist("the removal of a learner", () -> {
            for (long id : withUrl(client, url)) {
                var _ = client.any()
                        .cluster()
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
            }
        });
    }

    private static List<Long> withUrl(SoakClient client, String url) {
        MemberListRequest list =
                MemberListRequest.newBuilder().setLinearizable(true).build();
        return client.any().cluster().memberList(list).getMembersList().stream()
                .filter(member -> member.getPeerURLsList().contains(url))
                .map(Member::getID)
                .toList();
    }

    /** The certificate of the clients names a user with the role root. */
    void changeUsers(int member) {
        SoakClient client = clients.get();
        client.insist("authentication", () -> client.any().enableAuth());
        repeat(2, admin -> {
            var change = AuthUserChangePasswordRequest.newBuilder()
                    .setName("root")
                    .setPassword("p" + admin.random.nextInt());
            var _ = admin.any().auth().userChangePassword(change.build());
            Uninterruptibles.sleepUninterruptibly(200, TimeUnit.MILLISECONDS);
        });
        client.insist(
                "the end of authentication",
                () -> client.any().auth().authDisable(AuthDisableRequest.getDefaultInstance()));
    }

    void raiseAlarm(int member) {
        SoakClient client = clients.get();
        AlarmRequest.Builder alarm =
                AlarmRequest.newBuilder().setMemberID(UNKNOWN_MEMBER).setAlarm(AlarmType.NOSPACE);
        client.seen.expectNoSpace(true);
        client.insist(
                "the alarm",
                () -> client.any()
                        .maintenance()
                        .alarm(alarm.setAction(AlarmAction.ACTIVATE).build()));
        endure();
        client.insist(
                "its end",
                () -> client.any()
                        .maintenance()
                        .alarm(alarm.setAction(AlarmAction.DEACTIVATE).build()));
    }

    void pause(int member) {
        members.process(member).signal("STOP");
        endure();
        members.process(member).signal("CONT");
    }

    void kill(int member) {
        members.process(member).kill();
        endure();
        members.process(member).start();
    }

    void terminate(int member) {
        ServerProcess process = members.process(member);
        assertThat(process.terminate(SoakCluster.LIMIT)).as(process::logTail).isZero();
        endure();
        process.start();
    }

    void isolate(int member) {
        members.network.isolate(member);
        endure();
        members.network.heal();
    }

    void cutOneWay(int member) {
        members.network.cut(member, (member + 1) % SoakCluster.COUNT);
        endure();
        members.network.heal();
    }

    void damageStore(int member) {
        lose(member, process -> {
            process.signal("STOP");
            FileDamage.RECORDS.inflict(process.dataDirectory());
            process.signal("CONT");
        });
    }

    void damageLog(int member) {
        lose(member, process -> {
            process.kill();
            FileDamage.LOG.inflict(process.dataDirectory());
            process.start();
        });
    }

    void emptyDisk(int member) {
        lose(member, process -> {
            process.kill();
            process.withoutData().start();
        });
    }

    /** A member that may not repair itself again yet is only killed. */
    private void lose(int member, Consumer<ServerProcess> loss) {
        SoakClient client = clients.get();
        if (!repairs.isAllowed(member)) {
            client.seen.count("a kill in place of a loss");
            kill(member);
            return;
        }
        loss.accept(members.process(member));
        await("the repair of m" + member)
                .atMost(SoakCluster.LIMIT)
                .pollInSameThread()
                .untilAsserted(() -> assertThat(client.attempt(() -> repairs.checkRepaired(member)))
                        .isTrue());
    }

    /** Repeats a step on several threads, for as long as a disturbance lasts. */
    private void repeat(int threads, Consumer<SoakClient> step) {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        Parallel.forEach(Stream.generate(clients).limit(threads).toList(), client -> {
            while (System.nanoTime() - end < 0) {
                if (!client.attempt(() -> step.accept(client))) {
                    Uninterruptibles.sleepUninterruptibly(20, TimeUnit.MILLISECONDS);
                }
            }
        });
    }

    private static void endure() {
        Uninterruptibles.sleepUninterruptibly(SECONDS, TimeUnit.SECONDS);
    }
}
