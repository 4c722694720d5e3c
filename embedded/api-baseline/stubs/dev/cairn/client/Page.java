package dev.cairn.client;

import java.util.List;
import java.util.Map;
import java.util.Optional;

public record Page(List<KeyValue> keyValues, long revision, long count, Optional<Query> next) {
    public Optional<KeyValue> first() { throw new Error(); }
    public Map<String, String> toMap() { throw new Error(); }
    public static Page partial(List<KeyValue> keyValues, long revision, long count, Query next) { throw new Error(); }
    public boolean isPartial() { throw new Error(); }
    public List<KeyValue> keyValuesSoFar() { throw new Error(); }
}
