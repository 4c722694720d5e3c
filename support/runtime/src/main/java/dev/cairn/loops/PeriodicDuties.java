package dev.cairn.loops;

import java.util.function.LongSupplier;

/** Duties that run by time. Each is confined to the thread that runs it. */
public final class PeriodicDuties {
    /** Work that needs the current time of its thread. */
    public interface TimedWork {
        int doWork(long nowNanos);
    }

    /** Work whose failure ends the member. */
    public interface Task {
        void run() throws Exception;
    }

    private PeriodicDuties() {}

    /** A duty that runs whenever its thread is woken, and at least once per interval. */
    public static Duty every(long intervalNanos, long startNanos, TimedWork work) {
        return every(() -> intervalNanos, startNanos, work);
    }

    /** As above, with an interval that is asked for after each run. */
    public static Duty every(LongSupplier intervalNanos, long startNanos, TimedWork work) {
        return new Duty() {
            private long next = startNanos;

            @Override
            public int doWork(long nowNanos) {
                int done = work.doWork(nowNanos);
                next = nowNanos + intervalNanos.getAsLong();
                return done;
            }

            @Override
            public long nextDeadlineNanos() {
                return next;
            }
        };
    }

    /** A duty that runs once per interval and not in between, however often its thread is woken. */
    public static Duty onlyEvery(long intervalNanos, long startNanos, Task work) {
        return new Duty() {
            private long next = startNanos + intervalNanos;

            @Override
            public int doWork(long nowNanos) throws Exception {
                if (nowNanos - next < 0) {
                    return 0;
                }
                next = nowNanos + intervalNanos;
                work.run();
                return 1;
            }

            @Override
            public long nextDeadlineNanos() {
                return next;
            }
        };
    }
}
