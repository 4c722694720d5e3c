package dev.cairn.client;

import java.util.Optional;

public record Event(String key, long revision, Optional<KeyValue> current, Optional<KeyValue> previous) {}
