package dev.cairn.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.cairn.auth.AuthException;
import dev.cairn.auth.password.PasswordHasher;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RootProofsTest {
    private static final String PATH = "/cairn/replace";
    private static final byte[] BODY = {1, 2};

    private long nowNanos = -5;
    private final RootProofs peer = new RootProofs(() -> nowNanos);

    private static String hashOf(String password) throws AuthException {
        return new PasswordHasher(new SecureRandom(), 4).hash(password).toStringUtf8();
    }

    private String prove(String password, String hash) throws IOException {
        return RootProofs.prove(password, Objects.requireNonNull(peer.challenge(hash)), PATH, BODY);
    }

    @Test
    void shouldAcceptOnlyThePresentPassword() throws AuthException, IOException {
        for (String password : List.of("secret", "pässwörd with blanks ", "p".repeat(72))) {
            String hash = hashOf(password);
            assertThat(peer.accepts(hash, prove(password, hash), PATH, BODY)).isTrue();
            assertThat(peer.accepts(hash, prove("wrong", hash), PATH, BODY)).isFalse();
            assertThat(peer.accepts(hashOf("new"), prove(password, hash), PATH, BODY))
                    .isFalse();
            assertThat(peer.challenge(hash) + prove(password, hash)).doesNotContain(password, hash.substring(29));
        }
    }

    @Test
    void shouldAcceptARecordedProofOnlyForItsRequestAndPeerWithinAMinute() throws AuthException, IOException {
        String hash = hashOf("secret");
        String proof = prove("secret", hash);
        assertThat(peer.accepts(hash, proof, "/cairn/check-replace", BODY)).isFalse();
        assertThat(peer.accepts(hash, proof, PATH, new byte[] {1, 3})).isFalse();
        assertThat(new RootProofs(() -> nowNanos).accepts(hash, proof, PATH, BODY))
                .isFalse();
        nowNanos += TimeUnit.MINUTES.toNanos(1);
        assertThat(peer.accepts(hash, proof, PATH, BODY)).isTrue();
        nowNanos++;
        assertThat(peer.accepts(hash, proof, PATH, BODY)).isFalse();
        assertThat(peer.accepts(hash, proof.replace(":0 ", ":9 "), PATH, BODY)).isFalse();
    }

    @Test
    void shouldAcceptNothingForARootWithoutPassword() throws AuthException, IOException {
        String hash = hashOf("secret");
        for (String stored : List.of("", "text", hash.substring(0, 29))) {
            assertThat(peer.challenge(stored)).isNull();
            assertThat(peer.accepts(stored, prove("secret", hash), PATH, BODY)).isFalse();
        }
    }

    @Test
    void shouldRefuseMalformedMessages() throws AuthException {
        String hash = hashOf("secret");
        for (String proof : List.of("", " ", "a:1 00", "a:" + "9".repeat(30) + " 00")) {
            assertThat(peer.accepts(hash, proof, PATH, BODY)).isFalse();
        }
        String challenge = Objects.requireNonNull(peer.challenge(hash));
        for (String bad : List.of(
                "", challenge + "\r\nx: y", challenge.replace("$04$", "$31$"), challenge.replace("$04$", "$00$"))) {
            assertThatThrownBy(() -> RootProofs.prove("secret", bad, PATH, BODY))
                    .isInstanceOf(IOException.class);
        }
    }
}
