package dev.cairn.storage.check;

import dev.cairn.storage.snapshot.WorkProgress;

/** Receives the results of a check. Called by the checking thread. */
public interface Findings extends WorkProgress {
    /** Reports what is wrong, and where. May be called for every record. */
    void problem(String what);

    /** Reports something that is in order, or that the next start repairs. */
    void fact(String what);
}
