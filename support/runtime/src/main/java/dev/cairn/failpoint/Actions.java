package dev.cairn.failpoint;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Executes terms, on the thread that passes the fail point. Writes to standard output, as with etcd. Stateless. */
final class Actions {
    private Actions() {}

    /** Executes a term. Returns the argument of a return term, null for all others. */
    static @Nullable Argument perform(Terms.Term term, String name) {
        switch (term.action()) {
            case RETURN -> {
                return term.argument();
            }
            case SLEEP -> sleep(term.argument(), name);
            case PANIC -> FailPoints.end(name, term.argument());
            case PRINT -> System.out.println("failpoint print: " + name);
            case BREAK -> {
                // A debugger cannot be started from within a JVM, so this prints the stack of the thread instead.
                System.out.println("failpoint break: " + name + " on " + Thread.currentThread());
                for (StackTraceElement frame : Thread.currentThread().getStackTrace()) {
                    System.out.println("\tat " + frame);
                }
            }
            case OFF -> {
                // No effect.
            }
        }
        return null;
    }

    private static void sleep(Argument argument, String name) {
        OptionalLong nanos = Durations.nanos(argument);
        if (nanos.isEmpty()) {
            System.out.println("failpoint: ignoring sleep(" + argument.text() + ") on " + name);
            return;
        }
        // An interrupt is meant for the code after the fail point: it is restored after the full sleep.
        boolean interrupted = false;
        long end = System.nanoTime() + nanos.getAsLong();
        for (long left = nanos.getAsLong(); left > 0; left = end - System.nanoTime()) {
            try {
                TimeUnit.NANOSECONDS.sleep(left);
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
