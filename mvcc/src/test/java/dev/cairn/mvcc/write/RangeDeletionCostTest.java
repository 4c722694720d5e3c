package dev.cairn.mvcc.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.Event;
import dev.cairn.mvcc.EventListener;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.Backend;
import dev.cairn.mvcc.backend.ForwardingBackend;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.backend.ReadTxn;
import dev.cairn.mvcc.format.Layout;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.etcdserverpb.DeleteRangeRequest;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** All writes wait for the deletion of a range, so these tests bound its work and memory with the default options. */
@Timeout(60)
class RangeDeletionCostTest {
    private static final int KEYS = 30_000;
    private static final DeleteRangeRequest DELETE_ALL = DeleteRangeRequest.newBuilder()
            .setKey(KeyRange.FIRST_KEY)
            .setRangeEnd(KeyRange.FIRST_KEY)
            .build();

    private final MemoryBackend.Disk disk = new MemoryBackend.Disk();
    private int lookups;

    @BeforeEach
    void fill() throws KvException {
        try (MvccStore store = MvccStore.open(StoreOptions.of(disk))) {
            for (int i = 1; i <= KEYS; i++) {
                store.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("/registry/events/default/web-server-" + i))
                        .build());
                store.applied(i, 1);
            }
        }
    }

    @Test
    void shouldNotLookUpTheKeysThatItHasScanned() throws KvException {
        try (MvccStore store = MvccStore.open(StoreOptions.of(tables -> countingLookups(disk.open(tables))))) {
            assertThat(store.deleteRange(DELETE_ALL).getDeleted()).isEqualTo(KEYS);

            assertThat(lookups).isZero();
        }
    }

    @Test
    void shouldKeepLaterPartsAsSmallAsAnOrdinaryFlush() throws KvException {
        StoreOptions options = StoreOptions.of(disk);
        List<Integer> parts = new ArrayList<>();
        try (MvccStore store = MvccStore.open(options)) {
            store.setListener(new EventListener() {
                @Override
                public void onEvents(long mainRevision, List<Event> events) {}

                @Override
                public void onPart(long mainRevision, List<Event> events) {
                    parts.add(events.size());
                }
            });

            store.deleteRange(DELETE_ALL);

            assertThat(parts.subList(1, parts.size()))
                    .isNotEmpty()
                    .allMatch(changes -> changes <= options.flushOperationsMax());
        }
    }

    private Backend countingLookups(Backend counted) {
        return new ForwardingBackend(counted) {
            @Override
            public ReadTxn read() {
                ReadTxn txn = super.read();
                InvocationHandler counting = (proxy, method, arguments) -> {
                    if (method.getName().equals("get") && arguments[0].equals(Layout.IDX)) {
                        lookups++;
                    }
                    return method.invoke(txn, arguments);
                };
                return (ReadTxn)
                        Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {ReadTxn.class}, counting);
            }
        };
    }
}
