package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RaftInboxHoldTest {
    @Test
    void shouldKeepMessagesOfMembersButNotAnswersWhileHeld() {
        AtomicInteger wakes = new AtomicInteger();
        RaftInbox inbox =
                new RaftInbox(MemberLoops.LIMITS, wakes::incrementAndGet, wakes::incrementAndGet, message -> message);
        Message vote = Message.builder(MessageType.VOTE_RESP).build();
        inbox.hold();
        inbox.deliver(vote);
        inbox.durable(Message.builder(MessageType.STORAGE_APPEND).build());

        assertThat(inbox.nextMessage()).isNull();
        assertThat(inbox.nextAnswer()).isNotNull();
        wakes.set(0);
        inbox.release();
        assertThat(wakes).hasValue(1);
        assertThat(inbox.nextMessage()).isSameAs(vote);
    }
}
