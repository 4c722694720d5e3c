package example;

import static example.Etcd.bytes;
import static example.Etcd.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/** Leader election with monitoring: candidates lead in the order of their arrival, each until its session ends. */
public final class LeaderElection {
    private LeaderElection() {}

    /** Completes when the candidate leads. Its writes should check the returned key, as in {@link LockAndQueue}. */
    public static CompletableFuture<LeaderKey> campaign(Session session, String election, String candidate) {
        return session.client
                .getElectionClient()
                .campaign(bytes(election), session.lease, bytes(candidate))
                .thenApply(won -> won.getLeader());
    }

    /** Reports the current leader and each later one. The future completes when the reports end. */
    public static CompletableFuture<Void> monitor(Client client, String election, Consumer<String> onLeader) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        client.getElectionClient().observe(bytes(election), new Election.Listener() {
            @Override
            public void onNext(LeaderResponse leader) {
                onLeader.accept(text(leader.getKv().getValue()));
            }

            @Override
            public void onError(Throwable failure) {
                ended.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {
                ended.complete(null);
            }
        });
        return ended;
    }

    public static void main(String[] arguments) throws InterruptedException {
        BlockingQueue<String> leaders = new LinkedBlockingQueue<>();
        try (Client client = Etcd.connect();
                Session second = new Session(client)) {
            monitor(client, "/scheduler", leaders::add);
            try (Session first = new Session(client)) {
                campaign(first, "/scheduler", "node-1").join();
                campaign(second, "/scheduler", "node-2");
                System.out.println("leader: " + leaders.take());
            }
            System.out.println("leader: " + leaders.take());
        }
    }
}
