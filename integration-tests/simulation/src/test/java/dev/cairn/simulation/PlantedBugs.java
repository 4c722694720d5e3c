package dev.cairn.simulation;

import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/** The typical mistakes, one at a time. Each one changes the input or the output of the real code. */
enum PlantedBugs {
    /** A restarted member has lost its vote. */
    VOTE_NOT_PERSISTED(377, "election safety", () -> new PlantedBug() {
        @Override
        HardState onRestart(HardState found) {
            return new HardState(found.term(), 0, found.commit());
        }
    }),

    /** A restarted member has lost its term and its vote. */
    HARD_STATE_LOST(1, "cannot follow HardState", () -> new PlantedBug() {
        @Override
        HardState onRestart(HardState found) {
            return new HardState(0, 0, found.commit());
        }
    }),

    /** A leader commits an entry of an older term because a majority has it (figure 8 of the paper). */
    OLD_TERM_COMMITTED_BY_COUNTING(561, "leader completeness", () -> new PlantedBug() {
        private final TreeMap<Long, TreeMap<Long, Long>> matchOfTerm = new TreeMap<>();
        private final TreeSet<Long> members = new TreeSet<>();

        @Override
        List<Message> onReceive(long to, Message message) {
            if (message.type() == MessageType.APP_RESP && !message.reject()) {
                matchOfTerm
                        .computeIfAbsent(message.term(), term -> new TreeMap<>())
                        .merge(message.from(), message.index(), Math::max);
            }
            return List.of(message);
        }

        @Override
        List<Message> onSend(long from, Message message) {
            members.add(from);
            TreeMap<Long, Long> matches = matchOfTerm.get(message.term());
            if (message.type() != MessageType.APP || matches == null || members.size() < 3) {
                return List.of(message);
            }
            // Together with the leader, this many members are a majority.
            int others = members.size() / 2;
            long counted = matches.values().stream()
                    .sorted(Comparator.reverseOrder())
                    .skip(others - 1)
                    .findFirst()
                    .orElse(0L);
            long sent = message.index() + message.entries().size();
            return List.of(message.toBuilder()
                    .commit(Math.max(message.commit(), Math.min(counted, sent)))
                    .build());
        }
    }),

    /** A leader answers linearizable reads from its own store, without confirming that it is still the leader. */
    STALE_READ_INDEX(33, "not linearizable", () -> new PlantedBug() {
        @Override
        boolean readsWithoutQuorum() {
            return true;
        }
    }),

    /** Appended entries are acknowledged before they are durable. */
    ACKNOWLEDGED_BEFORE_SYNC(1, "acknowledged entries are missing", () -> new PlantedBug() {
        @Override
        boolean disksLie() {
            return true;
        }
    }),

    /** When an entry is replaced, the entries after it remain in the log. */
    LOG_NOT_TRUNCATED(569, "log matching", () -> new PlantedBug() {
        @Override
        boolean keepsReplacedEntries() {
            return true;
        }
    }),

    /** The applied index is durable, but the last changes are not. */
    APPLIED_INDEX_AHEAD(18, "state machine safety", () -> new PlantedBug() {
        @Override
        MvccStore onStore(MvccStore found, long commit, Supplier<MvccStore> reopen) {
            AppliedState applied = found.appliedState();
            if (applied.index() == 0 || commit <= applied.index()) {
                return found;
            }
            found.applied(Math.min(applied.index() + 2, commit), applied.term());
            found.close();
            return reopen.get();
        }
    }),

    /** A member votes for a candidate whose log is outdated. */
    OUTDATED_CANDIDATE_ELECTED(9, "leader completeness", () -> new PlantedBug() {
        @Override
        List<Message> onReceive(long to, Message message) {
            boolean asks = message.type() == MessageType.VOTE || message.type() == MessageType.PRE_VOTE;
            return List.of(
                    asks
                            ? message.toBuilder()
                                    .log(Long.MAX_VALUE / 2, Long.MAX_VALUE / 2)
                                    .build()
                            : message);
        }
    }),

    /** A member votes twice in one term. */
    DOUBLE_VOTE(7, "election safety", () -> new PlantedBug() {
        @Override
        List<Message> onSend(long from, Message message) {
            boolean refuses = message.type() == MessageType.VOTE_RESP && message.reject();
            return refuses ? List.of(message.toBuilder().reject(false).build()) : List.of(message);
        }
    }),

    /** A membership change takes effect before it is committed. */
    CONFIGURATION_BEFORE_COMMIT(9, "agreement", () -> new PlantedBug() {
        @Override
        boolean reconfiguresEarly() {
            return true;
        }
    }),

    /** A leader that was paused ends leases that its successor has renewed. */
    LEASE_ENDED_BY_DEPOSED_LEADER(6, "not linearizable", () -> new PlantedBug() {
        @Override
        boolean endsLeasesUnconfirmed() {
            return true;
        }
    });

    private final long knownSeed;
    private final String check;
    private final Supplier<PlantedBug> maker;

    /**
     * @param knownSeed a seed with which the bug is found
     * @param check a part of the message of the check that is meant to find the bug
     */
    PlantedBugs(long knownSeed, String check, Supplier<PlantedBug> maker) {
        this.knownSeed = knownSeed;
        this.check = check;
        this.maker = maker;
    }

    long knownSeed() {
        return knownSeed;
    }

    /** Whether the failure comes from the check that is meant to find this bug. */
    boolean isFoundBy(String failure) {
        return failure.contains(check);
    }

    /** Whether the bug is searched for with {@link Options#storm}: it depends on elections rather than on time. */
    boolean inStorms() {
        return this != LEASE_ENDED_BY_DEPOSED_LEADER;
    }

    PlantedBug bug() {
        return maker.get();
    }
}
