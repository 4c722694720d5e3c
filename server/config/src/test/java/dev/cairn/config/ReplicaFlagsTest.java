package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Goal: no flags make a replica an initial member, and none is ignored. */
class ReplicaFlagsTest {
    @Test
    void shouldJoinByDefault() {
        Outcome.Start start = (Outcome.Start) CommandLine.read(List.of("--replica"), Map.of());

        assertThat(start.config().bootstrapsCluster()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "--replica --initial-cluster-state=new, --replica cannot bootstrap a cluster",
        "--replica --replica-max-lag=10ms, --replica-max-lag must be at least 1s",
        "--replica-max-lag=2s, --replica-max-lag requires --replica"
    })
    void shouldRefuseContradictions(String flags, String message) {
        Outcome.Exit exit = (Outcome.Exit) CommandLine.read(List.of(flags.split(" ")), Map.of());

        assertThat(exit.notices().toString()).contains(message);
    }
}
