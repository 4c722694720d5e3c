package dev.cairn.etcdutl.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Goal: only pods are deleted whose deletion loses nothing, and that the operator has not held back. */
class StuckPodsTest {
    private static final String CLAIMS = ", 'volumeClaimTemplates': [{}]";
    private static final String ROLLING = "{'type': 'RollingUpdate', 'rollingUpdate': {'partition': 0}}";

    private static final Pod NEVER_READY = pod("old", "2027-01-01T00:00:00Z");
    private static final Pod ONCE_READY = pod("old", "2027-01-01T00:05:00Z");
    private static final Pod UPDATED = pod("new", "2027-01-01T00:00:00Z");

    private static StatefulSet set(String strategy, String claims) {
        String json = "{'metadata': {}, 'spec': {'updateStrategy': %s %s}, 'status': {'updateRevision': 'new'}}";
        return new Gson().fromJson(json.formatted(strategy, claims), StatefulSet.class);
    }

    private static Pod pod(String revision, String unreadySince) {
        String json = """
                {'metadata': {'labels': {'controller-revision-hash': '%s'}},
                 'status': {'startTime': '2027-01-01T00:00:00Z',
                            'conditions': [{'type': 'Ready', 'status': 'False', 'lastTransitionTime': '%s'}]}}
                """;
        return new Gson().fromJson(json.formatted(revision, unreadySince), Pod.class);
    }

    @Test
    void shouldSelectTheOutdatedPodsWhoseVolumesStay() {
        assertThat(StuckPods.select(set(ROLLING, CLAIMS), List.of(NEVER_READY, ONCE_READY, UPDATED), pod -> false))
                .containsExactly(NEVER_READY, ONCE_READY);
    }

    @Test
    void shouldKeepPodsWithoutVolumesIfAnyHasServed() {
        StatefulSet set = set(ROLLING, "");

        assertThat(StuckPods.select(set, List.of(NEVER_READY, ONCE_READY), pod -> false))
                .isEmpty();
        assertThat(StuckPods.select(set, List.of(NEVER_READY, UPDATED), pod -> false))
                .containsExactly(NEVER_READY);
    }

    @Test
    void shouldLeaveAnUpdateThatTheOperatorControls() {
        for (String strategy : List.of("{'type': 'OnDelete'}", ROLLING.replace('0', '2'))) {
            assertThat(StuckPods.select(set(strategy, CLAIMS), List.of(NEVER_READY), pod -> false))
                    .isEmpty();
        }
    }

    @Test
    void shouldSelectAnUpdatedPodThatWaitsWithAnotherList() {
        assertThat(StuckPods.select(set(ROLLING, ""), List.of(UPDATED), pod -> true))
                .containsExactly(UPDATED);
    }
}
