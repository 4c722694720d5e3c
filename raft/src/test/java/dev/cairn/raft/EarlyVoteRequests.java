package dev.cairn.raft;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.ArrayList;
import java.util.List;

/**
 * Changes a {@link Ready} so that its vote requests do not wait for the disk, as in etcd's library. That is unsafe; see
 * {@link Outbox}.
 */
final class EarlyVoteRequests {
    private EarlyVoteRequests() {}

    static Ready in(Ready ready) {
        List<Message> immediate = new ArrayList<>(ready.messages());
        List<Message> afterAppend = moveRequests(ready.messagesAfterAppend(), immediate);
        Message append = ready.storageAppend();
        if (append != null) {
            append = append.toBuilder()
                    .responses(moveRequests(append.responses(), immediate))
                    .build();
        }
        return new Ready(
                ready.softState(),
                ready.hardState(),
                ready.readStates(),
                ready.entries(),
                ready.snapshot(),
                ready.committedEntries(),
                immediate,
                afterAppend,
                append,
                ready.storageApply(),
                ready.mustSync());
    }

    /** Returns the messages that remain. */
    private static List<Message> moveRequests(List<Message> heldBack, List<Message> immediate) {
        List<Message> remaining = new ArrayList<>();
        for (Message message : heldBack) {
            (message.type() == MessageType.VOTE ? immediate : remaining).add(message);
        }
        return remaining;
    }
}
