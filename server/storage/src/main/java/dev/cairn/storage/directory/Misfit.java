package dev.cairn.storage.directory;

import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.MemberIdentity;
import java.util.Optional;

/**
 * Why a member cannot run on its log and its store. A start, {@code check}, {@code preflight} and {@code recover} all
 * give this verdict. Immutable.
 *
 * <p>An entry is written to the log before the store, and the store knows the last one that it includes. So the log
 * must reach back to that entry, and must have it.
 *
 * @param isForeign whether they are of different members, which is a mistake in the flags or the mounts, and no damage
 */
public record Misfit(boolean isForeign, String text) {
    /** A pure function. Empty if log and store belong together. */
    public static Optional<Misfit> of(DirectoryFacts facts) {
        return ofOtherCluster(facts)
                .or(facts::unpaired)
                .map(text -> new Misfit(true, text))
                .or(() -> ofEntries(facts).map(text -> new Misfit(false, text)));
    }

    /** A store that has applied nothing fits any log. */
    private static Optional<String> ofOtherCluster(DirectoryFacts facts) {
        LogFacts log = facts.log();
        Cluster.View members = facts.store().members();
        long writer = log.identity().memberId();
        // The record of etcdctl 3.4 names no voters, and its restore leaves the former members in the database.
        boolean unverifiable =
                facts.isJustRestored() && log.start().confState().voters().isEmpty();
        // A member that joins applies the entries before its own addition, and may end among them.
        if (facts.store().index() == 0
                || unverifiable
                || members.knows(writer)
                || members.knows(log.earliestMember())) {
            return Optional.empty();
        }
        return Optional.of("the log in " + log.wal() + " belongs to member " + MemberIdentity.hex(writer)
                + ", which is not in the store: log and store are from different members;"
                + " check the data directory and --wal-dir");
    }

    private static Optional<String> ofEntries(DirectoryFacts facts) {
        StoreFacts store = facts.store();
        LogFacts log = facts.log();
        String both = store.place() + " ends at entry " + store.index() + ", but the log in " + log.wal();
        if (store.index() < log.start().index()) {
            return Optional.of(both + " starts after entry " + log.start().index() + ": the store is an older copy or"
                    + " from another member; after a restore, check that it had the member's --wal-dir");
        }
        if (store.index() > log.contents().lastIndex()) {
            return Optional.of(both + " ends at entry " + log.contents().lastIndex()
                    + (store.isDatabase()
                            ? "; start etcd again, and stop it when it has caught up"
                            : ": acknowledged entries are missing from the log"));
        }
        // A restore by etcdctl 3.4 leaves the term of the former cluster in the database, or none.
        boolean knowsTerm = store.term() != 0 && !facts.isJustRestored();
        return knowsTerm && store.term() != log.appliedTerm()
                ? Optional.of(both + " has it in term " + log.appliedTerm() + " instead of " + store.term()
                        + ": store and log do not match")
                : Optional.empty();
    }
}
