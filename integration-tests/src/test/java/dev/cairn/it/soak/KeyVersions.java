package dev.cairn.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cairn.proto.mvccpb.Event;
import dev.cairn.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What the cluster has done, as a watcher of all keys reports it: every revision, without gaps. Thread-safe.
 *
 * <p>Revisions give the order of all calls, so linearizability needs no search. It holds if each response agrees with
 * this history at its revision, and no call has a lower revision than one that had returned before it began.
 */
final class KeyVersions {
    /**
     * A version of a key.
     *
     * @param value a digest of the value; null for a deletion
     */
    record Version(String key, long revision, @Nullable Integer value) {
        static Version of(KeyValue stored) {
            return new Version(
                    stored.getKey().toStringUtf8(),
                    stored.getModRevision(),
                    stored.getValue().hashCode());
        }

        static Version of(Event event) {
            Version version = of(event.getKv());
            return event.getType() == Event.EventType.PUT ? version : new Version(version.key, version.revision, null);
        }
    }

    private final NavigableMap<String, List<Version>> keys = new TreeMap<>();
    private long newest = 1;

    /** Adds the events of complete revisions. */
    synchronized void add(List<Event> events) {
        long before = newest;
        for (Event event : events) {
            Version version = Version.of(event);
            assertThat(version.revision())
                    .as("the revision after %d", newest)
                    .isBetween(Math.max(before + 1, newest), newest + 1);
            newest = version.revision();
            keys.computeIfAbsent(version.key(), key -> new ArrayList<>(2)).add(version);
        }
    }

    synchronized long newest() {
        return newest;
    }

    /** The key's version at the revision; null if it does not exist then. */
    synchronized @Nullable Version at(String key, long revision) {
        Version found = null;
        for (Version version : keys.getOrDefault(key, List.of())) {
            found = version.revision() <= revision ? version : found;
        }
        return found == null || found.value() == null ? null : found;
    }

    /** The keys with this prefix that exist at the revision, in key order. */
    synchronized List<Version> list(String prefix, long revision) {
        return withPrefix(prefix).keySet().stream()
                .map(key -> at(key, revision))
                .filter(Objects::nonNull)
                .toList();
    }

    /** The changes of the keys with this prefix, after one revision and up to another, by revision and key. */
    synchronized List<Version> changes(String prefix, long after, long upTo) {
        return withPrefix(prefix).values().stream()
                .flatMap(List::stream)
                .filter(version -> version.revision() > after && version.revision() <= upTo)
                .sorted(Comparator.comparingLong(Version::revision))
                .toList();
    }

    /** Keeps only what is needed from this revision on. */
    synchronized void forgetBefore(long revision) {
        keys.forEach((key, versions) -> {
            Version current = at(key, revision);
            versions.removeIf(version -> version.revision() <= revision && version != current);
        });
        keys.values().removeIf(List::isEmpty);
    }

    private Map<String, List<Version>> withPrefix(String prefix) {
        return keys.subMap(prefix, endOf(prefix));
    }

    /** The first key after all with this prefix, which ends in a character of ASCII. */
    static String endOf(String prefix) {
        int last = prefix.length() - 1;
        return prefix.substring(0, last) + (char) (prefix.charAt(last) + 1);
    }
}
