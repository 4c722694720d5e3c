package dev.cairn.simulation;

import com.google.protobuf.ByteString;
import dev.cairn.config.ServerConfig;
import dev.cairn.lease.LeaseException;
import dev.cairn.loops.Duty;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.stop.StartException;
import dev.cairn.member.stop.StopReason;
import dev.cairn.mvcc.AppliedState;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.raft.message.ConfChange;
import dev.cairn.raft.message.ConfChangeFormat;
import dev.cairn.raft.message.ConfChangeType;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.supervisor.protocol.BootstrapPlan;
import dev.cairn.supervisor.protocol.Presence;
import dev.cairn.supervisor.protocol.Refusal;
import dev.cairn.supervisor.protocol.RepairRecord;
import dev.cairn.supervisor.protocol.ReplaceRequest;
import dev.cairn.supervisor.protocol.ReplaceResponse;
import dev.cairn.testing.history.Request;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The typical mistakes, one at a time. Each one changes the input or the output of the real code. */
enum PlantedBugs {
    /** A restarted member has lost its vote. */
    VOTE_NOT_PERSISTED("durability", () -> new PlantedBug() {
        @Override
        HardState onRestart(HardState found) {
            return new HardState(found.term(), 0, found.commit());
        }
    }),

    /** A restarted member has lost its term and its vote. */
    HARD_STATE_LOST("durability", () -> new PlantedBug() {
        @Override
        HardState onRestart(HardState found) {
            return new HardState(0, 0, found.commit());
        }
    }),

    /** A leader commits an entry of an older term because a majority has it (figure 8 of the paper). */
    OLD_TERM_COMMITTED_BY_COUNTING("stale read", () -> new PlantedBug() {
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
    STALE_READ_INDEX("unconfirmed read", () -> new PlantedBug() {
        @Override
        boolean readsWithoutQuorum() {
            return true;
        }
    }),

    /** Appended entries are acknowledged before they are durable. */
    ACKNOWLEDGED_BEFORE_SYNC("durability", () -> new PlantedBug() {
        @Override
        boolean disksLie() {
            return true;
        }
    }),

    /** When an entry is replaced, the entries after it remain in the log. */
    LOG_NOT_TRUNCATED("log matching", () -> new PlantedBug() {
        @Override
        boolean keepsReplacedEntries() {
            return true;
        }
    }),

    /** The applied index is durable, but the last changes are not. The model notices that at the next start. */
    APPLIED_INDEX_AHEAD("state: ", () -> new PlantedBug() {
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
    OUTDATED_CANDIDATE_ELECTED("leader completeness", () -> new PlantedBug() {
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
    DOUBLE_VOTE("election safety", () -> new PlantedBug() {
        @Override
        List<Message> onSend(long from, Message message) {
            boolean refuses = message.type() == MessageType.VOTE_RESP && message.reject();
            return refuses ? List.of(message.toBuilder().reject(false).build()) : List.of(message);
        }
    }),

    /** A leader ignores the proposals that followers forward. Nothing is unsafe, but their clients cannot write. */
    FORWARDED_PROPOSAL_IGNORED("progress", () -> new PlantedBug() {
        @Override
        List<Message> onReceive(long to, Message message) {
            return message.type() == MessageType.PROP ? List.of() : List.of(message);
        }
    }),

    /** A leader takes the acknowledgement of one follower for that of all. */
    COMMITTED_WITHOUT_QUORUM("commitment", () -> new PlantedBug() {
        private final TreeSet<Long> members = new TreeSet<>();

        @Override
        List<Message> onReceive(long to, Message message) {
            members.add(to);
            if (message.type() != MessageType.APP_RESP || message.reject()) {
                return List.of(message);
            }
            return members.stream()
                    .filter(member -> member != to)
                    .map(member -> message.toBuilder().from(member).build())
                    .toList();
        }
    }),

    /** A membership change takes effect before it is committed, and stays if its entry is replaced. */
    CONFIGURATION_BEFORE_COMMIT("agreement", () -> new PlantedBug() {
        @Override
        void onDurable(SimProcess process, List<Entry> entries) {
            if (process.apply.appliedIndex() > 0) {
                // The Raft loop trims its log by the reported index, so the report names an entry that is applied.
                Entry applied = new Entry(0, process.apply.appliedIndex(), EntryType.NORMAL, ByteString.EMPTY);
                for (Entry entry : entries) {
                    if (entry.type() == EntryType.CONF_CHANGE) {
                        ConfChange change = ConfChangeFormat.decode(entry.data());
                        process.inbox.applied(
                                Message.builder(MessageType.STORAGE_APPLY)
                                        .entries(List.of(applied))
                                        .build(),
                                List.of(change));
                    }
                }
            }
        }
    }),

    /** A leader reads the first entry with the wanted index from its files, although a later term has replaced it. */
    REPLACED_ENTRY_READ_BACK("read back", () -> new PlantedBug() {
        private final Map<Long, Map<Long, Entry>> firstWritten = new HashMap<>();

        @Override
        void onDurable(SimProcess process, List<Entry> entries) {
            entries.forEach(entry -> filesOf(process.member().id()).putIfAbsent(entry.index(), entry));
        }

        @Override
        Message onReadBack(Message append) {
            Map<Long, Entry> files = filesOf(append.from());
            return append.toBuilder()
                    .entries(append.entries().stream()
                            .map(entry -> files.getOrDefault(entry.index(), entry))
                            .toList())
                    .build();
        }

        private Map<Long, Entry> filesOf(long member) {
            return firstWritten.computeIfAbsent(member, id -> new HashMap<>());
        }
    }),

    /** A leader that was paused ends leases that its successor has renewed. */
    LEASE_ENDED_BY_DEPOSED_LEADER("lease ends early", () -> new PlantedBug() {
        @Override
        List<Duty> dutiesOf(SimProcess process) {
            Map<Long, Long> leaseEnds = new HashMap<>();
            return List.of(now -> endLeasesUnconfirmed(process, leaseEnds, now));
        }
    }),

    /** An emptied or restored member votes, as in etcd: all directories look alike. */
    LOST_MEMBER_VOTES("leader completeness", PlantedBugs::withoutDirectoryIds),

    /** A restored member applies the log a second time, as in etcd. */
    RESTORED_MEMBER_APPLIES("state machine safety", PlantedBugs::withoutDirectoryIds),

    /** A member acts on the messages of a peer before it remembers the peer's directory. */
    DIRECTORY_IDS_NOT_SYNCED("its disk does not know", () -> new PlantedBug() {
        @Override
        boolean trustsIdsUnsynced() {
            return true;
        }
    }),

    /** A directory does not keep its ID. */
    DIRECTORY_ID_NOT_PERSISTED("has lost nothing", () -> new PlantedBug() {
        @Override
        boolean losesDirectoryId() {
            return true;
        }
    }),

    /** A repair that is told to wait sets the files aside, and joins under the old ID. */
    REPAIR_WITHOUT_REMOVAL("sets its files aside while it is a member", () -> new PlantedBug() {
        @Override
        ReplaceResponse onAnswer(ReplaceRequest request, ReplaceResponse answer) {
            MemberIdentity old = request.identity();
            return answer.kind() == ReplaceResponse.Kind.WAIT && old.memberId() != 0
                    ? new ReplaceResponse(ReplaceResponse.Kind.JOIN, Refusal.NONE, old, List.of(), "", false)
                    : answer;
        }
    }),

    /** A repair leaves the damaged files in place. */
    REPAIR_KEEPS_FILES("not whole", () -> new PlantedBug() {
        @Override
        boolean keepsDamagedFiles() {
            return true;
        }
    }),

    /** A repair forgets its new ID after it has set the files aside, and starts under the old one. */
    REPAIR_FORGETS_NEW_ID("not whole", () -> new PlantedBug() {
        @Override
        RepairRecord onRepairRecord(RepairRecord record) {
            return record.step() == RepairRecord.Step.JOINING ? RepairRecord.NONE : record;
        }
    }),

    /** The learner of a repair is never promoted. */
    REPAIR_NOT_PROMOTED("not whole", () -> new PlantedBug() {
        @Override
        List<Message> onSend(long from, Message message) {
            boolean promotes = message.type() == MessageType.PROP
                    && message.entries().stream()
                            .anyMatch(entry -> entry.type() == EntryType.CONF_CHANGE
                                    && ConfChangeFormat.decode(entry.data()).type() == ConfChangeType.ADD_NODE);
            return promotes ? List.of() : List.of(message);
        }
    }),

    /** A directory that has served is replaced because the majority refuses it. */
    SERVED_DIRECTORY_REPLACED("less data", () -> new PlantedBug() {
        @Override
        Throwable onFailure(Throwable failure) {
            return StopReason.of(failure) instanceof StopReason.RefusedDirectory
                    ? new DamagedStoreException("refused")
                    : failure;
        }

        @Override
        ReplaceResponse onAnswer(ReplaceRequest request, ReplaceResponse answer) {
            return new ReplaceResponse(
                    answer.kind(), answer.refusal(), answer.identity(), answer.members(), "", answer.idIsRemoved());
        }
    }),

    /** A learner is promoted whatever it has copied, and a member that is outvoted has itself replaced. */
    REPAIR_SPREADS_WRONG_VALUE("less data", () -> new PlantedBug() {
        @Override
        boolean skipsHashes() {
            return true;
        }

        @Override
        @Nullable
        String onScrub(World world, SimProcess process, @Nullable String found) {
            return new SimHashes(world, process, member -> true).isOutvoted() ? "outvoted" : found;
        }
    }),

    /** A missing log counts as damage, and the files are not examined again. */
    PASSING_FAULT_IS_FINAL("fewer members serve", () -> new PlantedBug() {
        @Override
        Throwable onFailure(Throwable failure) {
            return StopReason.of(failure) instanceof StopReason.Incomplete
                    ? new DamagedStoreException("incomplete")
                    : failure;
        }

        @Override
        boolean decidesOnce() {
            return true;
        }
    }),

    /** A member is removed although the store that its successor needs is damaged. */
    SOURCE_NOT_VERIFIED("worse with the flag", () -> new PlantedBug() {
        @Override
        boolean skipsVerification() {
            return true;
        }

        @Override
        boolean skipsHashes() {
            return true;
        }
    }),

    /** A stray process with a member's settings has that member removed while it restarts. */
    TWIN_EVICTS_MEMBER("fewer members serve", () -> new PlantedBug() {
        @Override
        boolean trustsAnyAddress() {
            return true;
        }
    }),

    /** An empty member takes a peer that does not answer for an empty one. */
    BOOTSTRAPS_ON_SILENCE("two clusters", () -> new PlantedBug() {
        @Override
        Presence onPresence(ServerConfig config, String url, @Nullable Presence answer) {
            return answer != null ? answer : agreement(config, List.of(url));
        }
    }),

    /** An empty member takes any empty machine at a listed URL for the listed peer. */
    BOOTSTRAPS_WITH_WHOEVER_ANSWERS(
            "never empty with that list", () -> ignoringWhoAnswers(Presence.Kind.UNDECIDED, Presence.Kind.EMPTY)),

    /** An empty member takes any cluster at a listed URL for its own. */
    JOINS_WHOEVER_ANSWERS("unrelated cluster", () -> ignoringWhoAnswers(Presence.Kind.RUNS)),

    /** An empty member bootstraps its cluster with empty peers that have another list. */
    BOOTSTRAPS_WITH_OTHER_LISTS("never empty with that list", () -> new PlantedBug() {
        @Override
        @Nullable
        Presence onPresence(ServerConfig config, String url, @Nullable Presence answer) {
            return answer != null && !answer.hasData() ? agreement(config, answer.peerUrls()) : answer;
        }
    }),

    /** A removed member that joins again deletes its old store. */
    JOIN_DELETES_OLD_FILES("old files", () -> new PlantedBug() {
        @Override
        boolean deletesOldStore() {
            return true;
        }
    });

    private final String check;
    private final Supplier<PlantedBug> maker;

    /** @param check a part of the message of the check that is meant to find the bug */
    PlantedBugs(String check, Supplier<PlantedBug> maker) {
        this.check = check;
        this.maker = maker;
    }

    /** Whether the failure comes from the check that is meant to find this bug. */
    boolean isFoundBy(String failure) {
        return failure.contains(check);
    }

    /** Bugs of Raft depend on elections rather than on time. The bugs after the one of leases need losses. */
    Scenario scenario() {
        if (compareTo(BOOTSTRAPS_ON_SILENCE) >= 0) {
            return Scenario.JOINS;
        }
        if (compareTo(SERVED_DIRECTORY_REPLACED) >= 0) {
            return Scenario.MISHAPS;
        }
        if (this == REPLACED_ENTRY_READ_BACK) {
            return Scenario.RETURNS;
        }
        int order = compareTo(LEASE_ENDED_BY_DEPOSED_LEADER);
        return order < 0 ? Scenario.STORM : order == 0 ? Scenario.ANY : Scenario.LOSSES;
    }

    /**
     * Ends leases like a leader that relies on its clock and its memory alone.
     *
     * @param leaseEnds the expiration times of the leases when the member last checked them
     */
    private static int endLeasesUnconfirmed(SimProcess process, Map<Long, Long> leaseEnds, long now) {
        if (process.status.leader() != process.member().id()) {
            return 0;
        }
        for (long lease : process.lessor.leases()) {
            try {
                leaseEnds.put(
                        lease,
                        now
                                + TimeUnit.SECONDS.toNanos(
                                        process.lessor.timeToLive(lease, now).remainingSeconds()));
            } catch (LeaseException e) {
                // The lessor requires confirmation that the member is still the leader.
            }
            if (leaseEnds.getOrDefault(lease, Long.MAX_VALUE) <= now) {
                process.core
                        .replication()
                        .internalProposer()
                        .propose(Conversions.proposal(new Request.Revoke(lease), 0), Conversions.unheard());
            }
        }
        return 0;
    }

    /** The answer of an empty peer that has the same list as the member with these flags. */
    private static Presence agreement(ServerConfig config, List<String> peerUrls) {
        try {
            return new Presence(
                    Presence.Kind.EMPTY, peerUrls, BootstrapPlan.of(config).clusterId(), List.of(), "", false);
        } catch (StartException e) {
            throw new AssertionError(e);
        }
    }

    private static PlantedBug ignoringWhoAnswers(Presence.Kind... kinds) {
        return new PlantedBug() {
            @Override
            @Nullable
            Presence onPresence(ServerConfig config, String url, @Nullable Presence answer) {
                if (answer == null || !List.of(kinds).contains(answer.kind())) {
                    return answer;
                }
                return new Presence(
                        answer.kind(),
                        List.of(url),
                        answer.clusterId(),
                        answer.members(),
                        answer.directoryIds(),
                        answer.hasLeader());
            }
        };
    }

    private static PlantedBug withoutDirectoryIds() {
        return new PlantedBug() {
            @Override
            String onIntroduction(String ids) {
                return ids.substring(0, ids.indexOf('=')) + "=1";
            }

            @Override
            boolean tolerates(Throwable failure) {
                return String.valueOf(failure.getMessage()).contains("is out of range");
            }
        };
    }

    PlantedBug bug() {
        return maker.get();
    }
}
