package dev.cairn.embedded;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.cairn.config.ServerConfig;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.ref.Cleaner;
import java.lang.reflect.Field;
import java.lang.runtime.ObjectMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps two threads that would outlive all members, and a cache of the JDK, from holding on to the application's class
 * loader. Nothing is done on the class path, which is never unloaded. Thread-safe.
 */
final class SharedThreads {
    private static final Logger LOG = LoggerFactory.getLogger(SharedThreads.class);
    private static final ClassLoader OWN = SharedThreads.class.getClassLoader();

    @GuardedBy("SharedThreads.class")
    private static boolean timerStarted;

    private SharedThreads() {}

    /** Call before a member or a store is opened. */
    static synchronized void detach(ServerConfig config) {
        if (OWN == ClassLoader.getSystemClassLoader()) {
            return;
        }
        idleCleanerOfJffi();
        // A member without ports does not use that timer.
        if (!timerStarted
                && !(config.listenPeerUrls().isEmpty()
                        && config.listenClientUrls().isEmpty())) {
            timerStarted = true;
            startTimerOfFutures();
        }
    }

    /**
     * JDK 17 keeps the class of the last record whose {@code equals}, {@code hashCode} or {@code toString} it has
     * linked, and so its class loader. Linking those methods for a class of the JDK replaces that reference.
     */
    static void forgetRecords() {
        if (Runtime.version().feature() != 17 || OWN == ClassLoader.getSystemClassLoader()) {
            return;
        }
        MethodHandle component = MethodHandles.identity(String.class);
        try {
            for (String method : List.of("equals", "hashCode", "toString")) {
                ObjectMethods.bootstrap(
                        MethodHandles.lookup(), method, MethodHandle.class, String.class, "text", component);
            }
        } catch (Throwable e) {
            LOG.debug("the JDK may keep the class loader alive", e);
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

    /**
     * jffi registers static objects with a cleaner, whose thread then reaches their class loader for ever. It gets one
     * whose thread ends at once. The price is that its handles of libraries and signatures are never freed.
     */
    private static void idleCleanerOfJffi() {
        try {
            Class<?> holder = Class.forName("com.kenai.jffi.internal.Cleaner");
            Field cleaner = holder.getDeclaredField("cleaner");
            cleaner.setAccessible(true);
            if (holder.getClassLoader() == OWN && cleaner.get(null) == null) {
                cleaner.set(null, Cleaner.create(work -> new Thread(() -> {}, "etcd-no-cleaner")));
            }
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.debug("jffi is absent, or may keep the class loader alive", e);
        }
    }
}
