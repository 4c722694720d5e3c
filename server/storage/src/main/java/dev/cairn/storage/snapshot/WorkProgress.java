package dev.cairn.storage.snapshot;

/**
 * Receives the progress of long work. Called often by the working thread; an implementation limits its output itself.
 */
public interface WorkProgress {
    /** Ignores the progress. */
    WorkProgress UNSEEN = (step, done, all) -> {};

    /**
     * @param step the current step, in one or two words; steps follow one another
     * @param done of {@code all} bytes, or of another unit that the step counts
     */
    void at(String step, long done, long all);
}
