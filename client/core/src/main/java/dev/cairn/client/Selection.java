package dev.cairn.client;

import java.util.Objects;

/**
 * A query whose keys the member filters by their revisions and sorts, before it applies the query's limit. The member
 * goes through the whole range for that, and the result has no further pages.
 *
 * <pre>{@code
 * client.select(Selection.of(Query.prefix("/jobs/").limit(10)).descendingBy(Selection.SortKey.MOD_REVISION));
 * }</pre>
 *
 * @param created the bounds of {@link KeyValue#createRevision}
 * @param modified the bounds of {@link KeyValue#modRevision}
 */
public record Selection(Query query, SortKey sortKey, boolean descending, Revisions created, Revisions modified)
        implements TxnStep {
    /** The part of a {@link KeyValue} that decides the order. */
    public enum SortKey {
        /** The bytes of the key. */
        KEY,
        /** The bytes of the value. */
        VALUE,
        /** See {@link KeyValue#version}. */
        VERSION,
        /** See {@link KeyValue#createRevision}. */
        CREATE_REVISION,
        /** See {@link KeyValue#modRevision}. */
        MOD_REVISION
    }

    /** An interval that includes both of its bounds. */
    public record Revisions(long min, long max) {
        /** All revisions. */
        public static final Revisions ALL = new Revisions(0, Long.MAX_VALUE);
    }

    /** Refuses null, and a query that has an order of its own. */
    public Selection {
        Objects.requireNonNull(sortKey, "sortKey");
        Objects.requireNonNull(created, "created");
        Objects.requireNonNull(modified, "modified");
        if (query.options().contains(Query.Option.OLDEST)) {
            throw new IllegalArgumentException("in place of oldest(), use limit(1) and ascendingBy(CREATE_REVISION)");
        }
    }

    /** Begins a selection with all keys of the query, in their own order. */
    public static Selection of(Query query) {
        return new Selection(query, SortKey.KEY, false, Revisions.ALL, Revisions.ALL);
    }

    /** Sorts by this part of the keys, the lowest first. */
    public Selection ascendingBy(SortKey key) {
        return new Selection(query, key, false, created, modified);
    }

    /** Sorts by this part of the keys, the highest first. */
    public Selection descendingBy(SortKey key) {
        return new Selection(query, key, true, created, modified);
    }

    /** Selects the keys that were created at this revision or later. */
    public Selection createdFrom(long revision) {
        return new Selection(query, sortKey, descending, new Revisions(revision, created.max), modified);
    }

    /** Selects the keys that were created at this revision or earlier. */
    public Selection createdUpTo(long revision) {
        return new Selection(query, sortKey, descending, new Revisions(created.min, revision), modified);
    }

    /** Selects the keys that were last written at this revision or later. */
    public Selection modifiedFrom(long revision) {
        return new Selection(query, sortKey, descending, created, new Revisions(revision, modified.max));
    }

    /** Selects the keys that were last written at this revision or earlier. */
    public Selection modifiedUpTo(long revision) {
        return new Selection(query, sortKey, descending, created, new Revisions(modified.min, revision));
    }
}
