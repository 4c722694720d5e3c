package dev.cairn.mvcc.compaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.HashKv;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.testing.StoreCheck;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RequestOp;
import dev.cairn.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A store that is compacted at its newest revision, 3, which has deleted its only key. */
class CompactedRevisionTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("a");
    private static final RequestOp PUT = RequestOp.newBuilder()
            .setRequestPut(PutRequest.newBuilder().setKey(KEY))
            .build();

    /** The check for duplicate keys lets a transaction put a key and delete it with this range end. */
    private static final RequestOp DELETE_FROM_KEY = RequestOp.newBuilder()
            .setRequestDeleteRange(
                    DeleteRangeRequest.newBuilder().setKey(KEY).setRangeEnd(ByteString.copyFrom(new byte[1])))
            .build();

    private final StoreOptions options = StoreOptions.of(new MemoryBackend.Disk());
    private MvccStore store = MvccStore.open(options);

    @BeforeEach
    void put() throws KvException {
        store.txn(txn(PUT));
        store.applied(1, 1);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void shouldKeepItsDeletionAndItsNumberAcrossARestart() throws KvException {
        writeAndCompact(DELETE_FROM_KEY);
        store.close();
        store = MvccStore.open(options);

        assertThat(store.currentRevision()).isEqualTo(3);
        assertThat(eventsFrom(3)).extracting(Event::delete).containsExactly(true);
    }

    @Test
    void shouldReadItsEventsIfItHasChangedAKeyTwice() throws Exception {
        writeAndCompact(PUT, DELETE_FROM_KEY);

        assertThat(eventsFrom(3)).extracting(Event::delete).containsExactly(true);
        assertThatThrownBy(() -> eventsFrom(2)).isInstanceOf(KvException.class);
        StoreCheck.check(StoreInternals.state(store).backend());
        StoreCopies.copy(store, StoreOptions.of(new MemoryBackend.Disk())).close();
    }

    /** After a restart the hash that the compaction has computed is gone. */
    @Test
    void shouldHashIt() throws KvException {
        writeAndCompact(DELETE_FROM_KEY);
        store.close();
        store = MvccStore.open(options);

        assertThat(store.hashKv(3)).extracting(HashKv::hashRevision).isEqualTo(3L);
    }

    /** Members that send no response must refuse what the proposer refuses. */
    @Test
    void shouldWriteNothingInATransactionThatReadsAnUnavailableRevision() throws KvException {
        writeAndCompact(DELETE_FROM_KEY);

        for (long revision : new long[] {2, 4}) {
            RequestOp read = RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder().setKey(KEY).setRevision(revision))
                    .build();
            assertThatThrownBy(() -> store.txn(txn(PUT, read))).isInstanceOf(KvException.class);
            assertThatThrownBy(() -> store.txnWithoutResponse(txn(PUT, read))).isInstanceOf(KvException.class);
        }
        store.applied(4, 1);
        store.flusher().flush();
        assertThat(store.currentRevision()).isEqualTo(3);
        assertThat(store.keys()).isZero();
    }

    private void writeAndCompact(RequestOp... operations) throws KvException {
        store.txn(txn(operations));
        store.applied(2, 1);
        store.scheduleCompaction(3, null);
        store.applied(3, 1);
        // Completes the compaction.
        store.hash();
    }

    private static TxnRequest txn(RequestOp... operations) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build();
    }

    private List<Event> eventsFrom(long revision) throws KvException {
        List<Event> events = new ArrayList<>();
        store.read(revision, 100, 1 << 20, events::add);
        return events;
    }
}
