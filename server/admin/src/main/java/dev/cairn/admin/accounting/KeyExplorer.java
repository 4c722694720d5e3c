package dev.cairn.admin.accounting;

import com.google.protobuf.ByteString;
import dev.cairn.mvcc.KeyRange;
import dev.cairn.mvcc.KeyText;
import dev.cairn.mvcc.KvException;
import dev.cairn.mvcc.range.KeyReader;
import dev.cairn.mvcc.store.StoreReads;
import dev.cairn.proto.cairnpb.BrowseRequest;
import dev.cairn.proto.cairnpb.HistoryResponse;
import dev.cairn.proto.cairnpb.KeyEntry;
import dev.cairn.proto.cairnpb.KeysResponse;
import dev.cairn.proto.cairnpb.SearchRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Lists, searches and traces keys for the console, one bounded page at a time. The methods may be called on any thread
 * that may block for a fraction of a second; an instance builds one page.
 */
public final class KeyExplorer {
    private static final int ENTRIES_MAX = 200;
    private static final int PAGE_BYTES_MAX = 1 << 20;
    private static final long SEARCH_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);
    private static final int VERSIONS_MAX = 1000;

    /** The most keys that are counted in one folder. With {@link #ENTRIES_MAX}, this bounds the work for a page. */
    private static final int COUNTED_KEYS_MAX = 1000;

    private final KeyReader reader;
    private final KeysResponse.Builder page = KeysResponse.newBuilder();
    private final long startNanos = System.nanoTime();
    private long pageBytes;

    private KeyExplorer(KeyReader reader) {
        this.reader = reader;
    }

    /** One page of the keys and folders directly below a prefix. */
    public static KeysResponse browse(StoreReads store, BrowseRequest request) throws KvException {
        return store.readKeys(reader -> new KeyExplorer(reader).browse(request));
    }

    /**
     * One page of the live, leased or deleted keys that contain a text. A page has a time limit, so it may be empty
     * although later pages have matches.
     */
    public static KeysResponse search(StoreReads store, SearchRequest request) throws KvException {
        return store.readKeys(reader -> request.getAmong() == SearchRequest.Among.DELETED
                ? new KeyExplorer(reader).searchDeleted(request)
                : new KeyExplorer(reader).search(request));
    }

    /** The newest versions of a key, without their values. The key may have been deleted. */
    public static HistoryResponse history(StoreReads store, ByteString key) throws KvException {
        return store.readKeys(reader -> history(reader, key));
    }

    private KeysResponse browse(BrowseRequest request) {
        String separator = KeyText.raw(request.getSeparator());
        ByteString from = request.getFrom();
        while (from != null) {
            try (KeyReader.Cursor cursor = reader.keys(rest(request.getPrefix(), from))) {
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
                    add(key).setValueBytes(cursor.valueBytes());
                    from = KeyRange.single(key).end();
                } else {
                    ByteString folder = KeyRange.copyOf(key.substring(0, at + separator.length()));
                    count(add(folder).setFolder(true));
                    from = KeyRange.ofPrefix(folder).end();
                }
            }
        }
        return page.build();
    }

    private void count(KeyEntry.Builder folder) {
        try (KeyReader.Cursor cursor = reader.keys(KeyRange.ofPrefix(folder.getKey()))) {
            int keys = 0;
            while (keys < COUNTED_KEYS_MAX && cursor.next()) {
                keys++;
            }
            folder.setKeys(keys).setMoreKeys(keys == COUNTED_KEYS_MAX && cursor.next());
        }
    }

    private KeysResponse search(SearchRequest request) {
        String text = KeyText.raw(request.getText());
        boolean leased = request.getAmong() == SearchRequest.Among.LEASED;
        try (KeyReader.Cursor cursor = reader.keys(rest(request.getPrefix(), request.getFrom()))) {
            while (cursor.next()) {
                ByteString key = cursor.key();
                if (!examines(key)) {
                    break;
                }
                if ((!leased || cursor.lease() != 0)
                        && (KeyText.raw(key).contains(text)
                                || (request.getInValues()
                                        && KeyText.raw(cursor.value()).contains(text)))) {
                    add(key).setValueBytes(cursor.valueBytes()).setLease(cursor.lease());
                }
            }
        }
        return page.build();
    }

    private KeysResponse searchDeleted(SearchRequest request) {
        String text = KeyText.raw(request.getText());
        try (KeyReader.KnownKeys keys = reader.knownKeys(rest(request.getPrefix(), request.getFrom()))) {
            while (keys.next() && examines(keys.key())) {
                KeyReader.Deletion deletion = KeyText.raw(keys.key()).contains(text) ? keys.deletion() : null;
                if (deletion != null) {
                    add(keys.key())
                            .setDeletedRevision(deletion.revision())
                            .setValueBytes(deletion.last().valueBytes())
                            .setLease(deletion.last().lease());
                }
            }
        }
        return page.build();
    }

    /** Counts the key as examined, or ends the page before it. A page examines at least one key. */
    private boolean examines(ByteString key) {
        if (isFull() || (page.getExamined() > 0 && System.nanoTime() - startNanos > SEARCH_NANOS_MAX)) {
            page.setNext(key);
            return false;
        }
        page.setExamined(page.getExamined() + 1);
        return true;
    }

    private static HistoryResponse history(KeyReader reader, ByteString key) {
        List<KeyReader.VersionSummary> versions = reader.versions(key, VERSIONS_MAX + 1);
        HistoryResponse.Builder history = HistoryResponse.newBuilder()
                .setCompactRevision(Math.max(0, reader.compactedRevision()))
                .setMore(versions.size() > VERSIONS_MAX);
        versions.stream()
                .limit(VERSIONS_MAX)
                .forEach(version -> history.addVersionsBuilder()
                        .setRevision(version.revision())
                        .setDeleted(version.deleted())
                        .setLease(version.lease())
                        .setValueBytes(version.valueBytes()));
        return history.build();
    }

    private static KeyRange rest(ByteString prefix, ByteString from) {
        return KeyRange.ofPrefix(prefix).intersect(new KeyRange(from, null));
    }

    private boolean isFull() {
        return page.getEntriesCount() == ENTRIES_MAX || pageBytes >= PAGE_BYTES_MAX;
    }

    private KeyEntry.Builder add(ByteString key) {
        pageBytes += key.size();
        return page.addEntriesBuilder().setKey(key);
    }
}
