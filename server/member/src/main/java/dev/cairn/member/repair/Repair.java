package dev.cairn.member.repair;

import dev.cairn.config.EtcdUrl;
import dev.cairn.config.ServerConfig;
import dev.cairn.failpoint.FailPoint;
import dev.cairn.member.identity.DirectoryIds;
import dev.cairn.member.membership.Member;
import dev.cairn.member.repair.ReplaceRequest.Mode;
import dev.cairn.member.repair.ReplaceResponse.Kind;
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
 * One round in which a member asks for its replacement, with a request of each {@link Mode}. It goes on only if each
 * connected voter would grant the request, and has a sound store with the same hash, since any of them may have to send
 * that store. Touches no file. Confined to one thread.
 */
public final class Repair {
    /** Carries requests. No method blocks, and each calls {@code reply} once, within a time limit, on any thread. */
    public interface Transport {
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
    private final Transport transport;
    private final List<String> ownUrls;

    /** All members ask in the same order, so that two of them usually meet at one peer. */
    private final SortedSet<String> peers;

    private final Deque<String> unasked = new ArrayDeque<>();
    private final Map<String, ReplaceResponse> answers = new TreeMap<>();
    /** The connected voters, as the peers that are ready report them. */
    private final Set<Member> voters = new LinkedHashSet<>();

    private Mode mode = Mode.CHECK;
    private boolean idIsRemoved;
    private @Nullable ReplaceResponse outcome;

    /** Null while a request is in flight. */
    private volatile @Nullable Runnable next;

    /** @param directoryIds those of the files if they have served; otherwise empty */
    Repair(ServerConfig config, RepairRecord record, String directoryIds, boolean serving, Transport transport) {
        this.config = config;
        this.record = record;
        this.directoryIds = directoryIds;
        this.transport = transport;
        this.serving = serving;
        // The URLs that the cluster has differ from the flags after a member update.
        ownUrls = record.members().stream()
                .filter(member -> member.id() == record.identity().memberId())
                .findFirst()
                .map(Member::peerUrls)
                .orElse(EtcdUrl.texts(config.initialAdvertisePeerUrls()));
        peers = new TreeSet<>(config.initialPeerUrlsOfOthers());
        record.members().forEach(member -> peers.addAll(member.peerUrls()));
        ownUrls.forEach(peers::remove);
        unasked.addAll(peers);
        next = isOutdated() || (!serving && directoryIds.isEmpty()) ? () -> proveUrl(0) : this::ask;
    }

    /** Returns the outcome; null until there is one. A member that serves gets READY in place of its replacement. */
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
                        record.identity(), config.name(), ownUrls, config.replica(), mode, transport.token()),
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
        // A peer that says WAIT may know better than one that says REMOVED.
        ReplaceResponse best = answers.values().stream()
                .min(Comparator.comparing(ReplaceResponse::kind))
                .orElse(null);
        // Earlier releases know no dry run, but may grant the request.
        if (best == null || (best.kind() == Kind.UNKNOWN && (mode != Mode.CHECK || serving || isOutdated()))) {
            postpone(Obstacle.NO_PEER.with());
        } else if (best.kind() == Kind.UNKNOWN) {
            proceed(Mode.REPLACE, answers.keySet());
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
                postpone(Obstacle.VOTER_IS_SILENT.with(RepairRules.label(voter)));
                return;
            }
            if (own.kind() != Kind.READY && own.kind() != Kind.UNKNOWN) {
                postpone(own.refusal().by(voter));
                return;
            }
        }
        answers.values().removeIf(answer -> answer.kind() != Kind.READY);
        // A voter if possible, because the peer compares its own store too.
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

    /** Without the current files, only its address tells the member from a stray process with its settings. */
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
