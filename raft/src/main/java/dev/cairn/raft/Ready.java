package dev.cairn.raft;

import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.HardState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work that a node has collected for its owner since the previous {@code Ready}.
 *
 * <p>Immutable; its parts may be handed to other threads. There are two ways to process it:
 *
 * <p><b>Synchronous mode.</b> Send {@link #messages} at any time. Do the rest in this order: persist {@link #snapshot},
 * {@link #entries} and {@link #hardState}, with a sync to disk if {@link #mustSync}; send {@link #messagesAfterAppend};
 * apply {@link #committedEntries}; call {@link RaftNode#advance}. Take the next {@code Ready} only after that.
 *
 * <p><b>Asynchronous storage writes.</b> Send {@link #messages} at any time. Hand {@link #storageAppend} to the log and
 * {@link #storageApply} to the state machine. The next {@code Ready} may be taken at any time. Log and state machine
 * each process their messages in order. A message contains all the data they need: term, vote and commit (all zero:
 * hard state unchanged), entries and snapshot. When these are durable or applied, the log or state machine delivers the
 * attached responses in order: those to this node with {@link RaftNode#step}, all others over the network.
 * {@link #entries}, {@link #hardState}, {@link #snapshot} and {@link #committedEntries} contain the same data for
 * inspection. {@link #mustSync} tells whether the append must reach the disk before its responses may be sent.
 *
 * @param softState leader and role, if one of them has changed
 * @param hardState the hard state to persist, {@link HardState#EMPTY} if unchanged
 * @param readStates reads that have been granted
 * @param entries entries to append to the log; they replace existing entries at the same and higher indexes
 * @param snapshot a snapshot that replaces log and state machine, {@link Snapshot#EMPTY} if none
 * @param committedEntries entries for the state machine, in order and without gaps
 * @param messages messages to other nodes that do not depend on a write to disk
 * @param messagesAfterAppend messages to other nodes, to be sent once this {@code Ready} is durable; empty in
 *     asynchronous mode, where they are responses attached to {@link #storageAppend}
 * @param storageAppend work for the log, only in asynchronous mode
 * @param storageApply work for the state machine, only in asynchronous mode
 * @param mustSync whether term, vote or entries have changed; a new commit index alone needs no sync
 */
public record Ready(
        @Nullable SoftState softState,
        HardState hardState,
        List<ReadState> readStates,
        List<Entry> entries,
        Snapshot snapshot,
        List<Entry> committedEntries,
        List<Message> messages,
        List<Message> messagesAfterAppend,
        @Nullable Message storageAppend,
        @Nullable Message storageApply,
        boolean mustSync) {}
