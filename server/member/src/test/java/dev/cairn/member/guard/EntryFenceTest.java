package dev.cairn.member.guard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.entry.EntryFields;
import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.restore.RevisionRaise;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RequestHeader;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EntryFenceTest {
    private static final long PEER = 2;
    private static final PrefixQuota BASIC =
            PrefixQuota.newBuilder().setMaxKeys(1).build();
    private static final PrefixQuota EXTENDED =
            PrefixQuota.newBuilder().setMaxHistoryBytes(1).build();
    private static final Message PUT = append(InternalRaftRequest.newBuilder().setPut(PutRequest.getDefaultInstance()));
    private static final Message QUOTA = append(QuotaEntry.of(PrefixQuota.getDefaultInstance()));
    private static final Message SNAPSHOT = to(MessageType.SNAP).build();

    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final EntryFence fence;
    private long lastDoubtfulGrant;

    EntryFenceTest() {
        Cluster cluster = new Cluster(new MemberIdentity(1, 1), store);
        cluster.add(new Member(PEER, List.of("http://127.0.0.1:2380"), false, "peer", List.of()));
        fence = new EntryFence(cluster, store.quotas(), () -> lastDoubtfulGrant);
    }

    private void set(PrefixQuota quota) throws KvException {
        store.setQuota(quota);
        store.applied(1, 1);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldWithholdQuotasFromAMemberThatHasNotSaidWhatItSupports() throws KvException {
        set(BASIC);

        assertThat(fence.outgoing(PUT)).isSameAs(PUT);
        assertThat(fence.outgoing(QUOTA)).isNull();
        assertThat(fence.outgoing(SNAPSHOT)).isNull();
        assertThat(fence.runsCairn(PEER)).isFalse();
    }

    @Test
    void shouldExcludeAnEtcdAndLaterReplaceTheEntriesOfQuotasByASnapshot() throws KvException {
        fence.report(PEER, true);
        set(BASIC);
        assertThat(fence.excludes(PEER)).isTrue();

        set(PrefixQuota.getDefaultInstance());

        assertThat(fence.outgoing(PUT)).isSameAs(PUT);
        assertThat(fence.outgoing(QUOTA)).isEqualTo(SNAPSHOT);
    }

    @Test
    void shouldSendEverythingOnceEtcdHasBeenReplacedByCairn() throws KvException {
        List<Message> changes = List.of(
                QUOTA,
                append(QuotaEntry.of(EXTENDED)),
                append(QuotaEntry.addingMargins()),
                append(QuotaEntry.addingExemptions()));
        fence.report(PEER, true);
        assertThat(changes).map(fence::outgoing).containsOnly(SNAPSHOT);
        set(EXTENDED);

        fence.report(PEER, false);

        assertThat(fence.excludes(PEER)).isFalse();
        assertThat(changes).map(fence::outgoing).isEqualTo(changes);
        assertThat(fence.outgoing(SNAPSHOT)).isSameAs(SNAPSHOT);
    }

    @Test
    void shouldReplaceOnlyTheGrantsThatAMemberCouldApplyDifferently() {
        InternalRaftRequest.Builder grant = InternalRaftRequest.newBuilder()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.getDefaultInstance());
        Message unmarked = append(grant);
        Message marked = append(EntryFields.mark(grant, EntryFields.REPLACING_GRANT));
        List<Message> all = List.of(PUT, unmarked, marked);

        fence.report(PEER, true);
        assertThat(all).map(fence::outgoing).containsExactly(PUT, unmarked, SNAPSHOT);
        fence.report(PEER, false);
        assertThat(all).map(fence::outgoing).isEqualTo(all);
        lastDoubtfulGrant = 1;
        assertThat(all).map(fence::outgoing).containsExactly(PUT, SNAPSHOT, marked);
    }

    @Test
    void shouldReplaceARaiseFromBeforeTheStartForEveryMember() {
        Message raise = to(MessageType.APP)
                .entries(List.of(new Entry(3, 1, EntryType.NORMAL, RevisionRaise.to(9))))
                .build();
        fence.report(PEER, false);
        assertThat(fence.outgoing(raise)).isSameAs(raise);
        lastDoubtfulGrant = 1;
        assertThat(fence.outgoing(raise)).isEqualTo(SNAPSHOT);
    }

    private static Message append(InternalRaftRequest.Builder request) {
        request.setHeader(RequestHeader.newBuilder().setID(9));
        return to(MessageType.APP)
                .entries(List.of(
                        new Entry(3, 1, EntryType.NORMAL, request.build().toByteString())))
                .build();
    }

    private static Message.Builder to(MessageType type) {
        return Message.builder(type).from(1).to(PEER).term(3);
    }
}
