package dev.cairn.clientcore.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.client.Credentials;
import dev.cairn.clientcore.ScriptedMember;
import dev.cairn.proto.etcdserverpb.AuthenticateResponse;
import dev.cairn.proto.etcdserverpb.PutResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LoginTest {
    private final ScriptedMember member = new ScriptedMember();

    @Test
    void shouldAskASupplierThatHangsAgainAfterGrowingPauses() {
        CompletableFuture<Long> put = member.client
                .as(() -> new Credentials("anna", "secret"))
                .withTimeout(Duration.ofHours(1))
                .async()
                .put("key", "");

        assertThat(member.hangCallbacksFor(Duration.ofSeconds(100)))
                .as("calls at 0, 10, 30 and 70 s")
                .isEqualTo(4);
        member.advance(Duration.ofSeconds(50));
        member.answer(AuthenticateResponse.newBuilder().setToken("token").build());
        member.answer(PutResponse.getDefaultInstance());

        assertThat(put).isCompleted();
    }
}
