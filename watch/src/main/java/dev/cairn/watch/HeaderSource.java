package dev.cairn.watch;

/**
 * The fields of a response header that describe the responding member. Thread-safe: called by every stream's executor.
 */
public interface HeaderSource {
    long clusterId();

    long memberId();

    long raftTerm();

    /** 0 if the member knows no leader. */
    long leaderId();
}
