package dev.cairn.server;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.cairn.admin.accounting.UsageReport;
import dev.cairn.member.corruption.LocalHashes;
import dev.cairn.mvcc.DamagedStoreException;
import dev.cairn.mvcc.store.SharedStore;
import dev.cairn.proto.cairnpb.UsageRequest;
import dev.cairn.proto.etcdserverpb.CompactionRequest;
import dev.cairn.proto.etcdserverpb.KVGrpc;
import dev.cairn.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: a job that reads the whole store does not end a member for a damaged record that no client reads, and the scrub
 * reports the damage. {@link RunningMember#close} fails if the member would have ended.
 */
@Tag("slow")
@Timeout(120)
class DormantDamageTest {
    private static final String DORMANT = "b-never-read-again";

    @TempDir
    Path directory;

    enum Job {
        HASH_CHECK,
        USAGE,
        COMPACTION,
        DEFRAGMENTATION
    }

    @ParameterizedTest
    @EnumSource
    void shouldServeOnAndStartAScrub(Job job) throws Exception {
        try (RunningMember member = new RunningMember(directory)) {
            // A search also verifies the neighbours of the record that it ends at.
            Stream.of("a1", "a2", DORMANT, "c", "d").forEach(key -> put(member, key));
            compact(member);
        }
        try (RunningMember member = new RunningMember(directory)) {
            // No flush may move pages while the file is changed.
            member.server().store().flusher().finishCompactions();
            damage();
            run(job, member);
            put(member, "z");
            await().atMost(Duration.ofSeconds(60)).until(() -> member.metrics().contains("cairn_scrub_damaged 1"));
        }
    }

    private static void run(Job job, RunningMember member) {
        SharedStore store = member.server().store();

        switch (job) {
            case HASH_CHECK ->
                assertThatThrownBy(() -> LocalHashes.of(store).at(0)).isInstanceOf(DamagedStoreException.class);

            case USAGE ->
                assertThatThrownBy(() -> UsageReport.of(store, UsageRequest.getDefaultInstance(), () -> false))
                        .isInstanceOf(DamagedStoreException.class);
            case COMPACTION -> compact(member);
            case DEFRAGMENTATION -> {
                store.reclaimFreePages();
                store.defragment();
            }
        }
    }

    private static long put(RunningMember member, String key) {
        PutRequest put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return KVGrpc.newBlockingStub(member.anonymous())
                .withDeadlineAfter(Duration.ofSeconds(30))
                .put(put)
                .getHeader()
                .getRevision();
    }

    private static void compact(RunningMember member) {
        var ignored = KVGrpc.newBlockingStub(member.anonymous())
                .withDeadlineAfter(Duration.ofSeconds(30))
                .compact(CompactionRequest.newBuilder()
                        .setRevision(put(member, "y"))
                        .setPhysical(true)
                        .build());
    }

    /** Changes the key in its revision and in the index, without changing its place in the order. */
    private void damage() throws IOException {
        Path store = directory.resolve("member/lmdb/data.mdb");
        String content = Files.readString(store, StandardCharsets.ISO_8859_1);
        try (RandomAccessFile file = new RandomAccessFile(store.toFile(), "rw")) {
            for (int at = content.indexOf(DORMANT); at >= 0; at = content.indexOf(DORMANT, at + 1)) {
                file.seek(at + 1L);
                file.write('+');
            }
        }
    }
}
