package dev.cairn.embedded;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.ServerConfig;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the JDK's timer thread, which outlives all members, from holding on to the application's class loader.
 * Nothing is done on the class path, which is never unloaded. Thread-safe.
 */
final class SharedThreads {
    private static final Logger LOG = LoggerFactory.getLogger(SharedThreads.class);

    @GuardedBy("SharedThreads.class")
    private static boolean timerStarted;

    private SharedThreads() {}

    /** Call before a member starts. */
    static synchronized void detach(ServerConfig config) {
        if (SharedThreads.class.getClassLoader() == ClassLoader.getSystemClassLoader()) {
            return;
        }
        // A member without ports does not use that timer.
        if (!timerStarted
                && !(config.listenPeerUrls().isEmpty()
                        && config.listenClientUrls().isEmpty())) {
            timerStarted = true;
            startTimerOfFutures();
        }
    }

    /** The JDK's thread for {@code orTimeout} inherits the context of its first user. Here that is the common pool. */
    private static void startTimerOfFutures() {
        CompletableFuture<Boolean> trigger = new CompletableFuture<>();
        CountDownLatch started = new CountDownLatch(1);
        trigger.thenRunAsync(started::countDown, CompletableFuture.delayedExecutor(0, TimeUnit.SECONDS, Runnable::run));
        trigger.completeAsync(() -> true, ForkJoinPool.commonPool());
        if (!Uninterruptibles.awaitUninterruptibly(started, 1, TimeUnit.SECONDS)) {
            LOG.debug("the common pool is busy; the JDK's timer may keep the class loader alive");
        }
    }
}
