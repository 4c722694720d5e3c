package dev.cairn.auth;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Sorts a list into the order that Go's {@code sort.Sort} gives it, since Go 1.19. That sort is not stable. etcd sorts
 * a role's permissions with it, and the order of those with one key decides what a later grant does. So equal elements
 * must end up in the same places here.
 *
 * <p>The algorithm is the pattern-defeating quicksort of Orson Peters (arXiv:2106.05123), with Go's thresholds, choice
 * of pivots and pseudo-random numbers. Each swap is part of the result. Confined to one call.
 */
final class GoSort<T> {
    private static final int INSERTION_LENGTH_MAX = 12;

    /** From this length on, the pivot is the median of three medians, and a nearly sorted part is mended in place. */
    private static final int LONG_LENGTH = 50;

    private static final int MENDED_MAX = 5;

    /** The inversions that four medians of three find in a descending part. */
    private static final int ALL_INVERSIONS = 12;

    private final List<T> list;
    private final Comparator<T> order;

    /** Counted during the choice of a pivot. */
    private int inversions;

    private GoSort(List<T> list, Comparator<T> order) {
        this.list = list;
        this.order = order;
    }

    static <T> void sort(List<T> list, Comparator<T> order) {
        new GoSort<>(list, order).sort(0, list.size(), bits(list.size()));
    }

    /** @param unbalancedLeft after this many unbalanced partitions, heapsort takes over */
    private void sort(int from, int to, int unbalancedLeft) {
        boolean balanced = true;
        boolean undisturbed = true;
        while (to - from > INSERTION_LENGTH_MAX) {
            if (unbalancedLeft == 0) {
                heapsort(from, to - from);
                return;
            }
            if (!balanced) {
                scatterMiddle(from, to - from);
                unbalancedLeft--;
            }
            int pivot = choosePivot(from, to - from);
            if (inversions == ALL_INVERSIONS) {
                Collections.reverse(list.subList(from, to));
                pivot = from + to - 1 - pivot;
                inversions = 0;
            }
            if (balanced && undisturbed && inversions == 0 && mendNearlySorted(from, to)) {
                return;
            }
            // The element before the part is an earlier pivot, and no element of the part is less than it.
            boolean pivotIsLeast = from > 0 && !less(from - 1, pivot);
            swap(from, pivot);
            int first = from;
            Split split = split(from + 1, to, at -> pivotIsLeast ? !less(first, at) : less(at, first));
            if (pivotIsLeast) {
                from = split.border();
                continue;
            }
            int middle = split.border() - 1;
            swap(from, middle);
            undisturbed = !split.swapped();
            balanced = Math.min(middle - from, to - middle) >= (to - from) / 8;
            if (middle - from < to - middle) {
                sort(from, middle, unbalancedLeft);
                from = middle + 1;
            } else {
                sort(middle + 1, to, unbalancedLeft);
                to = middle;
            }
        }
        // For so few elements Go uses insertion sort, and all stable sorts have the same result.
        list.subList(from, to).sort(order);
    }

    /** @param border the first element that does not belong to the front */
    private record Split(int border, boolean swapped) {}

    /** Hoare's partition. */
    private Split split(int from, int to, IntPredicate belongsToFront) {
        int low = from;
        int high = to - 1;
        for (boolean swapped = false; ; swapped = true) {
            while (low <= high && belongsToFront.test(low)) {
                low++;
            }
            while (low <= high && !belongsToFront.test(high)) {
                high--;
            }
            if (low > high) {
                return new Split(low, swapped);
            }
            swap(low++, high--);
        }
    }

    private int choosePivot(int from, int length) {
        inversions = 0;
        int[] samples = new int[3];
        Arrays.setAll(samples, quarter -> from + length / 4 * (quarter + 1));
        if (length >= LONG_LENGTH) {
            Arrays.setAll(samples, i -> median(samples[i] - 1, samples[i], samples[i] + 1));
        }
        return median(samples);
    }

    /** The median of three positions, by a bubble sort of the positions. */
    private int median(int... positions) {
        for (int left : new int[] {0, 1, 0}) {
            int first = positions[left];
            if (less(positions[left + 1], first)) {
                positions[left] = positions[left + 1];
                positions[left + 1] = first;
                inversions++;
            }
        }
        return positions[1];
    }

    /** Moves a few misplaced elements of a long part to their places. Returns whether the part is sorted. */
    private boolean mendNearlySorted(int from, int to) {
        int at = from + 1;
        for (int mended = 0; mended < MENDED_MAX; mended++) {
            while (at < to && !less(at, at - 1)) {
                at++;
            }
            if (at == to || to - from < LONG_LENGTH) {
                return at == to;
            }
            swap(at, at - 1);
            for (int down = at - 1; down > from && less(down, down - 1); down--) {
                swap(down, down - 1);
            }
            for (int up = at + 1; up < to && less(up, up - 1); up++) {
                swap(up, up - 1);
            }
        }
        return false;
    }

    /** Exchanges three elements in the middle with others, chosen by a xorshift generator whose seed is the length. */
    private void scatterMiddle(int from, int length) {
        long random = length;
        for (int i = 0; i < 3; i++) {
            random ^= random << 13;
            random ^= random >>> 7;
            random ^= random << 17;
            int other = (int) (random & ((1L << bits(length)) - 1)) % length;
            swap(from + length / 4 * 2 - 1 + i, from + other);
        }
    }

    private void heapsort(int from, int length) {
        for (int root = (length - 1) / 2; root >= 0; root--) {
            sink(from, root, length);
        }
        for (int size = length - 1; size > 0; size--) {
            swap(from, from + size);
            sink(from, 0, size);
        }
    }

    private void sink(int heap, int node, int size) {
        int child = 2 * node + 1;
        if (child + 1 < size && less(heap + child, heap + child + 1)) {
            child++;
        }
        if (child < size && less(heap + node, heap + child)) {
            swap(heap + node, heap + child);
            sink(heap, child, size);
        }
    }

    private boolean less(int one, int other) {
        return order.compare(list.get(one), list.get(other)) < 0;
    }

    private void swap(int one, int other) {
        Collections.swap(list, one, other);
    }

    private static int bits(int number) {
        return Integer.SIZE - Integer.numberOfLeadingZeros(number);
    }
}
