package dev.cairn.member.apply;

import static dev.cairn.member.apply.ApplyFixture.entry;
import static dev.cairn.member.apply.ApplyFixture.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ApplyLoopTest {
    private final ApplyFixture member = new ApplyFixture();
    private final List<String> events = new ArrayList<>();
    private final ApplyLoop loop = new ApplyLoop(
            member.applier,
            new AtomicLong(2),
            entry -> {},
            (index, term) -> events.add("applied " + index),
            (batch, changes) -> events.add("batch"),
            new ApplyLoop.Installation() {
                @Override
                public void install(Snapshot snapshot) {
                    events.add("install");
                }

                @Override
                public void installed(Message append) {
                    events.add("installed");
                }
            },
            () -> {});

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    void shouldSkipEntriesThatTheStoreAlreadyHolds() throws Exception {
        submit(1, 2, 3);
        submit(3, 4);
        assertThat(loop.doWork(0)).isPositive();
        assertThat(events).containsExactly("applied 3", "batch", "applied 4", "batch");
        assertThat(member.contents()).containsExactly("3=v", "4=v");
        assertThat(member.store.currentRevision()).isEqualTo(3);
        assertThat(loop.doWork(0)).isZero();
    }

    @Test
    void shouldInstallASnapshotInLogOrder() throws Exception {
        submit(3);
        Snapshot snapshot = new Snapshot(ByteString.EMPTY, new SnapshotMetadata(ConfState.EMPTY, 9, 3));
        loop.install(
                Message.builder(MessageType.STORAGE_APPEND).snapshot(snapshot).build());
        submit(9, 10);
        loop.doWork(0);
        assertThat(events)
                .containsExactly("applied 3", "batch", "install", "applied 9", "installed", "applied 10", "batch");
        assertThat(loop.appliedIndex()).isEqualTo(10);
    }

    private void submit(long... indexes) {
        List<Entry> entries = new ArrayList<>();
        for (long index : indexes) {
            entries.add(entry(index, put(Long.toString(index), "v")));
        }
        loop.submit(Message.builder(MessageType.STORAGE_APPLY).entries(entries).build());
    }
}
