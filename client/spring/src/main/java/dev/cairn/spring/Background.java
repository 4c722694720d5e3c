package dev.cairn.spring;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/** The thread of a bean that repeats what has failed. Stateless. */
final class Background {
    static final long RETRY_SECONDS = 2;

    private Background() {}

    /** Returns a daemon thread with the caller's class loader. After its shutdown, it drops further tasks. */
    static ScheduledExecutorService thread(String name) {
        ClassLoader classes = Thread.currentThread().getContextClassLoader();
        return new ScheduledThreadPoolExecutor(
                1,
                task -> {
                    Thread thread = new Thread(task, name);
                    thread.setDaemon(true);
                    thread.setContextClassLoader(classes);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
    }
}
