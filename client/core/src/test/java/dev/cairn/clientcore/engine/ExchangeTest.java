package dev.cairn.clientcore.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.EtcdError;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ExchangeTest {
    private final ScriptedMember member = new ScriptedMember();

    @Test
    void shouldNameTheLastRefusalOfAWriteThatTimesOutDuringAnAttempt() {
        member.remote = true;
        CompletableFuture<Void> promotion = member.client.async().admin().promote(1);
        member.answer(EtcdError.LEARNER_NOT_READY.status());
        member.advance(Duration.ofSeconds(10));

        assertThat(promotion)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withMessageContainingAll("no response", EtcdError.LEARNER_NOT_READY.message());
    }
}
