package dev.cairn.member.version;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.request.Completion;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.EtcdError;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Goal: the checks while the cluster has no version. Method: a cluster built by hand. Other tests compare all other
 * behaviour with a real etcd.
 */
class DowngradesTest {
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));
    private final Cluster cluster = new Cluster(new MemberIdentity(9, 1), store);
    private final List<String> proposed = new ArrayList<>();
    private final List<Object> outcomes = new ArrayList<>();
    private final Downgrades downgrades = new Downgrades(
            cluster, reads -> reads.complete(1L), (request, completion) -> proposed.add(request.toString()));

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldFailWithoutAClusterVersion() {
        downgrades.validate("3.6", outcome());
        downgrades.enable("3.6", outcome());
        downgrades.cancel(outcome());

        assertThat(outcomes).hasSize(3).containsOnly(EtcdError.DOWNGRADE_NO_CLUSTER_VERSION);
        assertThat(proposed).isEmpty();
    }

    @Test
    void shouldCheckTheFormatOfTheVersionFirst() {
        downgrades.validate("three", outcome());
        assertThat(outcomes).containsExactly(EtcdError.DOWNGRADE_BAD_VERSION_FORMAT);
    }

    @Test
    void shouldCheckTheTargetAgainstTheClusterVersion() {
        cluster.setVersion("3.7.0");
        downgrades.validate("3.6", outcome());
        downgrades.validate("3.5", outcome());

        assertThat(outcomes).containsExactly("3.7", EtcdError.DOWNGRADE_INVALID_TARGET);
    }

    private Completion<String> outcome() {
        return Completion.of(outcomes::add, outcomes::add);
    }
}
