package dev.cairn.raft;

import dev.cairn.raft.message.Message;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages for the next {@link Ready}, in two queues: messages that can be sent immediately, and messages that
 * depend on a write to disk.
 *
 * <p>Confined to the machine. An accepted append and a granted vote may be sent only after the state that they refer to
 * is durable. Rejections and pre-vote responses promise nothing, but they use the same queue, so that the responses of
 * a node leave in the order in which it created them. Responses to the node itself are included: its own append
 * response and its own vote count only once they are durable, like those of every other member.
 *
 * <p>A vote request waits too, unlike in etcd's library. Its response names only a term, so a node must never ask twice
 * in one term with different logs. If the request left before the write, a crash could take the term and the last
 * entries. The node would campaign in that term again, and count late votes that were granted to its longer log. It
 * would then lead without entries that are committed. A pre-vote request need not wait, because it elects nobody.
 */
final class Outbox {
    private final long id;
    private List<Message> immediate = new ArrayList<>();
    private List<Message> afterAppend = new ArrayList<>();

    Outbox(long id) {
        this.id = id;
    }

    void add(Message message) {
        switch (message.type()) {
            case APP_RESP, VOTE, VOTE_RESP, PRE_VOTE_RESP -> afterAppend.add(message);
            default -> {
                if (message.to() == id) {
                    throw new IllegalStateException("message should not be self-addressed when sending "
                            + message.type().wireName());
                }
                immediate.add(message);
            }
        }
    }

    boolean isEmpty() {
        return immediate.isEmpty() && afterAppend.isEmpty();
    }

    List<Message> immediate() {
        return immediate;
    }

    List<Message> afterAppend() {
        return afterAppend;
    }

    void clear() {
        immediate = new ArrayList<>();
        afterAppend = new ArrayList<>();
    }
}
