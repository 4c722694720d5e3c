package dev.cairn.member.loop;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.apply.ApplyLoop;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.InternalRaftRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.MemoryRaftStorage;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.wal.WalReader;
import dev.cairn.wal.WalWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a follower with a blocked store or disk slows its senders down, takes a bounded amount of memory, and continues
 * afterwards. Method: run the real core, log, store and loops by hand, and leave out the slow ones. The test plays the
 * leader.
 */
@Timeout(60)
class SlowPartsTest {
    private static final long MEMBER = MemberLoops.ID;
    private static final long LEADER = 9;
    private static final long TERM = 2;
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** More than the capacity of any queue of the loops. */
    private static final int MANY = 5_000;

    private static final ByteString SMALL = put("v");

    @TempDir
    private Path directory;

    private final List<Message> sent = new ArrayList<>();
    private long now = System.nanoTime();
    private MvccStore store;
    private WalWriter wal;
    private LogLoop log;
    private RaftInbox inbox;
    private MemoryRaftStorage storage;
    private ApplyLoop apply;
    private RaftLoop raft;

    @BeforeEach
    void begin() throws IOException {
        MemberLoops.Setup setup = new MemberLoops.Setup();
        setup.wal = setup.wal.withoutSync();
        setup.leader = LEADER;
        setup.term = TERM;
        setup.nowNanos = now;
        setup.peers = sent::addAll;
        MemberLoops member = new MemberLoops(directory, setup);
        store = member.store;
        wal = member.wal;
        log = member.log;
        inbox = member.inbox;
        storage = member.storage;
        apply = member.apply;
        raft = member.raft;
    }

    @AfterEach
    void close() throws IOException {
        wal.close();
        store.close();
    }

    @Test
    void shouldAcceptBatchesWhileApplyingIsSlow() throws IOException {
        for (long index = 2; index < MANY; index++) {
            lead(index, SMALL);
            raft.doWork(now);
            log.doWork(now);
        }
        assertThat(apply.appliedIndex()).isEqualTo(1);
        assertThat(storage.lastIndex()).isEqualTo(MANY - 1);

        settle();
        assertThat(apply.appliedIndex()).isEqualTo(MANY - 1);
        assertThat(store.currentRevision()).isEqualTo(MANY - 1);
    }

    @Test
    void shouldBoundTheMemoryOfUnappliedEntries() throws IOException {
        ByteString large = put("v".repeat(1 << 20));
        long index = 2;
        while (lead(index, large) == index) {
            index++;
            assertThat(storage.bytes()).isLessThan(Runtime.getRuntime().maxMemory() / 2);
        }
        long taken = storage.lastIndex();
        assertThat(lead(taken + 1, large)).isEqualTo(taken);

        settle();
        assertThat(apply.appliedIndex()).isEqualTo(taken);
        assertThat(lead(taken + 1, SMALL)).isEqualTo(taken + 1);
        settle();
        assertThat(apply.appliedIndex()).isEqualTo(taken + 1);
    }

    @Test
    void shouldSendNoVotesWhileTheLogIsBlocked() throws IOException {
        for (int i = 0; i < MANY; i++) {
            // A candidate for each term. Each causes a vote, which must be written before it is sent.
            inbox.deliver(Message.builder(MessageType.VOTE)
                    .from(LEADER)
                    .to(MEMBER)
                    .term(TERM + 1 + i)
                    .log(TERM, 100)
                    .context(ByteString.copyFromUtf8("CampaignTransfer"))
                    .build());
            now += TICK_NANOS;
            raft.doWork(now);
        }
        assertThat(log.queue().size()).isBetween(1000, log.queue().sizeMax());
        assertThat(sent)
                .as("nothing is promised that is not written")
                .noneMatch(message -> message.type() == MessageType.VOTE_RESP);

        settle();
        assertThat(sent).anyMatch(message -> message.type() == MessageType.VOTE_RESP);
        assertThat(log.queue().size()).isZero();
    }

    @Test
    void shouldNeitherSyncNorAcknowledgeANewCommitIndex() throws IOException {
        sendUncommittedEntry();
        settle();
        sendCommitIndex();
        assertThat(log.queue().size()).isZero();
        settle();
        assertThat(apply.appliedIndex()).isEqualTo(2);
        assertThat(sent).extracting(Message::index).containsExactly(2L);

        // A leader that has missed the acknowledgement asks again.
        sendCommitIndex();
        assertThat(sent).extracting(Message::index).containsExactly(2L, 2L);
    }

    @Test
    void shouldWriteTheCommitIndexBeforeASnapshotRecord() throws IOException {
        sendUncommittedEntry();
        settle();
        sendCommitIndex();
        log.markSnapshot(new SnapshotMetadata(ConfState.ofVoters(MEMBER, LEADER), 2, TERM), () -> {});
        settle();
        wal.close();

        assertThat(WalReader.validSnapshots(directory.resolve("wal")))
                .extracting(SnapshotMetadata::index)
                .contains(2L);
    }

    @Test
    void shouldNotAcknowledgeAnEmptyAppendWhileEntriesArePending() throws IOException {
        sendUncommittedEntry();
        sendCommitIndex();
        sendCommitIndex();
        assertThat(sent).isEmpty();

        settle();
        assertThat(sent).extracting(Message::index).containsOnly(2L);
    }

    private void sendUncommittedEntry() {
        inbox.deliver(appendAfter(1)
                .entries(List.of(new Entry(TERM, 2, EntryType.NORMAL, SMALL)))
                .commit(1)
                .build());
        raft.doWork(now);
    }

    private void sendCommitIndex() {
        inbox.deliver(appendAfter(2).commit(2).build());
        raft.doWork(now);
    }

    private static Message.Builder appendAfter(long index) {
        return Message.builder(MessageType.APP)
                .from(LEADER)
                .to(MEMBER)
                .term(TERM)
                .log(index == 1 ? 1 : TERM, index);
    }

    /** Sends an entry that is already committed, and returns the last index of the log after it was written. */
    private long lead(long index, ByteString request) throws IOException {
        inbox.deliver(appendAfter(index - 1)
                .entries(List.of(new Entry(TERM, index, EntryType.NORMAL, request)))
                .commit(index)
                .build());
        do {
            raft.doWork(now);
        } while (log.doWork(now) > 0);
        return storage.lastIndex();
    }

    private static ByteString put(String value) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        return InternalRaftRequest.newBuilder().setPut(put).build().toByteString();
    }

    private void settle() throws IOException {
        int work;
        do {
            work = raft.doWork(now) + log.doWork(now) + apply.doWork(now);
        } while (work > 0);
    }
}
