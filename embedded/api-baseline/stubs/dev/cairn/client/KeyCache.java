package dev.cairn.client;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

public interface KeyCache extends AutoCloseable {
    record View(long revision, NavigableMap<String, KeyValue> keyValues) {
        public Optional<KeyValue> get(String key) { throw new Error(); }
    }
    View view();
    CompletableFuture<Void> ended();
    void close();
    record Update(View view, List<Event> events) {}
    Watch<Update> updates();
    View viewSince(long revision);
}
