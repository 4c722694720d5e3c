package dev.cairn.mvcc.range;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.cairn.memory.MemoryPlan;
import dev.cairn.memory.MemoryUse;
import dev.cairn.memory.ResponseLanes;
import dev.cairn.memory.ResponseReservation;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.mvcc.store.StoreInternals;
import dev.cairn.mvcc.view.CompactionPins;
import dev.cairn.mvcc.view.ReadView;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortOrder;
import dev.cairn.proto.etcdserverpb.RangeRequest.SortTarget;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class SortedKeysTest {
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNRECOGNIZED")
    void shouldRefuseASortedListThatDoesNotFit(SortTarget target) throws KvException {
        try (MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()))) {
            for (int i = 1; i <= 60; i++) {
                ByteString key = ByteString.copyFromUtf8("key-" + i);
                store.put(PutRequest.newBuilder().setKey(key).setValue(key).build());
                store.applied(i, 1);
            }
            MemoryPlan memory = store.memory().withLimit(MemoryUse.RESPONSES, 1000);
            ResponseRetention.Factory factory =
                    new ResponseRetention.Factory(StoreInternals.state(store), new CompactionPins(() -> 0), memory);
            long main = store.currentRevision();
            for (boolean keysOnly : new boolean[] {false, true}) {
                RangeQuery query = new RangeQuery(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("key-"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setKeysOnly(keysOnly)
                        .setSortTarget(target)
                        .setSortOrder(SortOrder.DESCEND)
                        .build());
                ResponseLanes lanes = ResponseLanes.ofConnection(memory.account(MemoryUse.RESPONSES));
                try (ReadView view = StoreInternals.state(store).open();
                        ResponseReservation reserved = ResponseReservation.of(lanes, null)) {
                    assertThatThrownBy(() -> factory.range(
                                    100, reserved, retention -> query.evaluate(view, main, main, retention)))
                            .isInstanceOf(KvException.class)
                            .hasMessage("RESPONSE_TOO_LARGE");
                }
                assertThat(memory.account(MemoryUse.RESPONSES).used()).isZero();
            }
        }
    }
}
