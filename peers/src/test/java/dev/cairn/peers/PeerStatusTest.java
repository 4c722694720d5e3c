package dev.cairn.peers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PeerStatusTest {
    private final PeerStatus status = new PeerStatus(1, PeerListener.SILENT);

    @Test
    void shouldStayInactiveWhenAHeartbeatArrivesAfterThePeersRemoval() {
        status.activate();
        assertThat(status.activeSinceNanos()).isPresent();

        status.end();
        status.activate();

        assertThat(status.activeSinceNanos()).isEmpty();
    }
}
