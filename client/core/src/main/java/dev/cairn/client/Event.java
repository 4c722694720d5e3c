package dev.cairn.client;

import java.util.Optional;

/**
 * A change of a key.
 *
 * @param current the new version; empty if the key was deleted
 * @param previous the version before the change; present only with {@link WatchOption#PREVIOUS_VALUES}, and only if
 *     that version is not compacted
 */
public record Event(String key, long revision, Optional<KeyValue> current, Optional<KeyValue> previous) {}
