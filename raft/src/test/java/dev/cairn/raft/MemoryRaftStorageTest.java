package dev.cairn.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.sun.management.ThreadMXBean;
import dev.cairn.raft.message.ConfState;
import dev.cairn.raft.message.Entry;
import dev.cairn.raft.message.EntryType;
import dev.cairn.raft.message.Snapshot;
import dev.cairn.raft.message.SnapshotMetadata;
import dev.cairn.testing.Seed;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Goal: packing changes no result. Method: random calls on two storages, of which only one packs its entries. */
class MemoryRaftStorageTest {
    private static final int[] LENGTHS = {
        0, 1, 300, 12_000, PackedEntries.CHUNK_BYTES, 3 * PackedEntries.CHUNK_BYTES + 1
    };

    private final MemoryRaftStorage packing = new MemoryRaftStorage();
    private final MemoryRaftStorage plain = new MemoryRaftStorage();
    private long applied;
    private long term = 1;

    @Test
    void shouldReturnTheSameEntriesWhetherPackedOrNot() throws StorageException {
        long seed = Seed.choose();
        Random random = new Random(seed);
        for (int step = 0; step < 5000; step++) {
            change(random);
            compare(random, "seed " + seed + ", step " + step);
        }
    }

    private void change(Random random) {
        int kind = random.nextInt(200);
        if (kind < 140) {
            append(plain.lastIndex() + 1, random);
        } else if (kind < 145) {
            term++;
            append(random.nextLong(applied, plain.lastIndex() + 1) + 1, random);
        } else if (kind < 193) {
            applied = random.nextLong(applied, plain.lastIndex() + 1);
            packing.pack(applied - random.nextInt(3));
        } else if (kind < 199) {
            long index = random.nextLong(plain.firstIndex() - 2, applied + 1);
            assertThat(packing.compact(index)).isEqualTo(plain.compact(index));
        } else {
            applied += 1 + random.nextInt(50);
            Snapshot snapshot =
                    new Snapshot(ByteString.EMPTY, new SnapshotMetadata(ConfState.ofVoters(1), applied, term));
            assertThat(packing.applySnapshot(snapshot)).isEqualTo(plain.applySnapshot(snapshot));
        }
    }

    private void append(long index, Random random) {
        byte[] data = new byte[LENGTHS[random.nextInt(random.nextInt(4) == 0 ? LENGTHS.length : 3)]];
        random.nextBytes(data);
        EntryType type = EntryType.values()[random.nextInt(EntryType.values().length)];
        List<Entry> entries = List.of(new Entry(term, index, type, ByteString.copyFrom(data)));
        packing.append(entries);
        plain.append(entries);
    }

    private void compare(Random random, String where) throws StorageException {
        long first = plain.firstIndex();
        long last = plain.lastIndex();
        assertThat(List.of(packing.firstIndex(), packing.lastIndex(), packing.bytes()))
                .as(where)
                .isEqualTo(List.of(first, last, plain.bytes()));
        long index = random.nextLong(first - 1, last + 1);
        assertThat(packing.term(index)).as(where).isEqualTo(plain.term(index));

        long low = random.nextLong(first, last + 2);
        long high = random.nextLong(low, last + 2);
        long bytesMax = 1L << random.nextInt(20);
        assertThat(packing.entries(low, high, bytesMax)).as(where).isEqualTo(plain.entries(low, high, bytesMax));
        assertThatThrownBy(() -> packing.entries(first - 1, first, 1)).as(where).isInstanceOf(StorageException.class);
    }

    @Test
    void shouldUseItsArraysAgainUnderASteadyLoad() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        ByteString data = ByteString.copyFrom(new byte[3000]);
        applyAndRetain(10_000, data);

        long before = threads.getCurrentThreadAllocatedBytes();
        applyAndRetain(20_000, data);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(20_000L * data.size() / 10);
    }

    private void applyAndRetain(int entries, ByteString data) {
        for (int i = 0; i < entries; i++) {
            long index = packing.lastIndex() + 1;
            packing.append(List.of(new Entry(1, index, EntryType.NORMAL, data)));
            packing.pack(index);
            if (index % 1000 == 0) {
                packing.compact(index - 5000);
            }
        }
    }
}
