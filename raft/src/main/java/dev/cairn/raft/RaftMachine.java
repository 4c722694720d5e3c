package dev.cairn.raft;

import com.google.protobuf.ByteString;
import dev.cairn.raft.membership.Configuration;
import dev.cairn.raft.membership.ConfigurationChanger;
import dev.cairn.raft.membership.ConfigurationException;
import dev.cairn.raft.message.ConfChangeV2;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.IdSet;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import java.util.ArrayList;
import java.util.List;

/**
 * The state of a node: term, vote, log, membership, role and outgoing messages.
 *
 * <p>Confined to the thread that drives the {@link RaftNode}. This class contains what all roles share: the term check
 * for each message, voting, campaigning and role transitions. All transitions happen in its {@code become} methods,
 * according to this table:
 *
 * <pre>
 *   from            event                                                to              term, vote
 *   --------------  ---------------------------------------------------  --------------  ------------------
 *   (start)                                                              follower        as persisted
 *   follower        election timeout, or campaign; pre-vote on           pre-candidate   keeps both
 *   follower        leader process has stopped; pre-vote on              pre-candidate   keeps both
 *   follower        election timeout, or campaign; pre-vote off          candidate       term + 1, own vote
 *   follower        leadership transfer (MsgTimeoutNow)                  candidate       term + 1, own vote
 *   pre-candidate   election timeout                                     pre-candidate   keeps both
 *   pre-candidate   quorum grants pre-votes                              candidate       term + 1, own vote
 *   pre-candidate   quorum rejects pre-votes                             follower        keeps both
 *   candidate       election timeout; pre-vote on                        pre-candidate   keeps both
 *   candidate       election timeout; pre-vote off                       candidate       term + 1, own vote
 *   candidate       quorum grants votes                                  leader          keeps both
 *   candidate       quorum rejects votes                                 follower        keeps both
 *   (pre-)candidate append, heartbeat or snapshot of the same term       follower        keeps both
 *   leader          no quorum active for an election timeout             follower        keeps both
 *   leader          applies its own removal; step down on removal on     follower        keeps both
 *   any             message of a higher term, except as below            follower        that term, no vote
 *   not leader      commits changes of a term that a crash has taken     follower        that term, no vote
 * </pre>
 *
 * <p>Two kinds of messages of a higher term have no such effect. The first are pre-vote requests and granted pre-votes,
 * because their term is a future one. The second are vote requests that are ignored because the leader is alive:
 * check-quorum is enabled, and less than an election timeout has passed since the last message from the leader. A node
 * campaigns only if it is a voter of the current configuration, has applied all committed membership changes and has no
 * snapshot waiting to be written. Of the changes in its log, all but the last count as committed.
 */
final class RaftMachine {
    /**
     * Members tick at different moments. Two ticks between turns are therefore at least one tick period, which is
     * enough for a round of votes.
     */
    private static final int TICKS_BETWEEN_TURNS = 2;

    private final RaftConfig config;
    private final RaftEventLog eventLog;
    private final RaftLog log;
    private final Outbox outbox;
    private final Heartbeats heartbeats = new Heartbeats();
    private List<ReadState> readStates = new ArrayList<>();

    private Configuration configuration = Configuration.EMPTY;
    private long term;
    private long vote = Message.NONE;
    private long leader = Message.NONE;
    private Role role = new FollowerRole();

    /**
     * Ticks since the last message from the leader, or since a vote was granted or requested. On a leader: ticks since
     * the last quorum check.
     */
    private int electionElapsedTicks;

    /**
     * A random number from {@code electionTicks} to {@code 2 * electionTicks - 1}, so that split votes are rare. Chosen
     * again in every term.
     */
    private int randomizedElectionTimeoutTicks;

    RaftMachine(RaftConfig config) {
        this.config = config;
        this.eventLog = new RaftEventLog(config.id(), config.logger());
        this.outbox = new Outbox(config.id());
        this.log = new RaftLog(config.storage(), config.maxCommittedSizePerReady(), eventLog);

        RaftStorage.InitialState initial = config.storage().initialState();
        restoreConfiguration(initial.confState());
        HardState persisted = initial.hardState();
        log.restart(persisted.commit(), config.applied());
        term = persisted.term();
        vote = persisted.vote();
        becomeFollower(term, Message.NONE);
        LogPosition last = log.last();
        eventLog.started(configuration, term, log.committed(), log.applied(), last.index(), last.term());
    }

    // Access for the roles.

    RaftConfig config() {
        return config;
    }

    long id() {
        return config.id();
    }

    RaftEventLog eventLog() {
        return eventLog;
    }

    RaftLog log() {
        return log;
    }

    Outbox outbox() {
        return outbox;
    }

    Heartbeats heartbeats() {
        return heartbeats;
    }

    Configuration configuration() {
        return configuration;
    }

    long term() {
        return term;
    }

    long leader() {
        return leader;
    }

    Role role() {
        return role;
    }

    HardState hardState() {
        return new HardState(term, vote, log.committed());
    }

    SoftState softState() {
        return new SoftState(leader, role.kind());
    }

    /** Asked several times for each message. A record's {@code equals} is slow until C2 has compiled its caller. */
    boolean isIn(HardState state) {
        return state.term() == term && state.vote() == vote && state.commit() == log.committed();
    }

    boolean isIn(SoftState state) {
        return state.leader() == leader && state.role() == role.kind();
    }

    List<ReadState> readStates() {
        return readStates;
    }

    void clearReadStates() {
        readStates = new ArrayList<>();
    }

    /** Grants a read that was requested on this node. It may be served once the index is applied. */
    void grantRead(long index, ByteString context) {
        readStates.add(new ReadState(index, context));
    }

    /** A builder for a response in the current term. */
    Message.Builder responseTo(MessageType type, Message request) {
        return Message.builder(type).to(request.from()).from(id()).term(term);
    }

    /** Called for each message from the leader of the current term. */
    void heardFromLeader(long id) {
        electionElapsedTicks = 0;
        leader = id;
    }

    void forgetLeader() {
        leader = Message.NONE;
    }

    boolean hasCommittedInTerm() {
        return log.termOrZero(log.committed()) == term;
    }

    // Time.

    void tick() {
        role.tick(this);
    }

    /** Advances the election timer by one tick, and campaigns when it expires. */
    void tickElection() {
        electionElapsedTicks++;
        if (electionElapsedTicks < randomizedElectionTimeoutTicks) {
            return;
        }
        if (isPromotable()) {
            electionElapsedTicks = 0;
            campaign();
        } else if (!configuration.isVoter(id())) {
            // One of these changes may make this node a voter, and the only one that can win.
            commitSupersededConfChanges();
            // A learner never campaigns. Unlike etcd's, it still notices that the leader is silent, so that its
            // clients can move to another member.
            forgetLeader();
        }
    }

    /** Advances the timer for quorum checks by one tick. Returns whether an election timeout has passed. */
    boolean advanceLeaderTimer() {
        electionElapsedTicks++;
        if (electionElapsedTicks < config.electionTicks()) {
            return false;
        }
        electionElapsedTicks = 0;
        return true;
    }

    void restartElectionTimer() {
        electionElapsedTicks = 0;
    }

    /**
     * Makes this node campaign soon, to replace a leader whose failure the other members should have noticed by then.
     * The voters take turns in the order of their ids, so that they do not split the votes. The first voter waits for
     * one tick, which is enough for the other members to notice the failure. Each further voter waits
     * {@link #TICKS_BETWEEN_TURNS} ticks longer. By then it has voted for the one before it, unless that one cannot
     * win.
     */
    void campaignSoon(long missing) {
        IdSet voters = configuration.anyVoter();
        int turn = 0;
        for (int i = 0; i < voters.size() && voters.get(i) != id(); i++) {
            if (voters.get(i) != missing) {
                turn++;
            }
        }
        int ticks = 1 + turn * TICKS_BETWEEN_TURNS;
        electionElapsedTicks = Math.max(electionElapsedTicks, randomizedElectionTimeoutTicks - ticks);
    }

    /** Sets the timeout of the current term, for callers that need a fixed schedule. */
    void randomizedElectionTimeoutTicks(int ticks) {
        randomizedElectionTimeoutTicks = ticks;
    }

    // Transitions. See the table in the class comment.

    FollowerRole becomeFollower(long newTerm, long newLeader) {
        startTerm(newTerm);
        leader = newLeader;
        FollowerRole follower = new FollowerRole();
        role = follower;
        eventLog.becameFollower(term);
        return follower;
    }

    private void becomePreCandidate() {
        // The election timer and its timeout do not change, because a pre-vote does not start a term.
        leader = Message.NONE;
        role = new PreCandidateRole();
        eventLog.becamePreCandidate(term);
    }

    private void becomeCandidate() {
        startTerm(term + 1);
        vote = id();
        role = new CandidateRole();
        eventLog.becameCandidate(term);
    }

    LeaderRole becomeLeader() {
        startTerm(term);
        leader = id();
        LeaderRole leading = new LeaderRole(this);
        role = leading;
        leading.appendEmpty(this);
        eventLog.becameLeader(term);
        return leading;
    }

    private void startTerm(long newTerm) {
        if (term != newTerm) {
            term = newTerm;
            vote = Message.NONE;
        }
        leader = Message.NONE;
        electionElapsedTicks = 0;
        randomizedElectionTimeoutTicks =
                config.electionTicks() + config.randomBelow().applyAsInt(config.electionTicks());
    }

    // Campaigning.

    /** Starts an election, with a pre-vote if that is enabled. */
    void campaign() {
        campaignIfPossible(config.preVote() ? CampaignKind.PRE_ELECTION : CampaignKind.ELECTION);
    }

    void campaignIfPossible(CampaignKind kind) {
        if (role.kind() == RaftRole.LEADER) {
            eventLog.ignoresHupAsLeader();
            return;
        }
        if (!isPromotable()) {
            eventLog.unpromotable();
            return;
        }
        commitSupersededConfChanges();
        if (log.hasUnappliedConfChange()) {
            // This node could win with a quorum of the old configuration while the new configuration elects another
            // leader.
            eventLog.confChangesPendingAtCampaign(term);
            return;
        }
        eventLog.startsElection(term);
        campaign(kind);
    }

    /**
     * Commits all membership changes in the log but the last one, so that this node campaigns with a configuration that
     * is at most one change behind its log. Only the quorums of neighbouring configurations are sure to overlap.
     *
     * <p>A leader proposes a change only after it has applied all earlier ones, so the second of two changes proves
     * that the first is committed. The commit index that arrives with the second says so too, but a crash can tear a
     * write between its entries and its hard state:
     *
     * <pre>
     *   index        7         8         9
     *   entry        put       add 4     add 5
     *   voters       1 2 3     1 2 3 4   1 2 3 4 5
     *   commit index 7 on disk, 8 in the hard state that was lost
     * </pre>
     *
     * <p>With the voters of index 7, members 2 and 3 would elect a leader, while 1, 4 and 5 commit entries without
     * them. A node cannot just refuse to campaign until a leader tells it the commit index: if it has the longest log,
     * there may never be a leader.
     */
    private void commitSupersededConfChanges() {
        // Initial members write the first changes all at once, and a part of them is no configuration of the group.
        if (log.committed() == 0 || config.disableConfChangeValidation()) {
            return;
        }
        List<Long> changes = log.uncommittedConfChanges();
        if (changes.size() < 2) {
            return;
        }
        long lastTerm = log.last().term();
        if (lastTerm > term) {
            // The term was lost with the commit index. A leader of an earlier term may have other entries at these
            // indexes, and would take the new commit index in a response for an acknowledgement of its own.
            becomeFollower(lastTerm, Message.NONE);
        }
        log.commitTo(changes.get(changes.size() - 2));
    }

    /** Starts a campaign and requests votes from all voters. */
    void campaign(CampaignKind kind) {
        MessageType request;
        MessageType selfVoteType;
        long campaignTerm;
        if (kind == CampaignKind.PRE_ELECTION) {
            becomePreCandidate();
            request = MessageType.PRE_VOTE;
            selfVoteType = MessageType.PRE_VOTE_RESP;
            // The term of the election that would follow.
            campaignTerm = term + 1;
        } else {
            becomeCandidate();
            request = MessageType.VOTE;
            selfVoteType = MessageType.VOTE_RESP;
            campaignTerm = term;
        }
        ByteString context = kind == CampaignKind.TRANSFER ? CampaignKind.TRANSFER_CONTEXT : ByteString.EMPTY;
        LogPosition last = log.last();
        IdSet voters = configuration.anyVoter();
        for (int i = 0; i < voters.size(); i++) {
            long voter = voters.get(i);
            if (voter == id()) {
                // The node's own vote counts once it is durable, which is when this response is delivered.
                outbox.add(Message.builder(selfVoteType)
                        .to(voter)
                        .from(voter)
                        .term(campaignTerm)
                        .build());
                continue;
            }
            eventLog.asksForVote(request, voter, last.term(), last.index(), term);
            outbox.add(Message.builder(request)
                    .to(voter)
                    .from(id())
                    .term(campaignTerm)
                    .log(last.term(), last.index())
                    .context(context)
                    .build());
        }
    }

    /** Whether this node may become leader. */
    boolean isPromotable() {
        return configuration.isVoter(id()) && !log.hasSnapshot();
    }

    // Messages.

    StepOutcome step(Message message) {
        if (message.term() > term) {
            if (isIgnoredForLease(message)) {
                eventLog.voteIgnoredInLease(
                        message, log.last(), vote, term, config.electionTicks() - electionElapsedTicks);
                return StepOutcome.ACCEPTED;
            }
            handleHigherTerm(message);
        } else if (message.term() < term && message.term() != 0) {
            handleLowerTerm(message);
            return StepOutcome.ACCEPTED;
        }
        return switch (message.type()) {
            case VOTE, PRE_VOTE -> {
                handleVoteRequest(message);
                yield StepOutcome.ACCEPTED;
            }
            case STORAGE_APPEND_RESP -> {
                if (message.index() != 0) {
                    log.stableTo(message.logTerm(), message.index());
                }
                snapshotStable(message);
                yield StepOutcome.ACCEPTED;
            }
            case STORAGE_APPLY_RESP -> {
                entriesApplied(message.entries());
                yield StepOutcome.ACCEPTED;
            }
            default -> role.step(this, message);
        };
    }

    private boolean isIgnoredForLease(Message message) {
        if (message.type() != MessageType.VOTE && message.type() != MessageType.PRE_VOTE) {
            return false;
        }
        boolean inLease =
                config.checkQuorum() && leader != Message.NONE && electionElapsedTicks < config.electionTicks();
        return inLease && !message.context().equals(CampaignKind.TRANSFER_CONTEXT);
    }

    private void handleHigherTerm(Message message) {
        boolean future = message.type() == MessageType.PRE_VOTE
                || message.type() == MessageType.PRE_VOTE_RESP && !message.reject();
        if (future) {
            return;
        }
        eventLog.higherTerm(message, term);
        boolean fromLeader = message.type() == MessageType.APP
                || message.type() == MessageType.HEARTBEAT
                || message.type() == MessageType.SNAP;
        int elapsedTicks = electionElapsedTicks;
        becomeFollower(message.term(), fromLeader ? message.from() : Message.NONE);
        if (message.type() == MessageType.VOTE) {
            // Only a granted vote restarts the timer. Otherwise a candidate that cannot win would delay those that can,
            // again in each of its terms.
            electionElapsedTicks = elapsedTicks;
        }
    }

    private void handleLowerTerm(Message message) {
        switch (message.type()) {
            case HEARTBEAT, APP -> {
                if (config.checkQuorum() || config.preVote()) {
                    // The sender is a deposed leader, or the current leader of a term lower than ours: we campaigned in
                    // vain, and the other members ignore us. The term in this response makes it step down; otherwise we
                    // could never rejoin. Without these options, our vote requests have the same effect.
                    outbox.add(responseTo(MessageType.APP_RESP, message).build());
                } else {
                    eventLog.lowerTerm(message, term);
                }
            }
            case PRE_VOTE -> {
                // Makes the sender raise its term. If members stayed at different terms, possibly no candidate could
                // win.
                eventLog.voteRejected(message, log.last(), vote, term);
                outbox.add(responseTo(MessageType.PRE_VOTE_RESP, message)
                        .reject(true)
                        .build());
            }
            case STORAGE_APPEND_RESP -> {
                if (message.index() != 0) {
                    // The reported entries may have been replaced since; see Unstable.
                    eventLog.staleAppendReport(message, term);
                }
                snapshotStable(message);
            }
            default -> eventLog.lowerTerm(message, term);
        }
    }

    private void handleVoteRequest(Message request) {
        // Voting again for the same node only repeats an existing vote. If this term has a leader, a vote for a
        // candidate is useless, even if this node has not voted yet. A pre-vote for a later term binds this node to
        // nothing.
        boolean canVote = vote == request.from()
                || vote == Message.NONE && leader == Message.NONE
                || request.type() == MessageType.PRE_VOTE && request.term() > term;
        LogPosition last = log.last();
        LogPosition candidate = new LogPosition(request.logTerm(), request.index());
        MessageType responseType =
                request.type() == MessageType.VOTE ? MessageType.VOTE_RESP : MessageType.PRE_VOTE_RESP;
        // Learners vote, too: a candidate that asks a learner has a newer configuration, in which it is a voter.
        if (canVote && candidate.isUpToDateWith(last)) {
            eventLog.voteCast(request, last, vote, term);
            // The response carries the term of the request. For a pre-vote, that is a later term.
            outbox.add(responseTo(responseType, request).term(request.term()).build());
            if (request.type() == MessageType.VOTE) {
                electionElapsedTicks = 0;
                vote = request.from();
            }
        } else {
            eventLog.voteRejected(request, last, vote, term);
            outbox.add(responseTo(responseType, request).reject(true).build());
        }
    }

    private void snapshotStable(Message report) {
        Snapshot snapshot = report.snapshot();
        if (snapshot != null) {
            long index = snapshot.metadata().index();
            log.stableSnapshotTo(index);
            appliedTo(index, 0);
        }
    }

    private void entriesApplied(List<Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        appliedTo(entries.get(entries.size() - 1).index(), Entry.encodedBytes(entries));
        if (role instanceof LeaderRole leading) {
            leading.reduceUncommitted(Entry.payloadBytes(entries));
        }
    }

    private void appliedTo(long index, long bytes) {
        // A snapshot may already have advanced the applied index beyond this report.
        long applied = Math.max(index, log.applied());
        log.appliedTo(applied, bytes);
        if (role instanceof LeaderRole leading) {
            leading.maybeLeaveJoint(this, applied);
        }
    }

    // Membership.

    ConfState applyConfChange(ConfChangeV2 change) {
        try {
            ConfigurationChanger.Change result = ConfigurationChanger.apply(configuration, change);
            switchTo(result.configuration(), result.renewed());
        } catch (ConfigurationException e) {
            throw new IllegalStateException(
                    "failed to apply committed conf change " + change + " at config " + configuration + ": "
                            + e.getMessage(),
                    e);
        }
        return configuration.toConfState();
    }

    /** Sets the membership to that of a snapshot. */
    void restoreConfiguration(ConfState state) {
        switchTo(Configuration.of(state), IdSet.EMPTY);
    }

    private void switchTo(Configuration next, IdSet renewed) {
        configuration = next;
        eventLog.switchedTo(next);
        if (role instanceof LeaderRole leading) {
            leading.configurationChanged(this, renewed);
        }
    }

    void checkInvariants() {
        log.checkInvariants();
        if (role instanceof LeaderRole leading) {
            if (leader != id()) {
                throw new IllegalStateException("role is leader, but known leader is " + Long.toHexString(leader));
            }
            leading.checkInvariants(this);
        } else if (leader == id()) {
            throw new IllegalStateException("known leader is this node, but role is " + role.kind());
        }
        if (role.kind() == RaftRole.CANDIDATE && vote != id()) {
            throw new IllegalStateException("candidate voted for " + Long.toHexString(vote));
        }
    }
}
