/**
 * The consensus core: a deterministic state machine. Its input is ticks, messages and proposals, its output is a
 * {@code Ready}.
 *
 * <p>Read {@link dev.cairn.raft.RaftNode} first: it is the only entry point and lists all inputs. Then read
 * {@link dev.cairn.raft.Ready}, the only output, and {@code RaftMachine}, which contains the state and the table of
 * role transitions. {@link dev.cairn.raft.RaftStorage} is the interface to the log.
 *
 * <p>The core has no thread, clock, file, socket or source of randomness of its own. The same inputs produce the same
 * outputs, so the simulator can run a whole cluster in one thread. The core does not depend on stores, requests or wire
 * formats. It is confined to the thread that drives it, the Raft loop of the server; only the values that it returns
 * may be passed to other threads.
 *
 * <p>Behaviour and log lines are those of etcd's raft library, message by message, so that members of both kinds can
 * form one group. Elections are stricter: vote requests wait for the disk ({@code Outbox}), a candidate is at most one
 * membership change behind its log ({@code RaftMachine}), and late pre-votes do not count ({@code PreCandidateRole}).
 *
 * <p>A violated invariant throws {@link java.lang.IllegalStateException} and leaves the node unusable. The process must
 * then stop, because continuing could lose acknowledged data.
 *
 * <p>Code outside the core may use only this package and {@code dev.cairn.raft.message}. The packages {@code quorum},
 * {@code progress} and {@code membership} are internal.
 */
@NullMarked
package dev.cairn.raft;

import org.jspecify.annotations.NullMarked;
