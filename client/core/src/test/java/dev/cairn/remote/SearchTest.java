package dev.cairn.remote;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.remote.SimMember.Mode;
import dev.cairn.testing.Seed;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Goal: a client soon finds a member, even if its load balancer still lists members that are gone. In a long outage, the
 * client makes few connections.
 *
 * <p>Method: the real transport runs in virtual time. A load balancer gives each connection to one of three members, at
 * random.
 */
class SearchTest {
    private static final int CLIENTS = 500;

    private static final class BalancedClient {
        final SimNetwork network;
        final List<SimMember> members;
        int connections;

        /** The first connection goes to the first member. */
        BalancedClient(Random random) {
            network = new SimNetwork(random);
            SimStore store = new SimStore(network, new SimLedger(), 1, 1);
            members = Stream.generate(() -> new SimMember(network, store))
                    .limit(3)
                    .toList();
            network.names.put(
                    "etcd", List.of(network.listen(() -> members.get(connections++ == 0 ? 0 : random.nextInt(3)))));
            AtomicBoolean contact = new AtomicBoolean();
            network.startClient("etcd").addQuorumListener(contact::set);
            network.runFor(Duration.ofSeconds(1));
            assertThat(contact).isTrue();
        }

        boolean isConnected() {
            return network.channels.stream()
                    .anyMatch(channel -> channel.member.mode() == Mode.UP && !channel.isShutdown());
        }

        void loseMembers(int count, Duration time) {
            members.subList(0, count).forEach(member -> member.become(Mode.DOWN));
            network.runFor(time);
        }
    }

    @Test
    void shouldUsuallyFindTheLastOfThreeMembersWithinTwoSeconds() {
        long seed = Seed.choose();
        Random random = new Random(seed);
        int searching = 0;
        for (int i = 0; i < CLIENTS; i++) {
            BalancedClient client = new BalancedClient(random);
            client.loseMembers(2, Duration.ofSeconds(2));
            searching += client.isConnected() ? 0 : 1;
        }
        // Two of three attempts fail, so seven attempts leave 6 % of the clients, and four would leave 20 %.
        assertThat(searching).as(Seed.replay(seed)).isLessThan(CLIENTS * 11 / 100);
    }

    @Test
    void shouldConnectAboutOnceASecondInALongOutage() {
        long seed = Seed.choose();
        BalancedClient client = new BalancedClient(new Random(seed));
        client.loseMembers(3, Duration.ofSeconds(100));
        assertThat(client.connections).as(Seed.replay(seed)).isBetween(70, 100);
    }
}
