package dev.cairn.client;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A copy in memory of the keys under a prefix, which a watch keeps up to date. It goes on through outages and
 * compactions. While the client has no {@linkplain EtcdClient#addQuorumListener contact with a quorum}, it may be
 * outdated. Thread-safe.
 */
public interface KeyCache extends AutoCloseable {
    /**
     * The keys as they were at one revision. A transaction shows in a view either whole or not at all. Immutable.
     *
     * @param revision the revision of the view. A watch after it misses no change. It may be older than a write that
     *     has just returned
     * @param keyValues the entries by their keys, in {@linkplain Keys#compare etcd's order}
     */
    record View(long revision, NavigableMap<String, KeyValue> keyValues) {
        /** Returns the version of this key at the view's revision. */
        public Optional<KeyValue> get(String key) {
            return Optional.ofNullable(keyValues.get(key));
        }
    }

    /**
     * Returns the latest view, without a request and without copying.
     *
     * @throws EtcdException if the cache has ended, and for as long as the cluster refuses it, as with {@code DENIED}
     */
    View view();

    /**
     * Waits for a view at this revision or a later one, so that a program reads its own writes:
     * {@code cache.viewSince(client.put(key, value))}. For a write outside the cache's prefix, the member is asked for
     * its progress, which etcd's gRPC proxy does not report.
     *
     * @throws EtcdException as {@link #view} does, and {@code UNAVAILABLE} after the client's timeout
     */
    View viewSince(long revision);

    /**
     * A view, and how it differs from that of the previous update.
     *
     * @param events one event for each key that differs, in the order of the keys. {@link Event#previous} is the
     *     version in the previous view. A deletion has the revision of the new view
     */
    record Update(View view, List<Event> events) {
        /** Copies the list. */
        public Update {
            events = List.copyOf(events);
        }
    }

    /**
     * Reports all keys as created, and then what is created, changed and deleted, also across compactions and restores.
     * Changes in quick succession are merged, so a key that comes and goes may never show. The watch sends no request,
     * and ends with the cache. Does not block.
     */
    Watch<Update> updates();

    /**
     * Returns a future that completes when the cache is closed. It fails if the keys have grown too large, or a member
     * in this JVM fails or demands a user that is not set.
     */
    CompletableFuture<Void> ended();

    /** Ends the cache's watch. Idempotent. */
    @Override
    void close();
}
