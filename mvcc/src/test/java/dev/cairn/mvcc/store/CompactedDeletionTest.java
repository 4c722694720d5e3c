package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A store that is compacted at its newest revision, which deletes all keys. */
@Timeout(60)
class CompactedDeletionTest {
    private static final ByteString A = ByteString.copyFromUtf8("a");
    private static final ByteString B = ByteString.copyFromUtf8("b");
    private static final long DELETION = 4;

    private final StoreOptions options = StoreOptions.of(new MemoryBackend.Disk());
    private MvccStore store = MvccStore.open(options);

    @BeforeEach
    void compactAtADeletion() throws KvException {
        store.put(PutRequest.newBuilder().setKey(A).build());
        store.put(PutRequest.newBuilder().setKey(B).build());
        store.deleteRange(DeleteRangeRequest.newBuilder()
                .setKey(A)
                .setRangeEnd(ByteString.copyFromUtf8("c"))
                .build());
        AtomicBoolean removed = new AtomicBoolean();
        store.scheduleCompaction(DELETION, () -> removed.set(true));
        store.applied(1, 1);
        // A hash waits for the compaction.
        store.hash();
        assertThat(removed).isTrue();
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldKeepTheEventsOfTheCompactedRevision() throws KvException {
        List<Event> events = new ArrayList<>();
        store.read(DELETION, Integer.MAX_VALUE, Long.MAX_VALUE, events::add);
        assertThat(events).extracting(Event::key).containsExactly(A, B);
    }

    @Test
    void shouldKeepTheRevisionAcrossARestart() {
        store.close();
        store = MvccStore.open(options);
        assertThat(store.currentRevision()).isEqualTo(DELETION);
    }

    /** Only the member that has proposed a transaction needs its response. The others must decide alike. */
    @Test
    void shouldRefuseATxnThatReadsACompactedRevisionAlsoWithoutAResponse() {
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(A)))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(B).setRevision(DELETION - 1)))
                .build();
        assertThatThrownBy(() -> store.txn(txn)).isInstanceOf(KvException.class);
        assertThatThrownBy(() -> store.txnWithoutResponse(txn)).isInstanceOf(KvException.class);
        assertThat(store.currentRevision()).isEqualTo(DELETION);
    }
}
