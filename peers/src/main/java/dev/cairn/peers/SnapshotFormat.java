package dev.cairn.peers;

/**
 * What follows the message of a snapshot. Each format has its own path, so that a server never stores one that it does
 * not know, even if it has just taken the place of a server that did.
 */
public enum SnapshotFormat {
    /** etcd's database file, which every member takes. */
    DATABASE("/raft/snapshot"),

    /** The records of Cairn's store, for members that have asked for them ({@link RaftHost#takesStoreStreams}). */
    STORE_STREAM("/raft/snapshot/cairn-s1");

    private final String path;

    SnapshotFormat(String path) {
        this.path = path;
    }

    String path() {
        return path;
    }

    static boolean isPath(String path) {
        return path.equals(DATABASE.path) || path.equals(STORE_STREAM.path);
    }
}
