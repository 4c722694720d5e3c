package dev.cairn.it.past;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.backup.Etcdutl;
import dev.cairn.it.past.OldCluster.Node;
import dev.cairn.it.process.Command;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Moves a cluster to Cairn as {@code docs/operate/migration.md} says, and compares it with what etcd has reported. */
final class Move {
    /** How a member of etcd ends. */
    enum Ending {
        STOPPED,
        KILLED,
        /** It misses entries that the leader no longer has, so Cairn also imports the leader's database. */
        LAGGING
    }

    private final OldCluster cluster;
    private final List<Member> members;
    private final Content content;
    private final Path snapshot;

    /** Records what the cluster reports now. */
    Move(OldCluster cluster) {
        this.cluster = cluster;
        this.members = cluster.awaitEqualMembers();
        this.content = Content.of(cluster.endpoint());
        this.snapshot = cluster.saveSnapshot();
    }

    void memberByMember(Supplier<Ending> endings) {
        for (Node node : cluster.nodes()) {
            if (!lacksOnlyAPromotion(node)) {
                awaitSavedMembers(cluster, node, members);
            }
            end(node, endings.get());
            Map<Path, String> files = files(node);
            assertThat(preflight(cluster, node).success()).endsWith("\nwill move\n");
            assertThat(files(node)).isEqualTo(files);

            node.process.withProgram(Release.CAIRN.server());
            cluster.start(List.of(node));

            assertThat(OldCluster.members(node.process)).as(node.name).isEqualTo(members);
            if (!node.learner) {
                assertThat(Content.of(node.process)).as(node.name).isEqualTo(content);
                for (Node other : cluster.voters()) {
                    assertAcceptsTokens(node, other);
                    assertAcceptsTokens(other, node);
                }
            }
        }
        cluster.nodes().stream().filter(node -> node.learner).toList().forEach(this::promoteAndCompare);
        // A new member gets a snapshot, or replays all entries that the old releases have written.
        cluster.awaitRelease(Release.CAIRN);
        promoteAndCompare(cluster.addLearner());
        if (cluster.voters().size() > 2) {
            cluster.endpoint().kill();
        }
        assertTakesWrites();
    }

    /**
     * Waits until etcd's files have these members. etcd commits its database a moment after it has applied an entry,
     * and a signal that comes just after its start ends it without a commit.
     */
    static void awaitSavedMembers(OldCluster cluster, Node node, List<Member> members) {
        Calls.eventually(
                () -> assertThat(predictedMembers(preflight(cluster, node).success()))
                        .isEqualTo(members.stream().map(Move::row).toList()));
    }

    /**
     * Early releases of etcd 3.5 write nothing for a promotion, so an idle member never commits one. Cairn must then
     * apply it from the log.
     */
    private boolean lacksOnlyAPromotion(Node node) {
        String output = preflight(cluster, node).out();
        List<String> predicted = predictedMembers(output);
        return output.contains("the log has later changes of members")
                && withoutRoles(predicted)
                        .equals(withoutRoles(members.stream().map(Move::row).toList()));
    }

    private static List<String> withoutRoles(List<String> rows) {
        return rows.stream().map(row -> row.substring(0, row.lastIndexOf(' '))).toList();
    }

    /** A client logs in at one endpoint, and sends its token to all. */
    private void assertAcceptsTokens(Node member, Node issuer) {
        // A member that catches up by a snapshot misses tokens, so each attempt gets a new one.
        long revision = Calls.call(
                member.process,
                client -> {
                    Optional<String> token = Calls.call(issuer.process, none -> Optional.empty(), Calls::token);
                    // etcd does not wait for the entry of a token. It has applied that entry after a later login.
                    Calls.token(client);
                    return token;
                },
                Content::revision);
        assertThat(revision).isEqualTo(content.revision());
    }

    private void promoteAndCompare(Node learner) {
        cluster.promote(learner);
        assertThat(cluster.awaitEqualMembers()).hasSameSizeAs(cluster.nodes());
        assertThat(Content.of(learner.process)).as(learner.name).isEqualTo(content);
    }

    private void end(Node node, Ending ending) {
        if (ending == Ending.KILLED) {
            node.process.kill();
            return;
        }
        node.process.terminate(Calls.LIMIT);
        if (ending == Ending.LAGGING
                && cluster.voters().size() > 2
                && node.equals(cluster.nodes().get(0))) {
            cluster.restartFromSnapshot(
                    cluster.nodes().subList(1, cluster.nodes().size()));
        }
    }

    /** Replaces the cluster by one member of Cairn, on the directory that this tool restores from etcd's snapshot. */
    void bySnapshot(Release tool) {
        cluster.restore(snapshot, tool, Release.CAIRN, 1, true);

        assertThat(OldCluster.members(cluster.endpoint()))
                .extracting(Member::id)
                .containsExactly(OldCluster.id(cluster.nodes().get(0)));
        assertThat(Content.of(cluster.endpoint())).as("restored by %s", tool).isEqualTo(content);
        assertTakesWrites();
    }

    private void assertTakesWrites() {
        cluster.writes().disarm();
        cluster.writes().keys(20);
        long revision = Calls.call(cluster.endpoint(), Content::revision);
        assertThat(revision).isGreaterThan(content.revision());
    }

    /**
     * Checks that tool and server refuse a member for this reason, and that etcd's files stay as they are. Then starts
     * etcd again.
     */
    static void assertRefused(OldCluster cluster, Node node, String reason, String... flags) {
        Path etcd = node.process.program();
        node.process.terminate(Calls.LIMIT);
        Map<Path, String> files = files(node);

        Command.Result predicted = preflight(cluster, node, flags);
        node.process.withProgram(Release.CAIRN.server()).withFlags(cluster.flags(node, flags));

        assertThat(node.process.tryStart(Calls.LIMIT)).contains("ended before it was ready");
        assertThat(node.process.logTail()).contains(reason);
        assertThat(predicted.out()).contains(reason).endsWith("\nwill not move\n");
        assertThat(predicted.exit()).isOne();
        assertThat(files(node)).containsAllEntriesOf(files);
        node.process.withProgram(etcd);
        cluster.start(List.of(node));
    }

    /** If etcd lists former members, checks the refusal, and removes them as the manual says. */
    static void removeFormerMembers(OldCluster cluster) {
        List<Long> former = new ArrayList<>(
                cluster.awaitEqualMembers().stream().map(Member::id).toList());
        former.removeAll(cluster.nodes().stream().map(OldCluster::id).toList());
        if (!former.isEmpty()) {
            assertRefused(
                    cluster,
                    cluster.nodes().get(0),
                    "etcd lists the former members "
                            + former.stream().map(MemberIdentity::hex).toList());
            cluster.restartFromSnapshot(cluster.nodes());
            former.forEach(cluster::remove);
        }
    }

    static Command.Result preflight(OldCluster cluster, Node node, String... flags) {
        return Etcdutl.ours(Stream.concat(Stream.of("preflight"), Stream.of(cluster.flags(node, flags)))
                .toArray(String[]::new));
    }

    private static List<String> predictedMembers(String output) {
        return output.lines()
                .filter(line -> line.startsWith("│"))
                .skip(1)
                .map(line -> line.replaceAll("[│ ]+", " ").trim())
                .toList();
    }

    private static String row(Member member) {
        return String.join(
                " ",
                MemberIdentity.hex(member.id()),
                member.name(),
                String.join(",", member.peerUrls()),
                String.join(",", member.clientUrls()),
                Boolean.toString(member.learner()));
    }

    /** The size and the time of the last change of each file. */
    private static Map<Path, String> files(Node node) {
        Map<Path, String> files = new TreeMap<>();
        try (Stream<Path> all = Files.walk(node.process.dataDirectory())) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                files.put(file, Files.size(file) + " " + Files.getLastModifiedTime(file));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // An earlier refusal has left this file of Cairn, which every start rewrites.
        files.remove(node.process.dataDirectory().resolve("member/last-run"));
        return files;
    }
}
