package dev.cairn.watch;

import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Elements in the order of their unique ids. Not thread-safe, and must not be changed during an iteration.
 *
 * <p>A tree holds short sorted runs of elements. So an element takes at most 12 bytes, whatever ids a client chooses or
 * removes. In a {@code TreeMap} of its own it would take 64, and a hash table would keep its size after removals.
 */
final class IdTable<E> extends AbstractCollection<E> {
    /** A shorter run is joined with the one before it. Only the first run may stay shorter. */
    private static final int RUN_MIN = 16;

    /** A longer run is split in half. */
    private static final int RUN_MAX = 64;

    private static final Long FIRST_RUN = Long.MIN_VALUE;

    private final ToLongFunction<E> idOf;

    /** Each run has the ids from its key to below the next key. The first run always exists. */
    private final TreeMap<Long, ArrayList<E>> runs = new TreeMap<>();

    private int size;

    IdTable(ToLongFunction<E> idOf) {
        this.idOf = idOf;
        runs.put(FIRST_RUN, new ArrayList<>());
    }

    boolean hasId(long id) {
        return search(runs.floorEntry(id).getValue(), id) >= 0;
    }

    /** Returns false, and changes nothing, if the element's id is in use. */
    @Override
    public boolean add(E element) {
        long id = idOf.applyAsLong(element);
        ArrayList<E> run = runs.floorEntry(id).getValue();
        int index = search(run, id);
        if (index >= 0) {
            return false;
        }
        run.add(~index, element);
        size++;
        splitIfLong(run);
        return true;
    }

    /** Returns the removed element, or null if none has the id. */
    @Nullable
    E removeId(long id) {
        var entry = runs.floorEntry(id);
        ArrayList<E> run = entry.getValue();
        int index = search(run, id);
        if (index < 0) {
            return null;
        }
        E removed = run.remove(index);
        size--;
        if (run.size() < RUN_MIN && !entry.getKey().equals(FIRST_RUN)) {
            runs.remove(entry.getKey());
            ArrayList<E> before = runs.floorEntry(id).getValue();
            before.addAll(run);
            splitIfLong(before);
        } else {
            run.trimToSize();
        }
        return removed;
    }

    private void splitIfLong(ArrayList<E> run) {
        if (run.size() > RUN_MAX) {
            List<E> upper = run.subList(run.size() / 2, run.size());
            runs.put(idOf.applyAsLong(upper.getFirst()), new ArrayList<>(upper));
            upper.clear();
            run.trimToSize();
        }
    }

    /** Returns the index of the id in the run, or the complement of the index at which it belongs. */
    private int search(List<E> run, long id) {
        int low = 0;
        int high = run.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            long found = idOf.applyAsLong(run.get(middle));
            if (found == id) {
                return middle;
            }
            if (found < id) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return ~low;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public void clear() {
        runs.clear();
        runs.put(FIRST_RUN, new ArrayList<>());
        size = 0;
    }

    @Override
    public Iterator<E> iterator() {
        Iterator<ArrayList<E>> laterRuns = runs.values().iterator();
        return new Iterator<>() {
            private Iterator<E> run = Collections.emptyIterator();

            @Override
            public boolean hasNext() {
                skipFinishedRuns();
                return run.hasNext();
            }

            @Override
            public E next() {
                skipFinishedRuns();
                return run.next();
            }

            private void skipFinishedRuns() {
                while (!run.hasNext() && laterRuns.hasNext()) {
                    run = laterRuns.next().iterator();
                }
            }
        };
    }
}
