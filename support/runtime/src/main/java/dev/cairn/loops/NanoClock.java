package dev.cairn.loops;

/**
 * The monotonic clock for deadlines that are set outside the event loops. It is the clock whose time
 * {@link Duty#doWork} receives: the system's in production, a virtual one in simulation. Thread-safe.
 */
public interface NanoClock {
    NanoClock SYSTEM = System::nanoTime;

    /** Nanoseconds since an arbitrary moment; never goes back. */
    long nanos();
}
