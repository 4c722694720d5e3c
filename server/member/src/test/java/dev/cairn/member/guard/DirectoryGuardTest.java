package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.member.loop.MemberLoops;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StopException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Guards on real files, which present their IDs to each other. */
class DirectoryGuardTest {
    private static final long CLUSTER = 0xc1;

    private final AtomicLong nextId = new AtomicLong(0xd0);
    private Cluster.View view = voters(3);

    @TempDir
    Path root;

    @Test
    void shouldAdmitTheSameDirectoryAfterRestarts() throws Exception {
        assertThat(meet(new Node(1, "a"), new Node(2, "b"))).isTrue();

        Node first = new Node(1, "a");
        assertThat(meet(first, new Node(2, "b"))).isTrue();
        assertThat(first.guard.introduction()).isEqualTo("1=d0,2=d1");
    }

    @Test
    void shouldRefuseANewDirectoryWithoutAQuorumAndLearnNothing() throws Exception {
        meet(new Node(1, "a"), new Node(2, "b"));
        Node witness = new Node(1, "a");
        Node emptied = new Node(2, "new", "--name=m2", "--initial-advertise-peer-urls=http://127.0.0.1:2");

        assertThat(witness.guard.admits(emptied.guard.introduction())).isFalse();
        assertThat(emptied.guard.admits(witness.guard.introduction())).isFalse();

        witness.work();
        assertThatThrownBy(emptied::work)
                .matches(failure -> reasonOf(failure) instanceof StopReason.RefusedDirectory)
                .hasMessageContaining("etcdutl member replace");
        assertThat(emptied.inbox.isHeld()).isTrue();
        assertThat(emptied.guard.admits(new Node(3, "c").guard.introduction())).isFalse();
        assertThat(meet(new Node(2, "new"), new Node(1, "restored as well"))).isTrue();
        assertThat(meet(witness, new Node(2, "b"))).isTrue();
    }

    @Test
    void shouldRefuseAMemberThatItKnowsOnlyFromAnother() throws Exception {
        Node first = new Node(1, "a");
        meet(first, new Node(2, "b"));
        meet(first, new Node(3, "c"));

        assertThat(new Node(3, "c").guard.admits(new Node(2, "new").guard.introduction()))
                .isFalse();
    }

    @Test
    void shouldHoldMessagesUntilAllThatWasLearnedIsDurable() throws Exception {
        Node node = new Node(1, "a");
        node.guard.admits("2=b");
        node.guard.doWork(0);
        node.guard.admits("3=c");
        assertThat(node.inbox.isHeld()).isTrue();

        node.syncs.remove().run();
        assertThat(node.inbox.isHeld()).isTrue();
        node.work();
        assertThat(node.inbox.isHeld()).isFalse();
        node.guard.admits("3=c,2=b");
        assertThat(node.inbox.isHeld()).isFalse();
    }

    @Test
    void shouldEndAMemberThatHasServedOnlyForAMajority() throws Exception {
        view = voters(5);
        new Node(1, "a").serve();
        Node node = new Node(1, "a");

        assertThat(node.guard.admits("2=b,1=f")).isFalse();
        assertThat(node.guard.admits("3=c,1=f")).isFalse();
        assertThat(node.guard.admits("2=bb")).isTrue();
        assertThat(node.guard.admits("4=d,1=f")).isFalse();
        node.work();

        node.guard.admits("5=e,1=f");
        assertThatThrownBy(node::work).hasMessageContaining("known to 3, 4, 5 by");
    }

    @Test
    void shouldAcceptTheDirectoryOfALearnerWithoutATrial() throws Exception {
        Member learner = new Member(2, List.of(), true, "", List.of());
        view = new Cluster.View(List.of(view.members().get(0), learner), Set.of(), null, null);
        for (Node node : List.of(new Node(1, "voter"), new Node(2, "learner"))) {
            node.guard.published();
            node.work();
            node.work();
        }

        assertThat(DirectoryIdFile.servedIds(root.resolve("voter"))).isEmpty();
        assertThat(DirectoryIdFile.servedIds(root.resolve("learner"))).startsWith("2=d1");
    }

    /** The flags of the first member of a cluster that has grown name only that member. */
    @Test
    void shouldEndASoleInitialMemberThatHasForgottenItsCluster() throws Exception {
        view = voters(1);
        Node fresh = new Node(1, "a");
        fresh.guard.published();
        fresh.work();
        fresh.guard.admits("2=b,1=f");
        assertThatThrownBy(fresh::work).matches(failure -> reasonOf(failure) instanceof StopReason.RefusedDirectory);
    }

    @Test
    void shouldNotEndAMemberThatHasServedForStrangers() throws Exception {
        Node node = new Node(1, "a");
        node.serve();
        for (int i = 0; i < 2 * DirectoryIds.MEMBERS_MAX; i++) {
            assertThat(node.guard.admits("a" + i + "=1,1=f")).isFalse();
        }
        node.guard.admits("2=b,1=f");
        node.work();

        node.guard.admits("3=c,1=f");
        assertThatThrownBy(node::work).hasMessageContaining("known to 2, 3 by");
    }

    @Test
    void shouldNotEndForRemovedMembersOrWhenForcedToANewCluster() throws Exception {
        Node forced = forced("a");
        assertThat(forced.guard.admits("2=b,1=f")).isFalse();
        forced.work();

        view = new Cluster.View(voters(1).members(), Set.of(2L), null, null);
        Node node = new Node(1, "a");
        assertThat(node.guard.admits("2=b,1=f")).isFalse();
        node.work();
    }

    @Test
    void shouldKeepRemovedMembersButLearnNone() throws Exception {
        Node node = new Node(1, "a");
        node.guard.admits("2=b,4=d");
        view = new Cluster.View(view.members(), Set.of(4L, 5L), null, null);
        node.guard.admits("3=c,5=e");

        assertThat(node.guard.introduction()).isEqualTo("1=d0,2=b,4=d,3=c");
    }

    @Test
    void shouldMakeRoomForMembersAmongTooManyStrangers() throws Exception {
        Node node = new Node(1, "a");
        node.guard.admits("2=b");
        for (int i = 1; i < DirectoryIds.MEMBERS_MAX - 1; i++) {
            node.guard.admits("f" + i + "=1");
        }
        node.guard.admits("3=c");

        assertThat(node.guard.introduction()).isEqualTo("1=d0,2=b,3=c");
    }

    @Test
    void shouldAgreeOnABootstrapIdAndKeepIt() throws Exception {
        Node second = new Node(2, "b");
        Node third = new Node(3, "c");
        meet(second, third);
        assertThat(second.guard.bootstrapId()).isZero();
        second.serve();
        third.serve();
        Node late = new Node(1, "a");
        meet(late, third);
        late.serve();

        assertThat(List.of(new Node(1, "a"), new Node(2, "b"), new Node(3, "c")))
                .allSatisfy(node -> assertThat(node.guard.bootstrapId()).isEqualTo(0xd0));
    }

    @Test
    void shouldKeepTheLowerOfTwoIdsThatOneBootstrapHasChosen() throws Exception {
        Node first = new Node(1, "a");
        Node second = new Node(2, "b");
        String third = new Node(3, "c").guard.introduction();
        for (Node node : List.of(first, second)) {
            node.guard.admits(third);
            node.serve();
        }
        assertThat(first.guard.bootstrapId()).isNotEqualTo(second.guard.bootstrapId());

        assertThat(meet(first, second)).isTrue();
        assertThat(new Node(2, "b").guard.bootstrapId()).isEqualTo(0xd0).isEqualTo(first.guard.bootstrapId());
    }

    /** The member that is missing may run etcd, or may have chosen an ID while the others did. */
    @Test
    void shouldChooseNoBootstrapIdUntilItKnowsAllWhoHaveRun() throws Exception {
        view = new Cluster.View(
                view.members().stream()
                        .map(member -> member.withAttributes("m", List.of("http://127.0.0.1:1")))
                        .toList(),
                Set.of(),
                null,
                null);
        Node node = new Node(1, "a");
        node.guard.admits("2=b");
        node.serve();
        assertThat(node.guard.bootstrapId()).isZero();

        node.guard.admits("3=c");
        node.work();
        assertThat(new Node(1, "a").guard.bootstrapId()).isEqualTo(0xd0);
    }

    @Test
    void shouldNotEndForInventedMembersOfAnotherBootstrap() throws Exception {
        new Node(1, "a").serve();
        Node starting = new Node(1, "a");

        for (String stranger : List.of("7", "8", "9")) {
            assertThat(starting.guard.admits(stranger + "=e,0=e")).isFalse();
        }

        starting.work();
        assertThat(meet(starting, new Node(2, "b"))).isTrue();
    }

    /** Member IDs that the directory has as voters, or has removed. */
    @ParameterizedTest
    @CsvSource({"2, 3", "4, 5"})
    void shouldStayApartFromAnotherBootstrapAndEndWithoutAQuorum(int one, int two) throws Exception {
        view = new Cluster.View(view.members(), Set.of(4L, 5L), null, null);
        Node serving = new Node(1, "a");
        serving.serve();
        String before = serving.guard.introduction();
        assertThat(serving.guard.admits(one + "=e,0=e")).isFalse();
        assertThat(serving.guard.admits(two + "=f,0=e")).isFalse();
        serving.work();

        Node returned = new Node(1, "a");
        assertThat(returned.guard.admits(one + "=e,0=e")).isFalse();
        returned.work();
        assertThat(returned.guard.admits(two + "=f,0=e")).isFalse();
        assertThatThrownBy(returned::work).hasMessageContainingAll("of the bootstrap with ID d0", "do not delete it");
        assertThat(new Node(1, "a").guard.introduction()).isEqualTo(before);
    }

    @Test
    void shouldNotTakeADirectoryThatBothHaveMetAsProofOfOneBootstrap() throws Exception {
        Node node = new Node(1, "a");
        node.guard.admits("2=b,7=77");
        node.serve();

        assertThat(node.guard.admits("3=c,7=77,2=bb,0=1")).isFalse();
    }

    @Test
    void shouldLeaveADirectoryOfAnotherBootstrapToAPersonEvenIfItHasHardlyServed() throws Exception {
        Node node = new Node(1, "a");
        node.guard.published();
        node.guard.admits("2=b,1=f,0=f");

        assertThatThrownBy(node::work)
                .isInstanceOfSatisfying(
                        StopException.class,
                        refused -> assertThat(refused.reason()).isEqualTo(new StopReason.RefusedDirectory(false)));
    }

    /** A member that is added replays the log, so it dials the former members before it serves. */
    @Test
    void shouldKeepAForcedClusterApartFromItsFormerMembersAndEndNone() throws Exception {
        Node first = new Node(1, "a");
        first.serve();
        List<Node> former = List.of(new Node(2, "b"), new Node(3, "c"));
        for (Node node : former) {
            meet(first, node);
        }
        DirectoryIdFile.rebootstrap(root.resolve("a"), new MemberIdentity(CLUSTER, 1), 0xf0);
        Node forced = forced("a");
        Node added = new Node(4, "d");
        assertThat(meet(added, forced)).isTrue();

        for (Node node : former) {
            assertThat(meet(forced, node)).isFalse();
            assertThat(meet(added, node)).isFalse();
            assertThat(forced.guard.isForeign(node.guard.introduction()))
                    .as("not told of its removal")
                    .isFalse();
            assertThat(node.guard.bootstrapId()).isEqualTo(0xd0);
        }
        assertThat(added.guard.bootstrapId()).isEqualTo(0xf0).isEqualTo(forced.guard.bootstrapId());
    }

    @Test
    void shouldRefuseOrReadAnyText() throws Exception {
        long seed = Seed.choose();
        Random random = new Random(seed);
        Node node = forced("a");
        for (int i = 0; i < 5000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(random.nextInt(12), 0, 9).forEach(at -> text.append("12f==,,- ".charAt(at)));
            if (node.guard.admits(text.toString())) {
                assertThat(text).as("seed %s", seed).matches("\\w+=\\w+(,\\w+=\\w+)*");
            }
        }
        assertThat(node.guard.introduction()).startsWith("1=d0,");
    }

    @Test
    void shouldTakeANewIdAfterAnyDamageOfTheFile() throws Exception {
        meet(new Node(1, "a"), new Node(2, "b"));
        Path file = root.resolve("a").resolve(DirectoryIdFile.NAME);
        byte[] intact = Files.readAllBytes(file);
        for (int i = 0; i < intact.length; i += 3) {
            byte[] damaged = intact.clone();
            damaged[i] ^= 1;
            Files.write(file, damaged);
            assertThat(new Node(1, "a").guard.introduction())
                    .as("byte %s", i)
                    .isEqualTo("1=" + Long.toHexString(nextId.get() - 1));
        }
        Files.write(file, intact);
        assertThat(new Node(3, "a").guard.introduction()).doesNotContain("1=");
    }

    @Test
    void shouldRefuseAnEmptiedMemberWhoseSettingsStillForce() throws Exception {
        Node emptied = new Node(1, "new", "--force-new-cluster");
        emptied.guard.admits("2=b,1=f");
        assertThatThrownBy(emptied::work).matches(failure -> reasonOf(failure) instanceof StopReason.RefusedDirectory);
    }

    /** Member 2 has directory d0, and bootstrap d0 if it has served. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # cluster | the survivor's IDs | served | stands down
            c1 | 1=a,2=d0      | false | true
            c1 | 1=a,0=d0      | true  | true
            0  | 1=a,2=d0      | false | true
            c1 | none          | true  | true
            c1 | none          | false | false
            c1 | 1=a,2=b,0=d0  | true  | false
            c1 | 1=a,0=a       | true  | false
            c2 | none          | true  | false
            """)
    void shouldStandDownOnlyForARecoveryOfItsOwnHistory(String cluster, String ids, boolean served, boolean stands)
            throws Exception {
        Node node = new Node(2, "b");
        if (served) {
            node.serve();
        }
        // A second recovery has followed.
        String record = SupersededClusters.NONE
                .and(Long.parseLong(cluster, 16), DirectoryIds.parse(ids), view.members())
                .and(0xc3, DirectoryIds.parse("9=9,0=9"), view.members())
                .toString();

        assertThat(node.succession.standsDownFor(1, url(1), record)).isEqualTo(stands);
        assertThat(node.inbox.isHeld()).isEqualTo(stands);
        assertThat(node.guard.admits("3=c")).isEqualTo(!stands);
        StopReason expected = stands ? new StopReason.Superseded() : null;
        assertThat(reasonOf(catchThrowable(node::work))).isEqualTo(expected);
        assertThat(reasonOf(catchThrowable(() -> StandDown.checkNotRecorded(root.resolve("b")))))
                .isEqualTo(expected);
    }

    private static @Nullable StopReason reasonOf(@Nullable Throwable failure) {
        return failure == null ? null : StopReason.of(failure);
    }

    @Test
    void shouldNotStandDownForACloneOrAFormerMember() throws Exception {
        Node node = new Node(2, "b");
        String record = SupersededClusters.NONE
                .and(CLUSTER, DirectoryIds.parse("1=a,2=d0"), view.members())
                .toString();
        List<Member> members = voters(4).members();

        view = voters(4);
        assertThat(node.succession.standsDownFor(4, url(4), record))
                .as("a clone's URL is added")
                .isFalse();
        view = new Cluster.View(members.subList(1, 3), Set.of(1L), null, null);
        assertThat(node.succession.standsDownFor(1, url(1), record))
                .as("a removed member")
                .isFalse();
        view = voters(1);
        assertThat(node.succession.standsDownFor(1, url(1), record))
                .as("a replay of the log")
                .isFalse();
        view = voters(3);
        for (int length = 0; length < record.lastIndexOf('/') + 2; length++) {
            assertThat(node.succession.standsDownFor(1, url(1), record.substring(0, length)))
                    .isFalse();
        }
        node.work();
        assertThat(node.succession.standsDownFor(1, url(1), record)).isTrue();
    }

    @Test
    void shouldKeepAnInheritedRecordThatFitsIntoAHeader() throws Exception {
        SupersededClusters record = SupersededClusters.NONE;
        for (int cluster = 1; cluster <= 0x100; cluster++) {
            record = record.and(cluster, null, view.members());
        }
        Node node = new Node(2, "b");
        node.succession.inherit("");
        node.succession.inherit(record.toString());
        node.succession.inherit("");
        node.work();
        assertThat(new Node(2, "b").succession.superseded())
                .isEqualTo(record.toString())
                .startsWith("100/")
                .hasSizeBetween(2900, 3000);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldLetOnlyASoleVoterWaitForItsLearnerAndNotForLong(boolean answers) throws Exception {
        assertThat(new Node(1, "of three").succession.mayServe()).isDone();
        view = voters(1);
        assertThat(new Node(1, "alone").succession.mayServe()).isDone();

        Member learner = new Member(2, List.of(url(2)), true, "", List.of());
        view = new Cluster.View(List.of(view.members().get(0), learner), Set.of(), null, null);
        Node node = new Node(1, "a");
        node.guard.published();
        node.work();
        assertThat(node.succession.mayServe()).isNotDone();
        assertThat(node.guard.nextDeadlineNanos()).isEqualTo(Succession.ANSWER_WAIT_NANOS);
        CompletableFuture<Void> heard = node.succession.mayServe();
        if (answers) {
            node.succession.standsDownFor(2, url(2), "");
        }
        node.guard.doWork(answers ? 0 : Succession.ANSWER_WAIT_NANOS);
        assertThat(heard).isDone();
    }

    /** Member 1 at its first start after a recovery of directories a, b and c. */
    private Node recovered() throws Exception {
        SupersededClusters.NONE
                .and(0xc0, DirectoryIds.parse("1=a,2=b,3=c,0=a"), view.members())
                .storePending(Files.createDirectories(root.resolve("a")));
        view = voters(1);
        Node node = new Node(1, "a");
        node.guard.published();
        node.work();
        return node;
    }

    @Test
    void shouldNotBeginARecoveryWhileTheOldClusterHasAQuorum() throws Exception {
        Node node = recovered();
        node.succession.calledByQuorum(0xc0, "2=b,1=a,0=a");
        assertThatThrownBy(() -> node.guard.doWork(Succession.PENDING_NANOS))
                .hasMessageContaining("the old one still has a quorum");
        assertThat(node.succession.mayServe()).isNotDone();
        assertThat(node.succession.superseded()).isEmpty();
        assertThatThrownBy(() -> StandDown.checkNotRecorded(root.resolve("a")))
                .hasMessageContaining("the old one still has a quorum");
    }

    @Test
    void shouldBeginARecoveryOnceAndForGood() throws Exception {
        Node node = recovered();
        node.succession.calledByQuorum(0xc9, "2=b,1=a,0=a");
        node.succession.calledByQuorum(0xc0, "2=e,1=f,0=f");
        node.succession.calledByQuorum(0xc0, "");
        node.guard.doWork(Succession.PENDING_NANOS - 1);
        assertThat(node.succession.mayServe()).isNotDone();
        assertThat(node.succession.superseded()).isEmpty();
        assertThat(node.guard.isForeign("2=b,1=a,0=a")).isTrue();

        node.guard.doWork(node.guard.nextDeadlineNanos());
        for (Node begun : List.of(node, new Node(1, "a"))) {
            begun.succession.calledByQuorum(0xc0, "2=b,1=a,0=a");
            begun.work();
            assertThat(begun.succession.mayServe()).isDone();
            assertThat(begun.succession.superseded()).startsWith("c0/a/");
        }
    }

    /** Neither etcd nor an earlier build ends the wait on record, and a grown cluster needs its peers to start. */
    @Test
    void shouldAdmitTheMembersThatARecoveredClusterHasGainedUnderEtcd() throws Exception {
        Node node = recovered();
        view = new Cluster.View(
                List.of(view.members().get(0), voters(4).members().get(3)), Set.of(), null, null);
        assertThat(node.guard.admits("4=d")).isTrue();
        node.work();
        assertThat(node.succession.mayServe()).isDone();
        assertThat(root.resolve("a/supersedes")).exists();
    }

    @Test
    void shouldCountOnlyVotersForAQuorum() throws Exception {
        assertThat(new Node(1, "a").succession.hasQuorum(peer -> peer == 4)).isFalse();
        assertThat(new Node(1, "a").succession.hasQuorum(peer -> peer == 3)).isTrue();
        assertThat(new Node(4, "d").succession.hasQuorum(peer -> peer == 3)).isFalse();
    }

    /** The files of etcd have no random IDs, so the record names the forced member like its former peers. */
    @Test
    void shouldNotStandDownForItsOwnRecord() throws Exception {
        Node forced = forced("a");
        forced.serve();
        assertThat(forced.succession.standsDownFor(2, url(2), forced.succession.superseded()))
                .isFalse();
    }

    /** Member 1 after it has forced a new cluster. */
    private Node forced(String directory) throws IOException {
        SupersededClusters.NONE
                .and(CLUSTER, null, view.members())
                .store(Files.createDirectories(root.resolve(directory)));
        return new Node(1, directory, "--force-new-cluster");
    }

    private static String url(long member) {
        return "http://127.0.0.1:" + member;
    }

    private static boolean meet(Node asking, Node asked) throws Exception {
        boolean admitted = asked.guard.admits(asking.guard.introduction());
        assertThat(asking.guard.admits(asked.guard.introduction())).isEqualTo(admitted);
        asking.work();
        asked.work();
        return admitted;
    }

    private static Cluster.View voters(int count) {
        List<Member> members = LongStream.rangeClosed(1, count)
                .mapToObj(id -> new Member(id, List.of(url(id)), false, "", List.of()))
                .toList();
        return new Cluster.View(members, Set.of(), null, null);
    }

    /** One start of a member. */
    private final class Node {
        final RaftInbox inbox = new RaftInbox(MemberLoops.LIMITS, () -> {}, () -> {}, message -> message);
        final Queue<Runnable> syncs = new ArrayDeque<>();
        final DirectoryGuard guard;
        final Succession succession;

        Node(long member, String directory, String... flags) throws IOException {
            DirectoryIdFile file = new DirectoryIdFile(
                    Files.createDirectories(root.resolve(directory)),
                    new MemberIdentity(CLUSTER, member),
                    nextId::getAndIncrement);
            Outcome.Start start = (Outcome.Start) CommandLine.read(List.of(flags), Map.of());
            guard = new DirectoryGuard(start.config(), file, false, () -> view, inbox, () -> {}, syncs::add);
            succession = guard.succession();
        }

        void work() throws Exception {
            guard.doWork(0);
            while (!syncs.isEmpty()) {
                syncs.remove().run();
            }
        }

        void serve() throws Exception {
            guard.published();
            guard.doWork(0);
            guard.doWork(guard.nextDeadlineNanos());
        }
    }
}
