package dev.cairn.client;

/** The details that a watch can report besides the changes. */
public enum WatchOption {
    /** Fills {@link Event#previous}. */
    PREVIOUS_VALUES
}
