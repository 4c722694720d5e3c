package dev.cairn.member.guard;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The directory IDs that one member, the <i>owner</i>, knows: its own, those of its peers, and the ID of its bootstrap.
 * There are at most {@link #MEMBERS_MAX} entries. The entry of a peer never changes. Immutable.
 *
 * <p>The text has {@code member=directory} in hex for each entry, separated by commas, with the owner first. For
 * example, {@code a1=7f,b2=3c,0=7f} says that the owner a1 has directory 7f, its peer b2 has directory 3c, and the
 * bootstrap ID is 7f. The bootstrap ID is written as the entry of member 0, so that releases without bootstrap IDs
 * still store it and pass it on.
 */
public final class DirectoryIds {
    /** Far more than a cluster has. */
    static final int MEMBERS_MAX = 128;

    /** The key of the bootstrap ID. No member has this ID. */
    private static final long BOOTSTRAP_ID = 0;

    /** The directory IDs by member ID, in the order of the text. */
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
    public static @Nullable DirectoryIds parse(String text) {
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
        boolean owned = ids.keySet().iterator().next() != BOOTSTRAP_ID;
        return owned && ids.size() == entries.length ? new DirectoryIds(ids) : null;
    }

    /** Whether the owners of these two texts would refuse to exchange messages. False if a text is malformed. */
    public static boolean conflict(String one, String other) {
        DirectoryIds first = parse(one);
        DirectoryIds second = parse(other);
        return first != null
                && second != null
                && (first.isForeignTo(second) || first.contradicts(second) || second.contradicts(first));
    }

    /**
     * Whether the witness knows the owner of the other text by its present directory ID, and the two do not conflict.
     */
    public static boolean confirm(String witness, String other) {
        DirectoryIds known = parse(witness);
        DirectoryIds own = parse(other);
        return known != null && own != null && known.knows(own.owner()) && !conflict(witness, other);
    }

    /** The member that knows these IDs. */
    public long owner() {
        return ids.keySet().iterator().next();
    }

    /** The ID of the owner's directory. */
    public long directory() {
        return ids.values().iterator().next();
    }

    /** The ID of a member's directory; 0 if it is not known. */
    long directoryOf(long member) {
        return ids.getOrDefault(member, 0L);
    }

    /** Whether these IDs include a directory ID for the member. */
    public boolean knows(long member) {
        return ids.containsKey(member);
    }

    /** Whether these IDs include a member other than the owner. A member's entry outlasts its removal. */
    public boolean knowsAnyPeer() {
        return ids.keySet().stream().anyMatch(member -> member != BOOTSTRAP_ID && member != owner());
    }

    /** The ID of the owner's bootstrap; 0 while it has none. */
    public long bootstrapId() {
        return ids.getOrDefault(BOOTSTRAP_ID, 0L);
    }

    /**
     * Whether the two owners belong to different bootstraps.
     *
     * <p>Different bootstrap IDs do not prove that, because two members of one bootstrap may each choose an ID before
     * they hear of the other's choice. Such members know at least one directory in common, and disagree about none. For
     * example, {@code a1=7f,b2=3c,0=7f} and {@code b2=3c,0=3c} belong to one bootstrap, because they agree about b2.
     * {@code b2=99,0=99} is foreign to both.
     */
    public boolean isForeignTo(DirectoryIds other) {
        if (bootstrapId() == 0 || other.bootstrapId() == 0 || bootstrapId() == other.bootstrapId()) {
            return false;
        }
        List<Long> common = ids.keySet().stream()
                .filter(member -> member != BOOTSTRAP_ID && other.knows(member))
                .toList();
        return common.isEmpty()
                || common.stream().anyMatch(member -> !Objects.equals(ids.get(member), other.ids.get(member)));
    }

    /**
     * Chooses the bootstrap ID: the directory ID of the known member with the lowest member ID, among those that match.
     * Members that know the same directories therefore choose the same bootstrap ID.
     */
    DirectoryIds bootstrapped(LongPredicate members) {
        long first = ids.keySet().stream()
                .filter(members::test)
                .min(Long::compareUnsigned)
                .orElse(owner());
        return withBootstrapId(ids.getOrDefault(first, 0L));
    }

    /**
     * Replaces both the owner's directory ID and the bootstrap ID with this ID. The owner is then foreign to every
     * member that knows its former directory ID.
     */
    DirectoryIds rebootstrapped(long id) {
        Map<Long, Long> changed = new LinkedHashMap<>(ids);
        changed.put(owner(), id);
        changed.remove(BOOTSTRAP_ID);
        return new DirectoryIds(changed).withBootstrapId(id);
    }

    /** Whether these IDs know the other owner by its present directory ID. */
    boolean recognizes(DirectoryIds other) {
        return knows(other.owner()) && !contradicts(other);
    }

    /**
     * Adopts this bootstrap ID if there is none yet, or if it is the lower one. Returns this object if nothing changes.
     */
    private DirectoryIds withBootstrapId(long bootstrapId) {
        boolean wins =
                bootstrapId() == 0 ? ids.size() < MEMBERS_MAX : Long.compareUnsigned(bootstrapId, bootstrapId()) < 0;
        if (bootstrapId == 0 || !wins) {
            return this;
        }
        Map<Long, Long> changed = new LinkedHashMap<>(ids);
        changed.put(BOOTSTRAP_ID, bootstrapId);
        return new DirectoryIds(changed);
    }

    /** Whether these IDs know the other owner by a directory ID other than its present one. */
    public boolean contradicts(DirectoryIds other) {
        Long known = ids.get(other.owner());
        return known != null && !known.equals(other.ids.get(other.owner()));
    }

    /**
     * Merges a peer's IDs into these. Entries for unknown members are added while there is room, beginning with the
     * peer itself, and the lower bootstrap ID wins. The two owners must not be foreign to each other.
     *
     * @param wanted the members whose entries may be added
     * @param needed if these IDs are full, only the entries of these members and of the two owners are kept or added
     * @return this object if there is nothing to add
     */
    DirectoryIds with(DirectoryIds other, LongPredicate wanted, LongPredicate needed) {
        LongPredicate fits = member -> ids.size() < MEMBERS_MAX
                || member == BOOTSTRAP_ID
                || member == owner()
                || member == other.owner()
                || needed.test(member);
        Map<Long, Long> merged = new LinkedHashMap<>(ids);
        merged.keySet().removeIf(member -> !fits.test(member));
        int before = merged.size();
        other.ids.forEach((member, directory) -> {
            if (merged.size() < MEMBERS_MAX && wanted.test(member) && fits.test(member)) {
                merged.putIfAbsent(member, directory);
            }
        });
        return (merged.size() == before ? this : new DirectoryIds(merged)).withBootstrapId(other.bootstrapId());
    }

    @Override
    public String toString() {
        return text;
    }
}
