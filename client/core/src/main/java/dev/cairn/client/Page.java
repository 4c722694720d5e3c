package dev.cairn.client;

import java.util.AbstractList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.RandomAccess;

/**
 * The result of a {@link Query}.
 *
 * @param revision the revision that was read. A watch after it misses no change
 * @param count the number of keys in the query's range, including those of later pages
 * @param next the query for the next page, at the same revision; empty after the last
 */
public record Page(List<KeyValue> keyValues, long revision, long count, Optional<Query> next) {
    /** Copies the list. */
    public Page {
        keyValues = keyValues instanceof PartialList && next.isPresent() ? keyValues : List.copyOf(keyValues);
    }

    /** Creates a {@linkplain #isPartial partial} page. */
    public static Page partial(List<KeyValue> keyValues, long revision, long count, Query next) {
        return new Page(new PartialList(keyValues), revision, count, Optional.of(next));
    }

    /**
     * Returns whether keys are missing although the query has no limit, because they did not fit into the client's
     * memory budget or timeout. {@link #next} leads to them.
     */
    public boolean isPartial() {
        return keyValues instanceof PartialList;
    }

    /**
     * Returns the keys of this page.
     *
     * @throws EtcdException {@code TOO_LARGE} if the page is {@linkplain #isPartial partial}
     */
    @Override
    public List<KeyValue> keyValues() {
        if (isPartial()) {
            throw new EtcdException(
                    EtcdException.Reason.TOO_LARGE,
                    "only " + keyValues.size() + " of " + count
                            + " keys could be read within the memory budget and the timeout;"
                            + " use scan(), or give the query a limit() and follow next()");
        }
        return keyValues;
    }

    /** Returns the keys of this page, even if it is {@linkplain #isPartial partial}. */
    public List<KeyValue> keyValuesSoFar() {
        return keyValues;
    }

    /** Returns the first key of this page. */
    public Optional<KeyValue> first() {
        return keyValues.isEmpty() ? Optional.empty() : Optional.of(keyValues.getFirst());
    }

    /**
     * Returns the values of this page as text, by their keys and in their order.
     *
     * @throws EtcdException {@code TOO_LARGE} if the page is {@linkplain #isPartial partial}
     */
    public Map<String, String> toMap() {
        Map<String, String> values = new LinkedHashMap<>();
        keyValues().forEach(each -> values.put(each.key(), each.value()));
        return Collections.unmodifiableMap(values);
    }

    /** Marks a partial page. A further component of the record would break the record patterns of programs. */
    private static final class PartialList extends AbstractList<KeyValue> implements RandomAccess {
        private final List<KeyValue> elements;

        PartialList(List<KeyValue> elements) {
            this.elements = List.copyOf(elements);
        }

        @Override
        public KeyValue get(int index) {
            return elements.get(index);
        }

        @Override
        public int size() {
            return elements.size();
        }
    }
}
