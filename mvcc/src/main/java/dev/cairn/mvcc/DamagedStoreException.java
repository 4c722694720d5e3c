package dev.cairn.mvcc;

/**
 * The backend does not hold what was written to it: the checksum of a record does not match, or a record that another
 * one refers to is missing or belongs to another key. The store takes no more writes, and never returns any part of the
 * damaged record. It cannot be repaired in place: the data must be restored from another member or a backup.
 */
public final class DamagedStoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String damage;

    public DamagedStoreException(String damage) {
        super("the store is damaged: " + damage + "; check the disk, move the data directory away,"
                + " then restore this member from another member or from a backup");
        this.damage = damage;
    }

    /** What is damaged and where, without the advice. */
    public String damage() {
        return damage;
    }
}
