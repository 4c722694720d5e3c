package dev.cairn.mvcc;

import com.google.protobuf.ByteString;
import dev.cairn.proto.cairnpb.BrowseRequest;
import dev.cairn.proto.cairnpb.HistoryResponse;
import dev.cairn.proto.cairnpb.KeyEntry;
import dev.cairn.proto.cairnpb.KeysResponse;
import dev.cairn.proto.cairnpb.SearchRequest;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Lists, searches and traces keys for people, one bounded page at a time. Confined to the thread of its view. */
final class KeyExplorer {
    private static final int ENTRIES_MAX = 200;
    private static final int PAGE_BYTES_MAX = 1 << 20;
    private static final long SEARCH_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int VERSIONS_MAX = 1000;

    private final ReadView view;
    private final long main;
    private final KeysResponse.Builder page = KeysResponse.newBuilder();
    private long pageBytes;

    KeyExplorer(ReadView view, long main) {
        this.view = view;
        this.main = main;
    }

    /** Takes one seek for each entry, however many keys a folder has. */
    KeysResponse browse(BrowseRequest request) {
        String separator = KeyText.raw(request.getSeparator());
        ByteString from = request.getFrom();
        while (from != null) {
            try (RangeCursor cursor = cursor(request.getPrefix(), from)) {
                if (!cursor.next()) {
                    break;
                }
                ByteString key = cursor.key();
                if (isFull()) {
                    return page.setNext(key).build();
                }
                int at = separator.isEmpty()
                        ? -1
                        : KeyText.raw(key)
                                .indexOf(separator, request.getPrefix().size());
                if (at < 0) {
                    add(key).setValueBytes(cursor.valueBytes(key));
                    from = KeyRange.single(key).end();
                } else {
                    ByteString folder = KeyRange.copyOf(key.substring(0, at + separator.length()));
                    add(folder).setFolder(true);
                    from = KeyRange.ofPrefix(folder).end();
                }
            }
        }
        return page.build();
    }

    KeysResponse search(SearchRequest request) {
        String text = KeyText.raw(request.getText());
        long startNanos = System.nanoTime();
        long examined = 0;
        try (RangeCursor cursor = cursor(request.getPrefix(), request.getFrom())) {
            for (; cursor.next(); examined++) {
                ByteString key = cursor.key();
                if (isFull() || (examined > 0 && System.nanoTime() - startNanos > SEARCH_NANOS_MAX)) {
                    page.setNext(key);
                    break;
                }
                if (KeyText.raw(key).contains(text)
                        || (request.getInValues() && value(cursor).contains(text))) {
                    add(key).setValueBytes(cursor.valueBytes(key));
                }
            }
        }
        return page.setExamined(examined).build();
    }

    /** Follows the key's chain back to its version at the compacted revision, which was read after the view opened. */
    HistoryResponse history(ByteString key, long compacted) {
        HistoryResponse.Builder history = HistoryResponse.newBuilder().setCompactRevision(Math.max(0, compacted));
        // A newer version in the overlay may not be in its list of changes yet.
        Version published = view.overlay().at(key, main);
        ByteBuffer stored = ReadView.IDX.get(view.txn(), key);
        KeyState newest = published != null ? published.state() : stored == null ? null : KeyState.decode(stored);
        Revision at = newest == null ? null : newest.revision();
        boolean deleted = newest != null && newest.tombstone();
        while (newest != null && at != null && !(deleted && at.main() <= compacted)) {
            if (history.getVersionsCount() == VERSIONS_MAX) {
                return history.setMore(true).build();
            }
            Link link = link(at, newest.id());
            if (at.main() <= main) {
                history.addVersionsBuilder()
                        .setRevision(at.main())
                        .setDeleted(deleted)
                        .setLease(link.state().lease())
                        .setValueBytes(deleted ? 0 : view.valueBytes(key, link.state()));
            }
            at = at.main() <= compacted ? null : link.previous();
            deleted = link.previousTombstone();
        }
        return history.build();
    }

    private record Link(KeyState state, @Nullable Revision previous, boolean previousTombstone) {}

    private Link link(Revision at, Revision keyId) {
        Version recent = HistoryReader.recent(view, at);
        if (recent != null) {
            return new Link(recent.state(), recent.previous(), recent.previousTombstone());
        }
        RevisionRecord record = RevisionRecord.decode(at, view.chained(at, keyId));
        return new Link(record.state(at), record.previous(), record.previousTombstone());
    }

    private RangeCursor cursor(ByteString prefix, ByteString from) {
        return view.range(KeyRange.ofPrefix(prefix).intersect(new KeyRange(from, null)), main);
    }

    private static String value(RangeCursor cursor) {
        return KeyText.raw(ByteString.copyFrom(KeyValues.valueOf(cursor.keyValueBuffer())));
    }

    private boolean isFull() {
        return page.getEntriesCount() == ENTRIES_MAX || pageBytes >= PAGE_BYTES_MAX;
    }

    private KeyEntry.Builder add(ByteString key) {
        pageBytes += key.size();
        return page.addEntriesBuilder().setKey(key);
    }
}
