package dev.cairn.spring;

import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The indicator is down while the imported configuration may be outdated. It never blocks. Thread-safe. */
record ConfigHealthIndicator(ConfigImport imported) implements HealthIndicator {
    @Override
    public Health health() {
        ConfigImport.State state = imported.state();
        String problem = imported.problem();
        return (problem == null ? Health.up() : Health.down().withDetail("error", problem))
                .withDetail("revision", state.inUse().revision())
                .withDetail("ageSeconds", state.age().toSeconds())
                .build();
    }
}
