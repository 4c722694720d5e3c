package dev.cairn.backup.destination;

import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest and the oldest of the files that are added, in any order, and passes on those in between. Confined
 * to one thread at a time.
 *
 * @param <T> full backups or segments
 */
final class Extremes<T> {
    /** A stored file. See {@link Inventory#bytes}. */
    record Item<T>(T file, boolean usable, long bytes) {}

    private final Comparator<Item<T>> order;
    private final int newestMax;
    private final int oldestMax;
    private final Predicate<T> expires;
    private final Consumer<Item<T>> between;
    private final NavigableSet<Item<T>> newest;
    private final NavigableSet<Item<T>> oldest;

    /** The highest file that is not among the newest; null while all are. */
    private @Nullable Item<T> floor;

    /** The lowest file that did not fit among the oldest. Higher ones stay out, even after a removal. */
    private @Nullable Item<T> ceiling;

    /** @param expires only files that match are kept as the oldest */
    Extremes(Comparator<T> fileOrder, int newestMax, Predicate<T> expires, Consumer<Item<T>> between) {
        this.order = Comparator.<Item<T>, T>comparing(Item::file, fileOrder).thenComparing(Item::usable);
        this.newestMax = newestMax;
        this.oldestMax = newestMax / 3;
        this.expires = expires;
        this.between = between;
        this.newest = new TreeSet<>(order);
        this.oldest = new TreeSet<>(order);
    }

    /** Takes over all that another instance knows, except for its newest files. */
    void inherit(Extremes<T> other) {
        oldest.addAll(other.oldest);
        floor = other.floor;
        ceiling = other.ceiling;
    }

    void add(Item<T> item) {
        if (isOld(item)) {
            addOld(item);
        } else if (newest.add(item) && newest.size() > newestMax) {
            Item<T> displaced = Objects.requireNonNull(newest.pollFirst());
            floor = displaced;
            addOld(displaced);
        }
    }

    private void addOld(Item<T> item) {
        if ((ceiling != null && order.compare(item, ceiling) >= 0) || !expires.test(item.file())) {
            between.accept(item);
            return;
        }
        // The size may have changed.
        oldest.remove(item);
        oldest.add(item);
        if (oldest.size() > oldestMax) {
            Item<T> displaced = Objects.requireNonNull(oldest.pollLast());
            ceiling = displaced;
            between.accept(displaced);
        }
    }

    void remove(T file, boolean usable) {
        Item<T> item = new Item<>(file, usable, 0);
        newest.remove(item);
        oldest.remove(item);
    }

    /** Whether this file is too old to be among the newest. */
    boolean isOld(Item<T> item) {
        return floor != null && order.compare(item, floor) <= 0;
    }

    @Nullable
    T floor() {
        return floor == null ? null : floor.file();
    }

    /** Whether half of the oldest files have been removed, and their successors were passed on. */
    boolean isDepleted() {
        return ceiling != null && oldest.size() <= oldestMax / 2;
    }

    /** Whether one of the newest files of an earlier instance should be among the newest here, but is not. */
    boolean lacksAnyOf(Extremes<T> earlier) {
        return earlier.newest.stream().anyMatch(item -> !isOld(item) && !newest.contains(item));
    }

    Stream<T> newest() {
        return newest.stream().map(Item::file);
    }

    Stream<Item<T>> kept() {
        return Stream.concat(oldest.stream(), newest.stream());
    }
}
