package dev.cairn.loops;

import java.util.Collection;
import java.util.Comparator;

/** Formats the stacks of threads for the log. Stateless. */
public final class ThreadStacks {
    private static final int FRAMES_MAX = 40;

    private ThreadStacks() {}

    /** Name, state and innermost frames of each thread, ordered by name. */
    public static String of(Collection<Thread> threads) {
        StringBuilder text = new StringBuilder();
        for (Thread thread :
                threads.stream().sorted(Comparator.comparing(Thread::getName)).toList()) {
            text.append(thread.getName()).append(' ').append(thread.getState()).append('\n');
            StackTraceElement[] stack = thread.getStackTrace();
            for (int i = 0; i < Math.min(stack.length, FRAMES_MAX); i++) {
                text.append("\tat ").append(stack[i]).append('\n');
            }
        }
        return text.toString();
    }
}
