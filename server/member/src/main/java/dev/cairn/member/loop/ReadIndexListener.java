package dev.cairn.member.loop;

/** Receives reports of failed ReadIndex rounds. Called on the Raft loop. */
public interface ReadIndexListener {
    /** Ignores all events. */
    ReadIndexListener NONE = new ReadIndexListener() {};

    /** A round has timed out. */
    default void retried() {}

    /** A round was lost because the leader changed. */
    default void failed() {}
}
