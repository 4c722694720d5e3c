package dev.cairn.admin.accounting;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.loops.NanoClock;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.proto.cairnpb.BackupStatus;
import dev.cairn.proto.cairnpb.MemberOverview;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class EarlyCompactionTest {
    private static final int VALUE_BYTES = 10_000;
    private static final long QUOTA_BYTES = 100L * VALUE_BYTES;

    @AutoClose
    private final MvccStore store = MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()));

    private final List<Long> proposed = new CopyOnWriteArrayList<>();
    private long compactable = Long.MAX_VALUE;
    private final BackupStatus.Builder backups = BackupStatus.newBuilder();
    private boolean leads = true;

    /** Writes values to so many keys in turn, until the store uses this share of the quota. */
    private void fill(int keys, double share) throws KvException {
        while (store.chargedBytes() < share * QUOTA_BYTES) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + store.currentRevision() % keys))
                    .setValue(ByteString.copyFrom(new byte[VALUE_BYTES]))
                    .build());
            store.applied(store.currentRevision(), 1);
        }
    }

    /** Returns the revisions that one round proposes. */
    private List<Long> round() {
        proposed.clear();
        MemberOverview.Builder writer = MemberOverview.newBuilder();
        writer.getReportBuilder().setCompactableRevision(compactable).setBackups(backups);
        List<MemberOverview> members = List.of(writer.build(), MemberOverview.getDefaultInstance());
        try (ExecutorService scans = Executors.newSingleThreadExecutor()) {
            new EarlyCompaction(
                            store,
                            QUOTA_BYTES,
                            () -> leads,
                            _ -> CompletableFuture.completedFuture(members),
                            (request, _) -> proposed.add(request.getCompaction().getRevision()),
                            scans,
                            NanoClock.SYSTEM)
                    .check();
            // A scan gives up when its pool is shut down.
            CompletableFuture.runAsync(() -> {}, scans).join();
        }
        return proposed;
    }

    @Test
    void shouldCompactOnlyAsMuchAsIsNeededAndOnlyAsTheLeader() throws KvException {
        fill(1, 0.75);
        assertThat(round()).isEmpty();
        fill(1, 0.85);
        assertThat(round()).singleElement(InstanceOfAssertFactories.LONG).isBetween(24L, 30L);
        leads = false;
        assertThat(round()).isEmpty();
    }

    @Test
    void shouldKeepWhatTheBackupsOfAnyMemberNeed() throws KvException {
        fill(1, 0.95);
        compactable = 12;
        assertThat(round()).containsExactly(12L);
        compactable = 0;
        assertThat(round()).isEmpty();
    }

    @Test
    void shouldKeepWhatIsNotArchivedWhileNoMemberWrites() throws KvException {
        fill(1, 0.95);
        backups.setArchives(true).setWriting(false).setArchiveRevision(15);
        assertThat(round()).containsExactly(15L);
    }

    @Test
    void shouldKeepAHistoryThatIsNotTheCause() throws KvException {
        fill(1, 0.04);
        fill(1000, 0.95);
        assertThat(round()).isEmpty();
    }
}
