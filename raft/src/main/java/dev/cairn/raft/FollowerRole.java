package dev.cairn.raft;

import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;

/** Appends the entries of the leader and forwards client requests to it. The machine knows the leader. */
final class FollowerRole implements Role {
    /** Whether the last heartbeat was numbered. A role lasts one term at most, so it was that of the current leader. */
    private boolean leaderNumbersHeartbeats;

    @Override
    public RaftRole kind() {
        return RaftRole.FOLLOWER;
    }

    @Override
    public void tick(RaftMachine machine) {
        machine.tickElection();
    }

    @Override
    public StepOutcome step(RaftMachine machine, Message message) {
        return switch (message.type()) {
            case PROP -> forwardProposal(machine, message);
            case APP -> {
                machine.heardFromLeader(message.from());
                handleAppend(machine, message);
                yield StepOutcome.ACCEPTED;
            }
            case HEARTBEAT -> {
                machine.heardFromLeader(message.from());
                leaderNumbersHeartbeats = Heartbeats.isNumbered(message.context());
                handleHeartbeat(machine, message);
                yield StepOutcome.ACCEPTED;
            }
            case SNAP -> {
                machine.heardFromLeader(message.from());
                handleSnapshot(machine, message);
                yield StepOutcome.ACCEPTED;
            }
            case TRANSFER_LEADER -> {
                if (machine.leader() == Message.NONE) {
                    machine.eventLog().noLeaderForTransfer(machine.term());
                } else {
                    forward(machine, message, machine.term());
                }
                yield StepOutcome.ACCEPTED;
            }
            case FORGET_LEADER -> {
                forgetLeader(machine);
                yield StepOutcome.ACCEPTED;
            }
            case TIMEOUT_NOW -> {
                machine.eventLog().timeoutNow(machine.term(), message.from());
                // Not a pre-vote, even if pre-vote is enabled: the leader wants this node to win and needs no
                // protection.
                machine.campaignIfPossible(CampaignKind.TRANSFER);
                yield StepOutcome.ACCEPTED;
            }
            case READ_INDEX -> {
                if (machine.leader() == Message.NONE) {
                    machine.eventLog().noLeaderForRead(machine.term());
                } else if (message.from() == Message.NONE && leaderNumbersHeartbeats) {
                    // Not as the term of the message, with which a former leader that runs etcd could not forward it.
                    forward(machine, message.toBuilder().log(machine.term(), 0).build(), 0);
                } else {
                    forward(machine, message, 0);
                }
                yield StepOutcome.ACCEPTED;
            }
            case READ_INDEX_RESP -> {
                if (message.entries().size() == 1) {
                    machine.grantRead(message.index(), message.entries().get(0).data());
                } else {
                    machine.eventLog().malformedReadIndexResponse(message);
                }
                yield StepOutcome.ACCEPTED;
            }
            case HUP,
                    BEAT,
                    APP_RESP,
                    VOTE,
                    VOTE_RESP,
                    HEARTBEAT_RESP,
                    UNREACHABLE,
                    SNAP_STATUS,
                    CHECK_QUORUM,
                    PRE_VOTE,
                    PRE_VOTE_RESP,
                    STORAGE_APPEND,
                    STORAGE_APPEND_RESP,
                    STORAGE_APPLY,
                    STORAGE_APPLY_RESP -> StepOutcome.ACCEPTED;
        };
    }

    /**
     * Called when the process of a member has stopped, or seems to have. If the member was the leader, this node
     * forgets it and campaigns soon. Members that still receive messages from the leader ignore the pre-vote.
     *
     * <p>A leader that does not number its heartbeats cannot tell when a quorum last confirmed it. It renews leases in
     * the belief that its followers wait for the election timeout, so they do.
     */
    void gone(RaftMachine machine, long member) {
        if (machine.leader() != member || !machine.config().preVote() || !leaderNumbersHeartbeats) {
            return;
        }
        forgetLeader(machine);
        if (machine.leader() == Message.NONE) {
            machine.campaignSoon(member);
        }
    }

    private static StepOutcome forwardProposal(RaftMachine machine, Message message) {
        if (machine.leader() == Message.NONE) {
            machine.eventLog().noLeaderForProposal(machine.term());
            return StepOutcome.PROPOSAL_DROPPED;
        }
        if (machine.config().disableProposalForwarding()) {
            machine.eventLog().proposalNotForwarded(machine.leader(), machine.term());
            return StepOutcome.PROPOSAL_DROPPED;
        }
        forward(machine, message, 0);
        return StepOutcome.ACCEPTED;
    }

    /** Forwards a request to the leader. The original sender is kept, so that the response reaches it. */
    private static void forward(RaftMachine machine, Message message, long term) {
        long from = message.from() == Message.NONE ? machine.id() : message.from();
        machine.outbox()
                .add(message.toBuilder()
                        .to(machine.leader())
                        .from(from)
                        .term(term)
                        .build());
    }

    private static void forgetLeader(RaftMachine machine) {
        if (machine.config().readOnlyOption() == ReadOnlyOption.LEASE_BASED) {
            machine.eventLog().keepsLeaderForLease();
        } else if (machine.leader() != Message.NONE) {
            machine.eventLog().forgetsLeader(machine.leader(), machine.term());
            machine.forgetLeader();
        }
    }

    private static void handleAppend(RaftMachine machine, Message append) {
        RaftLog log = machine.log();
        Message.Builder response = machine.responseTo(MessageType.APP_RESP, append);
        long last = append.index() + append.entries().size();
        if (append.index() < log.committed()) {
            // An old message. Committed entries match the log of every leader, so the commit index is the better
            // response.
            machine.outbox().add(response.index(committedAnswer(machine, last)).build());
            return;
        }
        if (log.maybeAppend(append.logTerm(), append.index(), append.entries(), append.commit())) {
            machine.outbox().add(response.index(last).build());
            return;
        }
        machine.eventLog().appendRejected(append, log.termOrZero(append.index()));
        // The leader has an entry of term logTerm at this index, and before it no entry of a higher term. Entries of a
        // higher term in this log therefore cannot match, and the hint can skip a whole term in one round trip.
        LogPosition hint = log.findConflictByTerm(Math.min(append.index(), log.lastIndex()), append.logTerm());
        machine.outbox()
                .add(response.log(hint.term(), append.index())
                        .reject(true)
                        .rejectHint(hint.index())
                        .build());
    }

    private static void handleHeartbeat(RaftMachine machine, Message heartbeat) {
        machine.log().commitTo(heartbeat.commit());
        machine.outbox()
                .add(machine.responseTo(MessageType.HEARTBEAT_RESP, heartbeat)
                        .context(heartbeat.context())
                        .build());
    }

    private static void handleSnapshot(RaftMachine machine, Message message) {
        Snapshot given = message.snapshot();
        Snapshot snapshot = given == null ? Snapshot.EMPTY : given;
        RaftLog log = machine.log();
        Message.Builder response = machine.responseTo(MessageType.APP_RESP, message);
        if (restore(machine, snapshot)) {
            machine.eventLog().snapshotRestored(log.committed(), snapshot.metadata());
            machine.outbox().add(response.index(log.lastIndex()).build());
        } else {
            machine.eventLog().snapshotIgnored(log.committed(), snapshot.metadata());
            machine.outbox()
                    .add(response.index(
                                    committedAnswer(machine, snapshot.metadata().index()))
                            .build());
        }
    }

    /**
     * A learner acknowledges no more than the leader has sent. It may have outlived a return of all voters to an older
     * backup, and a leader of etcd crashes or sends snapshots without end if a member is ahead of it.
     */
    private static long committedAnswer(RaftMachine machine, long sent) {
        long committed = machine.log().committed();
        return machine.configuration().isLearner(machine.id()) ? Math.min(committed, sent) : committed;
    }

    /**
     * Returns whether the snapshot has replaced the log. It is ignored if the log already contains it, or if this node
     * is not one of its members.
     */
    private static boolean restore(RaftMachine machine, Snapshot snapshot) {
        RaftLog log = machine.log();
        SnapshotMetadata metadata = snapshot.metadata();
        if (metadata.index() <= log.committed()) {
            return false;
        }
        ConfState members = metadata.confState();
        boolean mentioned = members.voters().contains(machine.id())
                || members.learners().contains(machine.id())
                || members.votersOutgoing().contains(machine.id());
        if (!mentioned) {
            machine.eventLog().snapshotWithoutMe(members);
            return false;
        }
        if (log.matches(metadata.term(), metadata.index())) {
            log.commitTo(metadata.index());
            machine.eventLog().logFastForwarded(log.committed(), log.last(), metadata);
            return false;
        }
        log.restore(snapshot);
        machine.restoreConfiguration(members);
        machine.eventLog().logRestored(log.committed(), log.last(), metadata);
        return true;
    }
}
