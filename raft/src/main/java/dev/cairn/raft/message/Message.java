package dev.cairn.raft.message;

import com.google.protobuf.ByteString;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message between two nodes, or between a node and its own log or state machine.
 *
 * <p>Immutable. One record contains all fields of etcd's {@code raftpb.Message}, instead of one record per message
 * type. There are two reasons: message types share fields in ways that a mixed cluster depends on (a vote request may
 * carry a context, a forwarded read carries its request in the entries), and a node may have to forward a message
 * unchanged.
 *
 * @param to the receiver
 * @param from the sender; for {@link MessageType#TRANSFER_LEADER} the node that is to become leader
 * @param term the sender's term; for votes the term of the campaign; zero for local messages and forwarded requests
 * @param logTerm the term of the entry at {@code index}; for {@link MessageType#READ_INDEX} that of the member that asks, or zero
 * @param index an index whose meaning depends on the type
 * @param entries log entries, or the request of a read
 * @param commit a commit index
 * @param vote only in {@link MessageType#STORAGE_APPEND}: the vote to persist
 * @param snapshot a snapshot, or null
 * @param reject whether a response is a rejection
 * @param rejectHint in a rejected {@link MessageType#APP_RESP}: the index at which the follower expects the logs to
 *     match
 * @param context opaque bytes: the identity of a read, or the reason of a campaign
 * @param responses only in messages to the local log and state machine: the responses to deliver when the work is done
 */
public record Message(
        MessageType type,
        long to,
        long from,
        long term,
        long logTerm,
        long index,
        List<Entry> entries,
        long commit,
        long vote,
        @Nullable Snapshot snapshot,
        boolean reject,
        long rejectHint,
        ByteString context,
        List<Message> responses) {
    /** No node. Members never have this id. */
    public static final long NONE = 0;
    /** The address of the node's own log, for asynchronous storage writes. */
    public static final long LOCAL_APPEND_THREAD = -1;
    /** The address of the node's own state machine, for asynchronous storage writes. */
    public static final long LOCAL_APPLY_THREAD = -2;

    public Message {
        entries = List.copyOf(entries);
        responses = List.copyOf(responses);
    }

    /** Whether an id is the address of the local log or state machine, and not of a node. */
    public static boolean isLocalTarget(long id) {
        return id == LOCAL_APPEND_THREAD || id == LOCAL_APPLY_THREAD;
    }

    /** A builder for a message of this type. */
    public static Builder builder(MessageType type) {
        return new Builder(type);
    }

    /** A builder that contains the fields of this message. */
    public Builder toBuilder() {
        return new Builder(type)
                .to(to)
                .from(from)
                .term(term)
                .log(logTerm, index)
                .entries(entries)
                .commit(commit)
                .vote(vote)
                .snapshot(snapshot)
                .reject(reject)
                .rejectHint(rejectHint)
                .context(context)
                .responses(responses);
    }

    /** Builder for {@link Message}. Fields that are not set are zero or empty. */
    public static final class Builder {
        private final MessageType type;
        private long to;
        private long from;
        private long term;
        private long logTerm;
        private long index;
        private List<Entry> entries = List.of();
        private long commit;
        private long vote;
        private @Nullable Snapshot snapshot;
        private boolean reject;
        private long rejectHint;
        private ByteString context = ByteString.EMPTY;
        private List<Message> responses = List.of();

        private Builder(MessageType type) {
            this.type = type;
        }

        public Builder to(long id) {
            this.to = id;
            return this;
        }

        public Builder from(long id) {
            this.from = id;
            return this;
        }

        public Builder term(long value) {
            this.term = value;
            return this;
        }

        /** Sets {@code logTerm} and {@code index}. */
        public Builder log(long termThere, long indexThere) {
            this.logTerm = termThere;
            this.index = indexThere;
            return this;
        }

        public Builder index(long value) {
            this.index = value;
            return this;
        }

        public Builder entries(List<Entry> value) {
            this.entries = value;
            return this;
        }

        public Builder commit(long value) {
            this.commit = value;
            return this;
        }

        public Builder vote(long id) {
            this.vote = id;
            return this;
        }

        public Builder snapshot(@Nullable Snapshot value) {
            this.snapshot = value;
            return this;
        }

        public Builder reject(boolean value) {
            this.reject = value;
            return this;
        }

        public Builder rejectHint(long value) {
            this.rejectHint = value;
            return this;
        }

        public Builder context(ByteString value) {
            this.context = value;
            return this;
        }

        public Builder responses(List<Message> value) {
            this.responses = value;
            return this;
        }

        public Message build() {
            return new Message(
                    type,
                    to,
                    from,
                    term,
                    logTerm,
                    index,
                    entries,
                    commit,
                    vote,
                    snapshot,
                    reject,
                    rejectHint,
                    context,
                    responses);
        }
    }
}
