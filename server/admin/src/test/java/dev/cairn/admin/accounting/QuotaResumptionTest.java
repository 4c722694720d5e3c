package dev.cairn.admin.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.entry.QuotaEntry;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.range.StoreResponse;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.NoArguments;
import dev.cairn.proto.cairnpb.PrefixQuota;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuotaResumptionTest {
    private final List<InternalRaftRequest> proposed = new ArrayList<>();
    private boolean allRunCairn;

    @Test
    void shouldAddEachRuleOnceWhenAllMembersRunCairn() throws KvException {
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            Cluster cluster = new Cluster(new MemberIdentity(1, 1), store);
            cluster.add(new Member(2, List.of("http://127.0.0.1:2380"), false, "peer", List.of()));
            store.setQuota(PrefixQuota.newBuilder()
                    .setMaxBytes(1)
                    .setMaxHistoryBytes(1)
                    .build());
            store.applied(1, 1);
            QuotaResumption resumption = new QuotaResumption(
                    store.quotas(),
                    cluster,
                    () -> true,
                    member -> allRunCairn,
                    read -> read.complete(1L),
                    (request, completion) -> {
                        proposed.add(request.build());
                        if (QuotaEntry.addsMargins(request.build())) {
                            store.quotas().addMargins(store);
                        } else {
                            store.quotas().addExemptions(store);
                        }
                        store.applied(2, 1);
                        completion.complete(StoreResponse.of(NoArguments.getDefaultInstance()));
                    });
            assertThat(resumption.await()).isDone();

            resumption.doWork(0);
            assertThat(proposed).isEmpty();
            allRunCairn = true;
            resumption.doWork(1);

            assertThat(proposed).singleElement().matches(QuotaEntry::addsMargins);

            resumption.doWork(3);
            resumption.doWork(4);
            assertThat(proposed).hasSize(2).last().matches(QuotaEntry::addsExemptions);
        }
    }
}
