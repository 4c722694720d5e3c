package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.testing.Seed;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: under faults, no write is repeated, no event is skipped, no lock has two holders and no stray endpoint is used.
 * When the faults have ended, an old client can do whatever a new one can.
 *
 * <p>Method: the real engine and transport run in virtual time on one thread, against a model of etcd.
 */
class TransportSimulationTest {
    @Test
    void shouldRepeatARunFromItsSeed() {
        long seed = Seed.choose();
        assertThat(new TransportSimulation(new Random(seed)).run())
                .as(Seed.replay(seed))
                .isEqualTo(new TransportSimulation(new Random(seed)).run());
    }

    @Test
    @Tag("slow")
    @Tag("generated")
    void shouldStaySafeAndComeBack() {
        Seed.forEach(60, random -> new TransportSimulation(random).run());
    }

    @Test
    @Tag("long")
    @Tag("simulation")
    @Timeout(900)
    void shouldStaySafeAndComeBackWithManySeeds() {
        Seed.forEach(2000, random -> new TransportSimulation(random).run());
    }
}
