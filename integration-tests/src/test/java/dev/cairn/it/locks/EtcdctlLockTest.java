package dev.cairn.it.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.it.kit.SharedServer;
import dev.cairn.it.process.Command;
import dev.cairn.it.process.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests {@code etcdctl lock} and {@code elect}, which implement locks with keys, with several contenders, one of which
 * is killed.
 */
@Timeout(180)
class EtcdctlLockTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    @RegisterExtension
    static final SharedServer SHARED = new SharedServer();

    private final ServerProcess server = SHARED.process();
    private final Session client = new Session(server);
    private final List<Command> commands = new ArrayList<>();

    @AfterEach
    void stop() {
        commands.forEach(Command::kill);
        client.close();
    }

    private Command etcdctl(String... arguments) {
        Command command = Command.start(Command.etcdctl(server, arguments));
        commands.add(command);
        return command;
    }

    @Test
    void shouldPassTheLockOnWhenItsHolderIsKilled() throws Exception {
        List<Command> contenders = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            contenders.add(etcdctl("lock", "--ttl=2", "mutex"));
            client.awaitKeys("mutex/", i);
        }
        String first = contenders.get(0).awaitLines(1, LIMIT).strip();
        // A caller of the lock service waits in the same queue, after the other contenders.
        var last = client.lock("mutex", 0);
        client.awaitKeys("mutex/", 4);
        contenders.get(0).kill();
        String second = contenders.get(1).awaitLines(1, LIMIT).strip();
        assertThat(second).isNotEqualTo(first);
        contenders.get(1).stop(LIMIT);
        String third = contenders.get(2).awaitLines(1, LIMIT).strip();
        assertThat(List.of(first, second, third)).doesNotHaveDuplicates().allMatch(key -> key.startsWith("mutex/"));
        assertThat(last.isDone()).isFalse();
        contenders.get(2).kill();
        assertThat(client.keys("mutex/")).contains(Session.get(last).getKey().toStringUtf8());
    }

    @Test
    void shouldRunACommandUnderTheLock() {
        var held = server.ctl("lock", "mutex", "echo", "under the lock");
        assertThat(held.success()).contains("under the lock");
        assertThat(client.keys("mutex/")).isEmpty();
    }

    @Test
    void shouldElectAnotherWhenTheLeaderIsKilled() throws Exception {
        Command listener = etcdctl("elect", "-l", "election");
        List<Command> candidates = new ArrayList<>();
        try (Session.Observation observation = client.observe("election")) {
            for (int i = 1; i <= 3; i++) {
                candidates.add(etcdctl("elect", "election", "value" + i));
                client.awaitKeys("election/", i);
            }
            assertThat(candidates.get(0).awaitLines(2, LIMIT)).contains("value1");
            assertThat(observation.next()).contains("=value1 ");
            // The listener reads the current leader after each change, so it misses one that has left by then.
            listener.awaitLines(2, LIMIT);
            candidates.get(0).stop(LIMIT);
            assertThat(candidates.get(1).awaitLines(2, LIMIT)).contains("value2");
            assertThat(observation.next()).contains("=value2 ");
            listener.awaitLines(4, LIMIT);
            // The command has no option for the lease's TTL. After it was killed, it remains the leader until its lease
            // expires after a minute, or is revoked.
            candidates.get(1).kill();
            client.stubs.revoke(client.range("election/").getKvsList().stream()
                    .filter(kv -> kv.getValue().toStringUtf8().equals("value2"))
                    .findAny()
                    .orElseThrow()
                    .getLease());
            assertThat(candidates.get(2).awaitLines(2, LIMIT)).contains("value3");
            assertThat(observation.next()).contains("=value3 ");
            assertThat(listener.awaitLines(6, LIMIT)).contains("value1", "value2", "value3");
        }
    }
}
