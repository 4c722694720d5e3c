package dev.cairn.wal;

/** The member and cluster that a log belongs to. Written at the start of every segment. Ids are unsigned. */
public record WalMetadata(long nodeId, long clusterId) {
    @Override
    public String toString() {
        return "member " + Long.toHexString(nodeId) + " of cluster " + Long.toHexString(clusterId);
    }
}
