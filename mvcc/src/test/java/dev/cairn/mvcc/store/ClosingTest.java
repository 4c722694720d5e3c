package dev.cairn.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClosingTest {
    @ParameterizedTest
    @CsvSource({"false, 2", "true, 1"})
    void shouldFlushUnlessTheStoreIsAbandoned(boolean abandoned, long appliedIndex, @TempDir Path directory)
            throws KvException {
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).build();
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(directory, 0))) {
            store.put(put);
            store.applied(1, 1);
            store.flusher().flush();
            store.put(put);
            store.applied(2, 1);
            if (abandoned) {
                store.flusher().abandon();
            }
        }
        try (MvccStore store = MvccStore.open(StoreOptions.lmdb(directory, 0))) {
            assertThat(store.appliedState().index()).isEqualTo(appliedIndex);
            assertThat(store.currentRevision()).isEqualTo(appliedIndex + 1);
        }
    }
}
