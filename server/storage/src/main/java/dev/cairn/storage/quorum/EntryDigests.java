package dev.cairn.storage.quorum;

import dev.cairn.raft.message.Entry;
import dev.cairn.storage.directory.BootstrapLog;
import dev.cairn.wal.EntrySink;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * The term and a checksum of each entry of a log, to compare it with another. Filled by one thread while the log is
 * read, and not changed afterwards. Holds 16 bytes for each entry.
 */
public final class EntryDigests implements EntrySink {
    private final long start;
    private long[] terms = new long[64];
    private long[] checksums = new long[64];
    private int size;

    /** @param start the index before the first entry */
    EntryDigests(long start) {
        this.start = start;
    }

    @Override
    public void entry(Entry entry) {
        int at = Math.toIntExact(entry.index() - start - 1);
        if (at == terms.length) {
            terms = Arrays.copyOf(terms, 2 * at);
            checksums = Arrays.copyOf(checksums, 2 * at);
        }
        CRC32C crc = new CRC32C();
        // Each initial member derives its first entries from its own flags, in which the names may differ.
        if (entry.term() != BootstrapLog.TERM) {
            crc.update(entry.data().asReadOnlyByteBuffer());
        }
        terms[at] = entry.term();
        checksums[at] = crc.getValue();
        size = at + 1;
    }

    @Override
    public void restart() {
        size = 0;
    }

    /**
     * The first index at which two logs of one cluster cannot differ as these do: an entry is identified by index and
     * term, and a committed one by its index alone.
     *
     * @param committed both logs must have the same entries up to here
     */
    OptionalLong firstConflict(EntryDigests other, long committed) {
        long last = Math.min(start + size, other.start + other.size);
        for (long index = Math.max(start, other.start) + 1; index <= last; index++) {
            int here = (int) (index - start - 1);
            int there = (int) (index - other.start - 1);
            if (terms[here] == other.terms[there] ? checksums[here] != other.checksums[there] : index <= committed) {
                return OptionalLong.of(index);
            }
        }
        return OptionalLong.empty();
    }
}
