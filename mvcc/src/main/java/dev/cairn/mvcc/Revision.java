package dev.cairn.mvcc;

/**
 * The position of one change in the store's history. {@code main} counts the transactions that changed something.
 * {@code sub} numbers the changes within one transaction, from 0. Immutable.
 */
public record Revision(long main, long sub) implements Comparable<Revision> {
    /** Not greater than any revision. */
    public static final Revision FIRST = new Revision(0, 0);

    /** The first position after all changes of the main revision. */
    public static Revision after(long main) {
        return new Revision(main + 1, 0);
    }

    @Override
    public int compareTo(Revision other) {
        int order = Long.compare(main, other.main);
        return order != 0 ? order : Long.compare(sub, other.sub);
    }

    /** Whether this revision can directly follow the other one in a history without gaps. */
    public boolean isSuccessorOf(Revision other) {
        return main == other.main ? sub == other.sub + 1 : main == other.main + 1 && sub == 0;
    }

    @Override
    public String toString() {
        return main + "/" + sub;
    }
}
