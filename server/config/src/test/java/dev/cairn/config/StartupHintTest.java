package dev.cairn.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StartupHintTest {
    @Test
    void shouldBeWantedOnlyWithoutArgumentsAndVariables() {
        assertThat(StartupHint.isWanted(List.of(), Map.of("PATH", "/bin"))).isTrue();
        assertThat(StartupHint.isWanted(List.of("--name=a"), Map.of())).isFalse();
        assertThat(StartupHint.isWanted(List.of(), Map.of("ETCD_NAME", "a"))).isFalse();
    }

    @Test
    void shouldNameTheDefaultUrl() {
        Outcome.Start start = (Outcome.Start) CommandLine.read(List.of(), Map.of());
        assertThat(StartupHint.of(start.config())).contains("try: etcdctl --endpoints=http://localhost:2379 put");
    }
}
