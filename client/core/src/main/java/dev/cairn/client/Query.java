package dev.cairn.client;

import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;

/**
 * A read of a range, in the order of the keys. By default it is linearizable: it sees every write that was
 * acknowledged before it began.
 *
 * @param revision 0 for the latest
 * @param limit the most keys in a page, or {@link #NO_LIMIT}
 */
public record Query(KeyRange keys, long revision, int limit, Set<Option> options) {
    /** The limit of a query that has not been given one. It is low enough that adding an offset does not overflow. */
    public static final int NO_LIMIT = Integer.MAX_VALUE / 2;

    /** The options of a query. The methods with the same names set them. */
    public enum Option {
        /** See {@link Query#serializable}. */
        SERIALIZABLE,
        /** See {@link Query#keysOnly}. */
        KEYS_ONLY,
        /** See {@link Query#oldest}. */
        OLDEST
    }

    /** Checks the bounds. */
    public Query {
        if (revision < 0 || limit < 1) {
            throw new IllegalArgumentException(
                    "expected a revision from 0 and a limit from 1: " + revision + ", " + limit);
        }
        Objects.requireNonNull(keys, "keys");
        options = Set.copyOf(options);
    }

    /** Reads these keys. */
    public static Query of(KeyRange keys) {
        return new Query(keys, 0, NO_LIMIT, Set.of());
    }

    /** Reads one key. */
    public static Query key(String key) {
        return of(KeyRange.key(key));
    }

    /** Reads the keys that begin with this text. */
    public static Query prefix(String prefix) {
        return of(KeyRange.prefix(prefix));
    }

    /** Reads the keys as they were at this revision. */
    public Query atRevision(long past) {
        return new Query(keys, past, limit, options);
    }

    /** Sets the most keys in a page. {@link Page#next} leads to the remaining keys. */
    public Query limit(int keysMax) {
        return new Query(keys, revision, keysMax, options);
    }

    /** Reads from the member's own store. That is much faster and needs no quorum, but may miss recent writes. */
    public Query serializable() {
        return with(Option.SERIALIZABLE);
    }

    /** Leaves the values empty. */
    public Query keysOnly() {
        return with(Option.KEYS_ONLY);
    }

    /**
     * Reads the keys that were created first, in that order, such as the head of a queue. Without a {@link #limit}, that
     * is one key. The page has no {@link Page#next}.
     */
    public Query oldest() {
        return with(Option.OLDEST);
    }

    private Query with(Option option) {
        Set<Option> more = EnumSet.of(option);
        more.addAll(options);
        return new Query(keys, revision, limit, more);
    }
}
