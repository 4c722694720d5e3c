package dev.cairn.wal;

import dev.cairn.raft.message.Entry;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;

/**
 * Reads committed entries back from the segments, while the log is written. Confined to one thread, which must never be
 * interrupted: like {@link WalScrub}, it reads a locked segment through the writer's channel.
 *
 * <p>The files also have entries that a later leader has replaced. The caller names the term of each entry that it
 * wants, and term and index identify an entry. So the files need not be read to their end.
 *
 * <p>No file stays open between two reads. The places at which the last {@value #PLACES_MAX} reads ended are kept, so
 * that a read which continues or repeats one of them need not search its segment.
 */
public final class WalEntries {
    private static final int PLACES_MAX = 64;

    /** The start of a record, with the checksum of all records before it. */
    private record Place(long sequence, long offset, int crc) {}

    private final Path directory;
    private final Supplier<List<WalReader.Held>> held;

    /** By the index of an entry: a place before it. Oldest first. */
    private final Map<Long, Place> places = new LinkedHashMap<>();

    WalEntries(Path directory, Supplier<List<WalReader.Held>> held) {
        this.directory = directory;
        this.held = held;
    }

    /**
     * The entries to read.
     *
     * @param last the last one, which must be durable
     * @param bytesMax the limit of their encoded size; the first one may exceed it
     * @param terms returns the term of the entry at an index
     */
    public record Wanted(long first, long last, long bytesMax, LongUnaryOperator terms) {}

    /** The number of segments from the one in which the search for an entry begins. */
    public int segmentsFrom(long index) throws IOException {
        return WalDirectory.segmentsFrom(directory, index).size();
    }

    /**
     * Reads consecutive entries, at least the first one.
     *
     * @throws IOException if the log no longer has it, or is damaged
     */
    public List<Entry> read(Wanted wanted) throws IOException {
        List<WalReader.Held> locked = held.get();
        List<WalSegmentName> segments = WalDirectory.segmentsFrom(directory, wanted.first());
        Batch batch = new Batch(wanted, placeBefore(wanted.first(), segments.getFirst()));
        for (WalSegmentName segment : segments) {
            // A newer segment is locked, but has none of the entries.
            boolean known = segment.compareTo(locked.getLast().name()) <= 0;
            if (known && segment.sequence() >= batch.place.sequence() && !batch.full) {
                read(segment, locked, batch);
            }
        }
        if (batch.entries.isEmpty()) {
            throw new WalException.NotFound("log " + directory + " does not have entry " + wanted.first());
        }
        places.put(batch.next(), batch.place);
        if (places.size() > PLACES_MAX) {
            places.remove(places.keySet().iterator().next());
        }
        return batch.entries;
    }

    private Place placeBefore(long index, WalSegmentName segment) {
        return places.entrySet().stream()
                .filter(known -> known.getKey() <= index && known.getValue().sequence() >= segment.sequence())
                .max(Map.Entry.comparingByKey())
                .map(Map.Entry::getValue)
                .orElse(new Place(segment.sequence(), 0, 0));
    }

    private void read(WalSegmentName name, List<WalReader.Held> locked, Batch batch) throws IOException {
        Path file = directory.resolve(name.fileName());
        for (WalReader.Held each : locked) {
            if (each.name().equals(name)) {
                try {
                    batch.fill(
                            name.sequence(),
                            file,
                            each.segment().channel(),
                            each.segment().durable());
                    return;
                } catch (ClosedChannelException e) {
                    // The writer has just released the segment, so there is no lock left to lose.
                    break;
                }
            }
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            batch.fill(name.sequence(), file, channel, SegmentFile.WHOLE);
        }
    }

    /** The entries of one read, and the place after the last of them. */
    private static final class Batch {
        final Wanted wanted;
        final List<Entry> entries = new ArrayList<>();
        Place place;
        long bytes;
        boolean full;

        Batch(Wanted wanted, Place place) {
            this.wanted = wanted;
            this.place = place;
        }

        long next() {
            return wanted.first() + entries.size();
        }

        void fill(long sequence, Path file, FileChannel channel, long end) throws IOException {
            long start = sequence == place.sequence() ? place.offset() : 0;
            ChainedCrc crc = new ChainedCrc();
            crc.continueFrom(place.crc());
            SegmentScan records = SegmentScan.ofDurable(file, channel, crc, true, start, end);
            while (!full && records.next()) {
                if (records.type() != WalFormat.TYPE_ENTRY) {
                    continue;
                }
                Entry entry = WalRecordDecoder.entry(records.data(), true);
                if (entry == null) {
                    throw records.damaged("invalid entry");
                }
                if (entry.index() == next() && entry.term() == wanted.terms().applyAsLong(entry.index())) {
                    add(entry, new Place(sequence, records.nextOffset(), crc.value()));
                }
            }
        }

        private void add(Entry entry, Place after) {
            bytes += entry.encodedBytes();
            if (entries.isEmpty() || bytes <= wanted.bytesMax()) {
                entries.add(entry);
                place = after;
            }
            full = bytes >= wanted.bytesMax() || entry.index() == wanted.last();
        }
    }
}
