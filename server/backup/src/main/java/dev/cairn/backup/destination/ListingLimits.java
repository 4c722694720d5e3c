package dev.cairn.backup.destination;

/**
 * How many of the newest files a listing keeps one by one. It also keeps a third as many of the oldest files.
 * Immutable.
 */
public record ListingLimits(int fulls, int segments) {
    /** With the default flags, a destination has 7 full backups and 2,520 segments, which are all kept. */
    public static final ListingLimits DEFAULT = new ListingLimits(300, 3000);
}
