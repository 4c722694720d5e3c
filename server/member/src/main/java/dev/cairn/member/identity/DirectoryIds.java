package dev.cairn.member.identity;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The IDs of the data directories that one member knows: its own, and those of up to {@link #MEMBERS_MAX} members in
 * all. An entry never changes. Immutable.
 *
 * <p>The text is {@code member=directory} in hex for each, separated by commas. The owner comes first.
 */
public final class DirectoryIds {
    /** Far more than a cluster has. */
    static final int MEMBERS_MAX = 128;

    /** By member, in the order of the text. */
    private final Map<Long, Long> ids;

    private final String text;

    private DirectoryIds(Map<Long, Long> ids) {
        this.ids = ids;
        text = ids.entrySet().stream()
                .map(entry -> Long.toHexString(entry.getKey()) + "=" + Long.toHexString(entry.getValue()))
                .collect(Collectors.joining(","));
    }

    /** The IDs of a member that has met no other. */
    static DirectoryIds of(long owner, long directory) {
        return new DirectoryIds(Map.of(owner, directory));
    }

    /** Returns null if the text is malformed. */
    static @Nullable DirectoryIds parse(String text) {
        String[] entries = text.split(",", MEMBERS_MAX);
        Map<Long, Long> ids = new LinkedHashMap<>();
        try {
            for (String entry : entries) {
                int equals = entry.indexOf('=');
                if (equals < 0) {
                    return null;
                }
                ids.put(
                        Long.parseUnsignedLong(entry, 0, equals, 16),
                        Long.parseUnsignedLong(entry, equals + 1, entry.length(), 16));
            }
        } catch (NumberFormatException e) {
            return null;
        }
        return ids.size() == entries.length ? new DirectoryIds(ids) : null;
    }

    /** The member that knows these IDs. */
    long owner() {
        return ids.keySet().iterator().next();
    }

    /** Whether these IDs have the owner of the others with another directory than the one it has. */
    boolean contradicts(DirectoryIds other) {
        Long known = ids.get(other.owner());
        return known != null && !known.equals(other.ids.get(other.owner()));
    }

    /**
     * Adds the members that only the other IDs have, their owner first, as far as there is room.
     *
     * @param wanted the members to add
     * @param needed the members to add and to keep when these IDs are full, besides the two owners
     * @return this object if there is nothing to add
     */
    DirectoryIds with(DirectoryIds other, LongPredicate wanted, LongPredicate needed) {
        LongPredicate fits = member ->
                ids.size() < MEMBERS_MAX || member == owner() || member == other.owner() || needed.test(member);
        Map<Long, Long> merged = new LinkedHashMap<>(ids);
        merged.keySet().removeIf(member -> !fits.test(member));
        int before = merged.size();
        other.ids.forEach((member, directory) -> {
            if (merged.size() < MEMBERS_MAX && wanted.test(member) && fits.test(member)) {
                merged.putIfAbsent(member, directory);
            }
        });
        return merged.size() == before ? this : new DirectoryIds(merged);
    }

    @Override
    public String toString() {
        return text;
    }
}
