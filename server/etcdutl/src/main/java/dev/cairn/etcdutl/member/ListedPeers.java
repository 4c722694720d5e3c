package dev.cairn.etcdutl.member;

import dev.cairn.config.ServerConfig;
import dev.cairn.member.stop.StartException;
import dev.cairn.supervisor.files.RepairFiles;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.RepairRecord;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the peers of {@code --initial-cluster} whether this member may begin a cluster, by the {@link PresenceRound}
 * that its server would make. Confined to the main thread.
 */
public final class ListedPeers implements AutoCloseable {
    private static final long POLL_MILLIS = 20;

    /**
     * A peer may still bootstrap a cluster for this long after this member's previous server has said that it is empty.
     */
    private static final Duration SURVEY_OF_PEER = Duration.ofSeconds(4);

    private final BootstrapPlan plan;
    private final PeerQuestions peers;
    private final PresenceRound.Transport transport;
    private long emptyNanos;

    public ListedPeers(ServerConfig config) throws IOException, StartException {
        // --initial-cluster-state=existing forbids an empty cluster, not a restored one.
        RepairRecord record = new RepairFiles(config.memberDir(), config.walDir()).load();
        plan = BootstrapPlan.of(config).after(record.members()).allowing(true);
        peers = new PeerQuestions(config);
        transport = (url, reply) -> peers.presenceAt(url, presence -> reply.accept(asInitialMember(presence)));
    }

    /**
     * The peers cannot consent, because this member's server does not answer them yet. They need not, because only this
     * member begins the cluster. An empty peer that bootstraps no cluster reports no plan, and counts as agreeing.
     */
    private @Nullable Presence asInitialMember(@Nullable Presence answer) {
        if (answer == null || answer.hasData()) {
            return answer;
        }
        long clusterId = answer.clusterId() == 0 ? plan.clusterId() : answer.clusterId();
        return new Presence(Presence.Kind.EMPTY, answer.peerUrls(), clusterId, List.of(), "", false);
    }

    /**
     * Returns true when all peers have answered in one round that they are empty, and false as soon as one runs a
     * cluster. Waits while a peer is silent, or has data and does not run. If the server started then, it could later
     * bootstrap an empty cluster in place of the restored one.
     *
     * @throws IOException if the time is up
     */
    public boolean awaitEmpty(Duration limit, PrintWriter err) throws IOException, InterruptedException {
        Waiting waiting = new Waiting(limit, err);
        while (true) {
            PresenceRound.Outcome outcome = round();
            if (outcome.peerRuns() || outcome.verdict() == PresenceRound.Verdict.BOOTSTRAP) {
                emptyNanos = System.nanoTime();
                return !outcome.peerRuns();
            }
            waiting.pause(List.of(outcome.refusal().text()));
        }
    }

    /**
     * Repeats {@link #awaitEmpty} after the restore, because a peer's volume may have been mounted late. It asks late
     * enough to see a bootstrap that was under way at the first time.
     */
    public boolean confirmEmpty(Duration limit, PrintWriter err) throws IOException, InterruptedException {
        TimeUnit.NANOSECONDS.sleep(emptyNanos + SURVEY_OF_PEER.toNanos() - System.nanoTime());
        return awaitEmpty(limit, err);
    }

    /** Each question has a time limit. */
    private PresenceRound.Outcome round() throws InterruptedException {
        PresenceRound round = new PresenceRound(plan, transport);
        while (true) {
            PresenceRound.Outcome outcome = round.advance();
            if (outcome != null) {
                return outcome;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    @Override
    public void close() {
        peers.close();
    }
}
