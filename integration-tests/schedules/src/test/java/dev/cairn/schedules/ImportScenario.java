package dev.cairn.schedules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.cairn.member.membership.Cluster;
import dev.cairn.member.membership.Member;
import dev.cairn.member.membership.MemberIdentity;
import dev.cairn.member.snapshot.ReceivedStores;
import dev.cairn.mvcc.StoreLimits;
import dev.cairn.mvcc.StoreOptions;
import dev.cairn.mvcc.backend.MemoryBackend;
import dev.cairn.mvcc.snapshot.StoreCopies;
import dev.cairn.mvcc.snapshot.StoreImage;
import dev.cairn.mvcc.snapshot.StoreReplacement;
import dev.cairn.mvcc.snapshot.StoreStreamWriter;
import dev.cairn.mvcc.store.MvccStore;
import dev.cairn.peers.SnapshotSink;
import dev.cairn.proto.etcdserverpb.PutRequest;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Message;
import dev.cairn.raft.message.MessageType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.storage.install.IncomingSnapshots;
import dev.cairn.testing.Records;
import dev.cairn.virtual.MemoryDisk;
import dev.cairn.wal.SnapStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A store is built from another one: with helpers that compress, or from streams that overtake each other. */
final class ImportScenario {
    private static final int KEYS = 6;
    private static final MemberIdentity IDENTITY = new MemberIdentity(1, 17);
    private static final SnapshotMetadata PLACE = new SnapshotMetadata(ConfState.EMPTY, 9, 3);

    private final Schedule schedule;

    ImportScenario(Schedule schedule) {
        this.schedule = schedule;
    }

    private static MvccStore original() throws Exception {
        MvccStore store =
                MvccStore.open(StoreOptions.of(new MemoryBackend.Disk()).withoutCompression());
        new Cluster(IDENTITY, store).add(new Member(17, List.of("http://127.0.0.1:1"), false, "one", List.of()));
        for (int i = 0; i < KEYS; i++) {
            store.put(PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i))
                    .build());
        }
        store.applied(PLACE.index(), PLACE.term());
        return store;
    }

    /** Each revision is a piece of its own. The loader refuses revisions that are out of order. */
    void compress() throws Exception {
        StoreOptions options = StoreOptions.of(new MemoryBackend.Disk())
                .withLimits(Records.with(StoreLimits.DEFAULT, "imagePiecePairs", 1))
                .withImportThreads(2 + schedule.below(2));
        try (MvccStore store = original();
                StoreReplacement copy = StoreCopies.copy(store, options)) {
            assertThat(copy.recovered().keys()).as("imported keys").isEqualTo(KEYS);
        }
    }

    /** One sender completes its stream, one stalls, and the member may stop meanwhile. */
    void receive() throws Exception {
        ByteBuffer stream = ByteBuffer.allocate(1 << 12);
        try (MvccStore store = original();
                StoreImage image = store.image()) {
            new StoreStreamWriter(image).fill(stream);
        }
        stream.flip();
        Path snap = Files.createDirectory(new MemoryDisk().fileSystem().getPath("/snap"));
        Path lmdb = Files.createDirectory(snap.resolveSibling("lmdb"));
        Map<Path, MemoryBackend.Disk> disks = new ConcurrentHashMap<>();
        IncomingSnapshots incoming = new IncomingSnapshots(
                IDENTITY,
                new SnapStore(snap),
                snap,
                lmdb,
                path -> StoreOptions.of(disks.computeIfAbsent(path, _ -> new MemoryBackend.Disk())),
                Runnable::run,
                ReceivedStores.Listener.NONE);
        schedule.start("complete", () -> begin(incoming, stream).commit());
        schedule.start("stalled", () -> begin(incoming, stream));
        boolean stops = schedule.oneIn(2);
        if (stops) {
            schedule.start("stop", incoming::close);
        }
        schedule.join();

        if (stops) {
            assertThat(lmdb).as("stores after the close").isEmptyDirectory();
        } else {
            try (StoreReplacement received = incoming.take(PLACE)) {
                assertThat(received.recovered().keys()).as("received keys").isEqualTo(KEYS);
            }
        }
    }

    private static SnapshotSink begin(IncomingSnapshots incoming, ByteBuffer stream) throws IOException {
        SnapshotSink sink = incoming.receive(Message.builder(MessageType.SNAP)
                .snapshot(new Snapshot(ByteString.EMPTY, PLACE))
                .build());
        int half = stream.limit() / 2;
        sink.write(stream.slice(0, half));
        sink.write(stream.slice(half, stream.limit() - half));
        return sink;
    }
}
