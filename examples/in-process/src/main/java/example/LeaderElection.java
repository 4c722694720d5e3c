package example;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.Leadership;
import dev.cairn.client.Watch;
import java.util.function.Consumer;

/** Leader election with monitoring: candidates lead in the order of their arrival. */
public final class LeaderElection {
    private LeaderElection() {}

    /** Repeats a step of work whenever this candidate leads. Its writes should check {@link Leadership#held}. */
    public static void lead(EtcdClient client, String election, String candidate, Consumer<Leadership> step)
            throws InterruptedException {
        while (!Thread.interrupted()) {
            try (Leadership leadership = client.campaign(election, candidate)) {
                while (leadership.isHeld() && !Thread.currentThread().isInterrupted()) {
                    step.accept(leadership);
                }
            }
        }
    }

    /** Reports the current leader and each later one. */
    public static Watch<?> monitor(EtcdClient client, String election, Consumer<String> onLeader) {
        return client.observeLeader(election).forEach(leader -> leader.ifPresent(onLeader));
    }
}
