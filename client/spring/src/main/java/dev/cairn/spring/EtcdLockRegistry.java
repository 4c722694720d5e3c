package dev.cairn.spring;

import dev.cairn.client.EtcdClient;
import dev.cairn.client.EtcdException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Makes the client's locks re-entrant for each thread. Thread-safe. The registry has one entry for each lock that a
 * thread holds. Waiting threads queue in the client, like callers of other processes; see also {@link LockAttempts}.
 *
 * <p>Once a lock is lost, each acquisition and each release by its holder throws {@code LEASE_LOST}, until the holder
 * has released it as often as it had acquired it. {@code tryLock} must not return false there. Spring's leader
 * initiator would then step down without a release, and its thread could never acquire the lock again.
 */
final class EtcdLockRegistry implements LockRegistry<Lock> {
    private final EtcdClient client;
    private final LockAttempts attempts;
    private final String prefix;
    private final Map<Holder, Hold> holds = new ConcurrentHashMap<>();

    EtcdLockRegistry(EtcdClient client, String prefix) {
        this.client = client;
        this.attempts = new LockAttempts(client);
        this.prefix = prefix;
    }

    @Override
    public Lock obtain(Object lockKey) {
        // The text of another object may differ between processes, which would then not exclude each other.
        if (!(lockKey instanceof String key) || key.isEmpty()) {
            throw new IllegalArgumentException("The key of a lock must be a string that is not empty: " + lockKey);
        }
        // In etcd, a holder of "a/b" would block "a".
        return new NamedLock(prefix + key.replace("%", "%25").replace("/", "%2F"));
    }

    /** Returns the number of entries, for tests. */
    int size() {
        return holds.size();
    }

    /** Only the holder's own thread reads or writes its entry. */
    private record Holder(String name, Thread thread) {}

    /** A lock in etcd, and the number of acquisitions that its holder has not released. */
    private record Hold(dev.cairn.client.Lock lock, long count) {}

    private interface Attempt {
        Optional<dev.cairn.client.Lock> run() throws InterruptedException;
    }

    /** A lock has no state of its own, so all instances with one name are the same lock. */
    private final class NamedLock implements Lock {
        private final String name;

        NamedLock(String name) {
            this.name = name;
        }

        @Override
        public void lock() {
            acquireUninterruptibly(() -> Optional.of(client.lock(name)));
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            acquire(() -> Optional.of(client.lock(name)));
        }

        @Override
        public boolean tryLock() {
            return acquireUninterruptibly(() -> attempts.tryLock(name, Duration.ZERO));
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return acquire(() -> attempts.tryLock(name, Duration.ofNanos(Math.max(0, unit.toNanos(time)))));
        }

        /** After an interrupt, the thread queues again at the end. */
        private boolean acquireUninterruptibly(Attempt attempt) {
            boolean interrupted = false;
            try {
                while (true) {
                    try {
                        return acquire(attempt);
                    } catch (InterruptedException e) {
                        interrupted = true;
                    }
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        private boolean acquire(Attempt attempt) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("The thread was interrupted before it acquired the lock " + name + ".");
            }
            Holder holder = new Holder(name, Thread.currentThread());
            Hold hold = holds.get(holder);
            if (hold == null) {
                Optional<dev.cairn.client.Lock> acquired = attempt.run();
                acquired.ifPresent(lock -> holds.put(holder, new Hold(lock, 1)));
                return acquired.isPresent();
            }
            if (!hold.lock().isHeld()) {
                throw lost();
            }
            holds.put(holder, new Hold(hold.lock(), hold.count() + 1));
            return true;
        }

        @Override
        public void unlock() {
            Holder holder = new Holder(name, Thread.currentThread());
            Hold hold = holds.get(holder);
            if (hold == null) {
                throw new IllegalMonitorStateException("This thread does not hold the lock " + name + ".");
            }
            boolean wasHeld = hold.lock().isHeld();
            if (hold.count() > 1) {
                holds.put(holder, new Hold(hold.lock(), hold.count() - 1));
            } else {
                holds.remove(holder);
                hold.lock().close();
            }
            if (!wasHeld) {
                throw lost();
            }
        }

        private EtcdException lost() {
            return new EtcdException(
                    EtcdException.Reason.LEASE_LOST,
                    "The lock " + name + " was lost. Another holder may have run at the same time.");
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("A lock in etcd has no conditions.");
        }

        @Override
        public String toString() {
            return "etcd lock " + name;
        }
    }
}
