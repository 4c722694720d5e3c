package dev.cairn.supervisor;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.supervisor.join.PresenceRound;
import dev.cairn.supervisor.protocol.Obstacle;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairReason;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceRequest.Mode;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.supervisor.protocol.ReplaceResponse.Kind;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One round of requests in which a member asks its peers to replace it, or to add it. Touches no file. Confined to one
 * thread.
 *
 * <p>The round has one phase for each {@link Mode}. It sends CHECK to all peers, COMPARE to one of them, and then
 * REPLACE to that one. It goes on to the next phase only if every connected voter would grant the request and has a
 * intact store with the same hash, because any of them may have to send its store to the successor.
 */
public final class Repair {
    /**
     * Sends requests to peers. No method blocks, and each calls {@code reply} once, within a time limit, on any thread.
     */
    public interface Transport extends PresenceRound.Transport {
        /** @param reply receives null if the peer does not respond */
        void ask(String url, ReplaceRequest request, Consumer<@Nullable ReplaceResponse> reply);

        /** The random token that this process serves at its peer URLs. */
        String token();

        /** Finds out whether this URL leads to the process with this token. */
        void leadsTo(String url, String process, Consumer<Boolean> reply);
    }

    private final ServerConfig config;
    private final RepairRecord record;
    private final String directoryIds;
    private final boolean serving;
    private final boolean joins;
    private final Transport transport;
    private final List<String> ownUrls;

    /**
     * The peers' URLs, sorted. All members ask in the same order, so two members that need a repair usually ask the
     * same peer, which serves one at a time.
     */
    private final SortedSet<String> peers;

    private final Deque<String> unasked = new ArrayDeque<>();
    private final Map<String, ReplaceResponse> answers = new TreeMap<>();
    /** The connected voters, as reported by the peers that responded with READY. */
    private final Set<Member> voters = new LinkedHashSet<>();

    private Mode mode = Mode.CHECK;
    private boolean idIsRemoved;
    private @Nullable ReplaceResponse outcome;

    /** The next step of the round; null while a request is in flight. */
    private volatile @Nullable Runnable next;

    /**
     * @param directoryIds the IDs in the data directory if the member has served from it; otherwise empty
     * @param serving whether the member still serves, in which case the round ends after the dry runs
     */
    static Repair toReplace(
            ServerConfig config, RepairRecord record, String directoryIds, boolean serving, Transport transport) {
        return new Repair(config, record, directoryIds, serving, false, transport);
    }

    /** @param cluster the ID and the members of the cluster that a round has found; no other peer is asked */
    static Repair toJoin(ServerConfig config, RepairRecord cluster, Transport transport) {
        return new Repair(config, cluster, "", false, true, transport);
    }

    private Repair(
            ServerConfig config,
            RepairRecord record,
            String directoryIds,
            boolean serving,
            boolean joins,
            Transport transport) {
        this.joins = joins;
        this.config = config;
        this.record = record;
        this.directoryIds = directoryIds;
        this.transport = transport;
        this.serving = serving;
        // Prefer the recorded URLs to the flags, because a member update changes only the URLs that the cluster knows.
        ownUrls = record.members().stream()
                .filter(member -> member.id() == record.identity().memberId())
                .findFirst()
                .map(Member::peerUrls)
                .orElse(EtcdUrl.texts(config.initialAdvertisePeerUrls()));
        peers = new TreeSet<>(joins ? List.of() : config.initialPeerUrlsOfOthers());
        record.members().forEach(member -> peers.addAll(member.peerUrls()));
        ownUrls.forEach(peers::remove);
        unasked.addAll(peers);
        next = isOutdated() || (!serving && directoryIds.isEmpty()) ? () -> proveUrl(0) : this::ask;
    }

    /**
     * Runs the steps that are due, and returns the outcome; null until there is one. For a member that still serves,
     * the best outcome is READY.
     */
    @Nullable
    ReplaceResponse advance() {
        for (Runnable step = next; step != null; step = next) {
            next = null;
            step.run();
        }
        return outcome != null && idIsRemoved ? outcome.afterRemoval(outcome.directoryIds()) : outcome;
    }

    private void ask() {
        String url = unasked.poll();
        if (url == null) {
            decide();
            return;
        }
        FailPoint.REPAIR_BEFORE_ASK.hit();
        transport.ask(
                url,
                new ReplaceRequest(
                        record.identity(),
                        config.name(),
                        ownUrls,
                        config.replica(),
                        joins,
                        record.reason().cause() == RepairReason.Cause.EMPTY,
                        mode,
                        transport.token()),
                answer -> next = () -> heard(url, answer));
    }

    private void heard(String url, @Nullable ReplaceResponse answer) {
        if (answer != null) {
            boolean unproven = isOutdated()
                    && answer.identity().memberId() != 0
                    && !DirectoryIds.confirm(answer.directoryIds(), directoryIds);
            if (unproven || DirectoryIds.conflict(directoryIds, answer.directoryIds())) {
                postpone(Obstacle.UNKNOWN_DIRECTORY.with());
                return;
            }
            if (answer.kind() == Kind.JOIN || answer.kind() == Kind.IDENTIFIED) {
                outcome = answer;
                return;
            }
            answers.put(url, answer);
            idIsRemoved |= answer.idIsRemoved();
            voters.addAll(mode == Mode.CHECK ? answer.members() : List.of());
            voters.stream()
                    .flatMap(voter -> voter.peerUrls().stream())
                    .filter(peers::add)
                    .forEach(unasked::add);
        }
        ask();
    }

    private void decide() {
        // The order of the kinds prefers WAIT to REMOVED, because the peer that says REMOVED may not know that a repair
        // has removed this member. But a peer without a quorum then counts as silent: it may be removed too, and the
        // two would wait for each other.
        boolean isRejected = answers.values().stream().anyMatch(answer -> answer.kind() == Kind.REMOVED);
        ReplaceResponse best = answers.values().stream()
                .filter(answer -> !isRejected || !answer.refusal().lacksQuorum())
                .min(Comparator.comparing(ReplaceResponse::kind))
                .orElse(null);
        if (best == null || best.kind() == Kind.UNKNOWN) {
            postpone(best != null && joins ? Obstacle.NO_PEER_ADMITS.with() : Obstacle.NO_PEER.with());
        } else if (best.kind() == Kind.READY && mode == Mode.CHECK) {
            compareIfAllAgree();
        } else if (best.kind() == Kind.READY && mode == Mode.COMPARE && !serving) {
            proceed(Mode.REPLACE, answers.keySet());
        } else {
            outcome = best;
        }
    }

    private void compareIfAllAgree() {
        for (Member voter : voters) {
            ReplaceResponse own = voter.peerUrls().stream()
                    .map(answers::get)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .orElse(null);
            if (own == null) {
                postpone(Obstacle.VOTER_IS_SILENT.with(Refusal.label(voter)));
                return;
            }
            // A voter that runs etcd knows no dry run, and so has no objection.
            if (own.kind() != Kind.READY && own.kind() != Kind.UNKNOWN) {
                postpone(own.refusal().by(voter));
                return;
            }
        }
        answers.values().removeIf(answer -> answer.kind() != Kind.READY);
        // Prefer a voter for COMPARE, because the peer's own store is the one that the others are compared with.
        Comparator<String> votersFirst =
                Comparator.comparing(url -> voters.stream().noneMatch(voter -> voter.hasAnyOf(List.of(url))));
        proceed(Mode.COMPARE, Set.of(Collections.min(answers.keySet(), votersFirst)));
    }

    private void proceed(Mode later, Set<String> urls) {
        mode = later;
        unasked.addAll(urls);
        answers.clear();
        ask();
    }

    /**
     * Checks that one of the member's peer URLs leads to this process. If the directory is empty or outdated, nothing
     * else distinguishes the real member from a stray process with the same flags.
     */
    private void proveUrl(int index) {
        if (index == ownUrls.size()) {
            postpone(Obstacle.URL_OF_OTHER_PROCESS.with(String.join(",", ownUrls)));
        } else {
            transport.leadsTo(
                    ownUrls.get(index), transport.token(), here -> next = here ? this::ask : () -> proveUrl(index + 1));
        }
    }

    private boolean isOutdated() {
        return !serving && record.isOutdated() && !directoryIds.isEmpty();
    }

    private void postpone(Refusal refusal) {
        outcome = ReplaceResponse.of(Kind.WAIT, refusal);
    }
}
