package dev.cairn.it.life;

/**
 * A write that has taken effect.
 *
 * @param id the name of the client, a hyphen, and the number of the write
 */
record Write(String id, long revision) {
    /** The number of keys that the writes of all clients overwrite and delete. */
    static final int SLOTS = 8;

    static Write parse(String word) {
        int at = word.indexOf('@');
        return new Write(word.substring(0, at), Long.parseLong(word.substring(at + 1)));
    }

    static int filledSlot(String id) {
        return Integer.parseInt(id.substring(id.indexOf('-') + 1)) % SLOTS;
    }

    static int emptiedSlot(String id) {
        return (filledSlot(id) + SLOTS / 2) % SLOTS;
    }

    @Override
    public String toString() {
        return id + "@" + revision;
    }
}
