package dev.cairn.virtual;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The links between numbered machines that are cut. Each direction is a link of its own. Thread-safe. */
public final class Partitions {
    private record Link(long from, long to) {}

    private final Set<Link> cut = ConcurrentHashMap.newKeySet();

    public void cut(long from, long to) {
        cut.add(new Link(from, to));
    }

    public void healAll() {
        cut.clear();
    }

    public boolean isCut(long from, long to) {
        return !cut.isEmpty() && cut.contains(new Link(from, to));
    }

    /** Whether both directions work. */
    public boolean connects(long one, long other) {
        return !isCut(one, other) && !isCut(other, one);
    }
}
