package dev.cairn.storage.quorum;

import dev.cairn.member.guard.DirectoryIds;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.storage.quorum.Survivor.Content;
import dev.cairn.storage.quorum.Survivor.Log;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds directories that have one cluster ID, but not one history: one of them was emptied, restored, or bootstrapped
 * again. Their positions cannot be compared. The IDs show that for this server's directories, the content also for
 * etcd's. Stateless.
 */
final class Contradictions {
    private Contradictions() {}

    /** One sentence for each pair that contradicts each other. */
    static List<String> among(List<Survivor> survivors) {
        List<String> found = new ArrayList<>();
        for (int i = 0; i < survivors.size(); i++) {
            for (Survivor two : survivors.subList(i + 1, survivors.size())) {
                Survivor one = survivors.get(i);
                ofBootstrapIds(one, two)
                        .or(() -> ofDirectories(one, two))
                        .or(() -> ofDirectories(two, one))
                        .or(() -> ofLogs(one, two))
                        .or(() -> ofLogs(two, one))
                        .or(() -> ofStores(one, two))
                        .or(() -> ofStores(two, one))
                        .ifPresent(found::add);
            }
        }
        return found;
    }

    private static Optional<String> ofBootstrapIds(Survivor one, Survivor two) {
        DirectoryIds ours = one.ids().orElse(null);
        return two.ids()
                .filter(theirs -> ours != null && ours.isForeignTo(theirs))
                .map(theirs -> one.dataDir() + " and " + two.dataDir() + " are of different bootstraps");
    }

    private static Optional<String> ofDirectories(Survivor witness, Survivor other) {
        DirectoryIds known = witness.ids().orElse(null);
        Log log = other.log();
        if (known == null || log == null) {
            return Optional.empty();
        }
        long member = log.identity().memberId();
        // A directory keeps its ID under etcd. So one without an ID is not the one that had it.
        return other.ids().map(known::contradicts).orElseGet(() -> known.knows(member))
                ? Optional.of(witness.dataDir() + " knows member " + MemberIdentity.hex(member)
                        + " by another directory than " + other.dataDir())
                : Optional.empty();
    }

    /** An election would prefer the newer log, so it must have all that the older one knows to be committed. */
    private static Optional<String> ofLogs(Survivor newer, Survivor older) {
        Log ahead = newer.log();
        Log behind = older.log();
        if (ahead == null || behind == null || ahead.end().compareTo(behind.end()) < 0) {
            return Optional.empty();
        }
        if (ahead.end().index() < behind.committed()) {
            return Optional.of(newer.dataDir() + " has the higher term, but lacks entries that " + older.dataDir()
                    + " has committed");
        }
        OptionalLong conflict = ahead.entries().firstConflict(behind.entries(), behind.committed());
        return conflict.isEmpty()
                ? Optional.empty()
                : Optional.of("the logs of " + newer.dataDir() + " and " + older.dataDir() + " differ at entry "
                        + conflict.getAsLong());
    }

    private static Optional<String> ofStores(Survivor newer, Survivor older) {
        Content ahead = newer.content();
        Content behind = older.content();
        boolean wentBack = ahead != null
                && behind != null
                && ahead.applied().index() >= behind.applied().index()
                && ahead.revision() < behind.revision();
        return wentBack
                ? Optional.of(newer.dataDir() + " has applied no fewer entries than " + older.dataDir()
                        + ", but has a lower revision")
                : Optional.empty();
    }
}
