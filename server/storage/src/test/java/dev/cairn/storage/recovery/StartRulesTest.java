package dev.cairn.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.storage.directory.EtcdDirectory;
import dev.cairn.storage.install.EtcdMembership;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartRulesTest {
    private static final PeerReleases NOT_ASKED = member -> {
        throw new AssertionError("asked " + member);
    };

    @TempDir
    Path directory;

    /** Takes over member 1 of a cluster with the IDs 1 to {@code size}. */
    private List<String> takeOver(int size, String version, boolean hasRestrictedUser, PeerReleases peers)
            throws StartException {
        List<Member> members = LongStream.rangeClosed(1, size)
                .mapToObj(id -> new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()))
                .toList();
        var cluster = new Cluster.View(members, Set.of(), version, null);
        var etcd = new EtcdDirectory(
                new MemberIdentity(7, 1),
                directory.resolve("db"),
                new AppliedState(9, 2, ByteString.EMPTY),
                new EtcdMembership(cluster, cluster, List.of()),
                List.of(),
                hasRestrictedUser,
                Optional.empty(),
                false);
        var start = (Outcome.Start) CommandLine.read(List.of("--data-dir=" + directory), Map.of());
        return new StartRules(start.config()).checkTakeOver(etcd, peers);
    }

    private static PeerReleases running(Map<Long, String> releases) {
        return member -> CompletableFuture.completedFuture(Optional.ofNullable(releases.get(member.id())));
    }

    @Test
    void shouldRefuseIfAnyPeerSkipsChecksOfPermissions() {
        assertThatThrownBy(() -> takeOver(4, "3.6.0", true, running(Map.of(2L, "3.7.5", 4L, "3.6.10"))))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll("member 4 runs etcd 3.6.10", "upgrade etcd", "stop all members");
    }

    @Test
    void shouldAcceptPeersThatCheckAndNameThoseThatAreSilent() throws StartException {
        assertThat(takeOver(3, "3.5.0", true, running(Map.of(2L, "3.5.30", 3L, "3.7.5"))))
                .isEmpty();
        assertThat(takeOver(3, "3.5.0", true, PeerReleases.SILENT))
                .hasSize(2)
                .allMatch(note -> note.contains("does not answer"));
    }

    @Test
    void shouldAskNobodyIfTheReleasesCannotMatter() throws StartException {
        assertThat(takeOver(1, "3.5.0", true, NOT_ASKED)).isEmpty();
        assertThat(takeOver(3, "3.5.0", false, NOT_ASKED)).isEmpty();
        assertThat(takeOver(3, "3.7.0", true, NOT_ASKED)).isEmpty();
    }
}
