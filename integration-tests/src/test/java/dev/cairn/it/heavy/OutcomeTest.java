package dev.cairn.it.heavy;

import static dev.cairn.it.heavy.Outcome.Failure.Kind.LEASE_LOST;
import static dev.cairn.it.heavy.Outcome.Failure.Kind.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.heavy.Outcome.Failure;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Goal: a failure on etcd excuses as little as possible. Method: all failures of three clients against each outcome.
 */
class OutcomeTest {
    private static final int LIMIT_MIB = 512;

    private final Load.Client direct = client(new Load.Route(false, false, false));
    private final Load.Client proxied = client(new Load.Route(false, true, false));
    private final Load.Client atFollower = client(new Load.Route(true, false, false));

    @Test
    void shouldExcuseOnlyTheSameFailureOfTheSameClient() {
        Failure lost = failure(direct, LEASE_LOST);
        assertThat(excused(Map.of("m0", LIMIT_MIB), List.of(lost), List.of())).containsExactly(lost);
    }

    @Test
    void shouldExcuseOnlyRefusalsAtTheServerThatExceedsTheLimit() {
        assertThat(excused(Map.of("m0", LIMIT_MIB + 1), List.of(), List.of()))
                .containsExactly(failure(direct, REFUSED), failure(proxied, REFUSED));
        assertThat(excused(Map.of("proxy-of-m0", LIMIT_MIB + 1), List.of(), List.of()))
                .containsExactly(failure(proxied, REFUSED));
        assertThat(excused(Map.of("m2", LIMIT_MIB + 1), List.of(), List.of())).isEmpty();
    }

    @Test
    void shouldExcuseNothingByAFault() {
        assertThat(excused(Map.of(), List.of(), List.of("an alarm was raised"))).isEmpty();
    }

    private List<Failure> excused(Map<String, Integer> peaksMib, List<Failure> failures, List<String> faults) {
        return Stream.of(direct, proxied, atFollower)
                .flatMap(client -> Stream.of(failure(client, REFUSED), failure(client, LEASE_LOST)))
                .filter(new Outcome(LIMIT_MIB, peaksMib, failures, faults)::excuses)
                .toList();
    }

    private static Failure failure(Load.Client client, Failure.Kind kind) {
        return new Failure(client, kind, kind + " at " + client.route());
    }

    private static Load.Client client(Load.Route route) {
        return new Load.Client(Language.GO, route, Load.FAST, Job.fromJson("{}"));
    }
}
