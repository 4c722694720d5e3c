package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.config.CommandLine;
import dev.cairn.config.Outcome;
import dev.cairn.member.loop.MemberLoops;
import dev.cairn.member.loop.RaftInbox;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.Admission.Verdict;
import dev.cairn.peers.Claims;
import dev.cairn.peers.Introduction;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The order of the rules. Each rule has a test of its own. */
class PeerAdmissionTest {
    private static final long CLUSTER = 0xc1;
    private static final long PEER = 2;
    private static final long REMOVED = 3;

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(CLUSTER, 1), store);
    private final DirectoryGuard directories;
    private final MessageFilter filter;
    private final PeerAdmission admission;

    PeerAdmissionTest(@TempDir Path directory) throws IOException {
        for (long id = 1; id <= REMOVED; id++) {
            cluster.add(new Member(id, List.of("http://127.0.0.1:" + id), false, "m" + id, List.of()));
        }
        cluster.remove(REMOVED, ByteString.EMPTY);
        var start = (Outcome.Start) CommandLine.read(List.of(), Map.of());
        var file = new DirectoryIdFile(directory, cluster.identity(), () -> 0xa);
        var inbox = new RaftInbox(MemberLoops.LIMITS, () -> {}, () -> {}, message -> message);
        directories = new DirectoryGuard(start.config(), file, false, cluster::view, inbox, () -> {}, Runnable::run);
        var divergence =
                new DivergenceGuard(new AppliedStates(store, cluster, List.of()), cluster, 0, () -> 0, () -> {});
        filter = new MessageFilter(cluster, divergence, store.quotas(), () -> true, 0);
        admission = new PeerAdmission(cluster, directories, filter, _ -> false);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldLearnOnlyFromTheMembersThatItAdmits() {
        assertThat(admission.judgeRequest(cairn(CLUSTER + 1, PEER, "2=f"))).isEqualTo(Verdict.OTHER_CLUSTER);
        assertThat(admission.judgeRequest(cairn(CLUSTER, REMOVED, "3=c,1=f"))).isEqualTo(Verdict.REMOVED);
        assertThat(directories.introduction()).isEqualTo("1=a");

        assertThat(admission.judgeRequest(cairn(CLUSTER, PEER, "2=b"))).isEqualTo(Verdict.ADMITTED);
        assertThat(admission.judgeRequest(cairn(CLUSTER, PEER, "2=f"))).isEqualTo(Verdict.EXCLUDED);
        assertThat(directories.introduction()).isEqualTo("1=a,2=b");
    }

    @Test
    void shouldAdmitEtcdAndFenceItInBothDirectionsUntilItsUpgrade() {
        Message heartbeat =
                Message.builder(MessageType.HEARTBEAT).from(PEER).to(PEER).build();
        assertThat(admission.judgeRequest(etcd("3.5.9"))).isEqualTo(Verdict.ADMITTED);

        admission.judgeResponse(PEER, "http://127.0.0.1:2", true, etcd("3.5.9"));
        assertThat(filter.incoming(heartbeat)).isNull();
        assertThat(filter.outgoing(heartbeat)).isNull();

        admission.serves(PEER, etcd("3.7.0"));
        assertThat(filter.incoming(heartbeat)).isSameAs(heartbeat);
        assertThat(filter.outgoing(heartbeat)).isSameAs(heartbeat);
    }

    @Test
    void shouldFenceEtcdInBothDirectionsWhileAPrefixHasAQuota() throws KvException {
        Message heartbeat =
                Message.builder(MessageType.HEARTBEAT).from(PEER).to(PEER).build();
        store.setQuota(PrefixQuota.newBuilder().setMaxKeys(1).build());
        store.applied(1, 1);

        admission.serves(PEER, etcd("3.7.0"));
        assertThat(filter.incoming(heartbeat)).isNull();
        assertThat(filter.outgoing(heartbeat)).isNull();

        admission.serves(PEER, cairn(CLUSTER, PEER, "2=b"));
        assertThat(filter.outgoing(heartbeat)).isSameAs(heartbeat);
    }

    private static Introduction cairn(long clusterId, long id, String directoryIds) {
        return new Introduction(
                clusterId, id, List.of(), "3.7.0", true, new Claims(directoryIds, ByteString.EMPTY, "", false));
    }

    private static Introduction etcd(String release) {
        return new Introduction(CLUSTER, PEER, List.of(), release, false, Claims.NONE);
    }
}
